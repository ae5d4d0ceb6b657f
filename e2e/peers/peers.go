// Package peers does the job of deliverystat with other programs, to compare
// them: it keeps the latest event of each delivery by event time, and counts the
// deliveries per status with retraction.
//
// Each peer reads events in the native format, or [Nested] ones, and writes its counts into a topic:
// the status as the key, the number as text. On its output it says READY, on a
// line of its own, when it begins to read. Peers in Java are built by Maven, and that
// in Python gets a virtual environment of its own, when they are first asked for.
package peers

import (
	"context"
	"embed"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"

	"deliverystat/e2e/external/maven"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
)

//go:embed flinksql kafkastreams pathway
var sources embed.FS

// Ready is the line that a peer prints when it begins to read.
const Ready = "READY\n"

// Job says what a peer works on.
type Job struct {
	Brokers string // addresses, separated by commas
	Events  string // the input topic
	Name    string // the consumer group of the input; the names of the peer's topics begin with it
	Dir     string // for its state
}

// Counts is the topic of the counts. Its name is what Goka calls the table of a
// group.
func (j Job) Counts() string { return j.Name + "-counts-table" }

// Changes is the suffix of the topic between Goka's processors.
const Changes = "-changes"

// Peer is a program that does the job.
type Peer struct {
	program  []string
	settings []string
	topics   []kafka.Topic // without the beginning of their names
}

// Topics are those that have to exist before the peer starts. It makes others
// itself.
func (p Peer) Topics(j Job) []kafka.Topic {
	topics := []kafka.Topic{{Name: j.Counts(), Configs: compacted}}
	for _, t := range p.topics {
		t.Name = j.Name + t.Name
		topics = append(topics, t)
	}
	return topics
}

var compacted = map[string]string{"cleanup.policy": "compact"}

// Command returns what starts the peer, for the first time or again on the same
// state.
func (p Peer) Command(j Job) []string {
	return slices.Concat(p.program, []string{j.Brokers, j.Events, j.Counts(), j.Name, j.Dir}, p.settings)
}

// KafkaStreams is Kafka Streams with exactly_once_v2, a thread for each core and static membership; all other
// settings are defaults.
func KafkaStreams(ctx context.Context, cache string) (Peer, error) {
	classes, err := build(ctx, cache, "kafkastreams")
	return Peer{
		program: []string{"java", "-Xmx1g", process.KeepCompilerThreads, "-cp", classes, "KafkaStreamsPeer"},
		settings: []string{
			"processing.guarantee=exactly_once_v2", "group.instance.id=one", fmt.Sprintf("num.stream.threads=%d", runtime.NumCPU()),
		},
	}, err
}

// Nested makes Kafka Streams, Flink SQL or Pathway read company events, which are keyed by order and have their
// fields at shipment.id, shipment.state.code and shipment.state.changedAt.
func Nested(build func(ctx context.Context, cache string) (Peer, error)) func(ctx context.Context, cache string) (Peer, error) {
	return With("nested=true", build)
}

// With gives a peer one more setting, as name=value.
func With(setting string, build func(ctx context.Context, cache string) (Peer, error)) func(ctx context.Context, cache string) (Peer, error) {
	return func(ctx context.Context, cache string) (Peer, error) {
		p, err := build(ctx, cache)
		p.settings = append(p.settings, setting)
		return p, err
	}
}

// FlinkSQL is Flink SQL on RocksDB in a cluster of one process, with a checkpoint a
// second. With miniBatch it collects changes for up to 200 ms before it applies
// them.
func FlinkSQL(miniBatch bool) func(ctx context.Context, cache string) (Peer, error) {
	return func(ctx context.Context, cache string) (Peer, error) {
		classes, err := build(ctx, cache, "flinksql")
		p := Peer{program: []string{"java", "-Xmx2g", process.KeepCompilerThreads}}
		// Packages that Flink accesses by reflection.
		for _, name := range []string{"lang", "lang.reflect", "net", "io", "nio", "text", "time", "util", "util.concurrent"} {
			p.program = append(p.program, "--add-opens=java.base/java."+name+"=ALL-UNNAMED")
		}
		p.program = append(p.program, "-cp", classes, "FlinkSqlPeer")
		if miniBatch {
			p.settings = []string{
				"table.exec.mini-batch.enabled=true", "table.exec.mini-batch.allow-latency=200 ms", "table.exec.mini-batch.size=5000",
			}
		}
		return p, err
	}
}

// Pathway is Pathway with a thread for each core. It keeps everything in memory, and is neither durable nor
// exactly-once: after a restart it reads all of its input again.
func Pathway(ctx context.Context, cache string) (Peer, error) {
	interpreter, script, err := python(ctx, cache, "pathway", "pathway_peer.py")
	return Peer{program: []string{interpreter, script}}, err
}

// Goka is stock Goka, or, if idempotent, with acknowledgements by all replicas and without duplicates of
// retries.
func Goka(idempotent bool) func(ctx context.Context, cache string) (Peer, error) {
	return func(ctx context.Context, cache string) (Peer, error) {
		path := filepath.Join(cache, "goka-peer")
		if out, err := exec.CommandContext(ctx, "go", "build", "-o", path, "deliverystat/e2e/peers/goka").CombinedOutput(); err != nil {
			return Peer{}, fmt.Errorf("building the peer on goka: %w\n%s", err, out)
		}
		// Goka would create these topics too, but fails if a leader is not elected immediately.
		p := Peer{program: []string{path}, topics: []kafka.Topic{{Name: "-table", Configs: compacted}, {Name: Changes}}}
		if idempotent {
			p.settings = []string{"idempotent"}
		}
		return p, nil
	}
}

func build(ctx context.Context, cache, name string) (classPath string, err error) {
	project, err := fs.Sub(sources, name)
	if err != nil {
		return "", fmt.Errorf("finding the sources of %s: %w", name, err)
	}
	return maven.Build(ctx, cache, name, project)
}
