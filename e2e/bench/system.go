package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/peers"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

// system is one installation of a program that does the job, with topics and a
// disk of its own.
type system interface {
	// start runs it, for the first time or again on the disk that it has, and
	// returns when it begins to read its input.
	start(ctx context.Context) error
	process() *process.Process
	usage() (process.Usage, error)
	wipeDisk() error
	// group is the consumer group that commits the offsets of the input.
	group() string
	// counts returns how many deliveries are in each status by what is committed. It returns nil until they are
	// available.
	counts(ctx context.Context) (map[string]int64, error)
	// reflects waits until the counts reflect an event.
	reflects(ctx context.Context, p probe) error
	// close kills it and deletes its topics.
	close() error
}

// contestant is a system by name.
type contestant struct {
	key     string // for the flag -systems
	name    string // in the report
	install func(ctx context.Context, s *stage, topic string) (system, error)
	build   builder // of a peer; nil for deliverystat
	shape   *shape  // of its topic
}

// builder makes a peer ready to run. What it fetches stays in cache.
type builder func(ctx context.Context, cache string) (peers.Peer, error)

func (c contestant) ours() bool { return c.build == nil }

var contestants = []contestant{
	{"processors", "deliverystat, `--roles processors`", installProcessors, nil, direct},
	{"deliverystat", "deliverystat, both roles", installBoth, nil, direct},
	{"promises", "deliverystat, both roles, a promise in every event", installBoth, nil, promised},
	{"two-replicas", "deliverystat, two replicas of both roles", installTwo, nil, direct},
	throughSource("source", "native events with a profile", flatShape),
	throughSource("ordinary", "company JSON, six days", ordinaryShape),
	{"keyed", "deliverystat, company JSON, six days, as the input", installKeyed, nil, keyedShape},
	throughSource("company", "company JSON", companyShape),
	throughSource("attributes", "company JSON, three named attributes", attributesShape),
	throughSource("debezium", "Debezium change events", changeShape),
	throughSource("avro", "company events as Avro", avroShape),
	throughSource("notifying", "`--notify`", companyShape, "--notify"),
	against("pathway-ordinary", "Pathway 0.33, company JSON, six days", peers.Nested(peers.Pathway)).reading(ordinaryShape),
	against("kafka-streams-ordinary", "Kafka Streams 4.4, `exactly_once_v2`, company JSON, six days", peers.Nested(peers.KafkaStreams)).reading(ordinaryShape),
	against("flink-ordinary", "Flink SQL 2.3, mini-batch, company JSON, six days", peers.Nested(peers.FlinkSQL(true))).reading(ordinaryShape),
	against("kafka-streams-keyed", "Kafka Streams 4.4, `exactly_once_v2`, company JSON, six days, keyed by delivery",
		peers.With("keyed=true", peers.Nested(peers.KafkaStreams))).reading(keyedShape),
	against("kafka-streams-company", "Kafka Streams 4.4, `exactly_once_v2`", peers.Nested(peers.KafkaStreams)).reading(companyShape),
	// An event waits for several commits there, so this interval gives about the p95 latency that deliverystat has at 10 events/s.
	against("kafka-streams-company-slower", "Kafka Streams, `commit.interval.ms=250`",
		peers.With("commit.interval.ms=250", peers.Nested(peers.KafkaStreams))).reading(companyShape),
	against("flink-company", "Flink SQL 2.3, mini-batch", peers.Nested(peers.FlinkSQL(true))).reading(companyShape),
	// By default Pathway publishes every 1.5 s. For latency it gets the commit interval of Kafka Streams.
	against("pathway-company", "Pathway 0.33, every 100 ms", peers.With("commit=100", peers.Nested(peers.Pathway))).reading(companyShape),
	against("pathway-quick", "Pathway 0.33, every 100 ms", peers.With("commit=100", peers.Pathway)),
	against("pathway", "Pathway 0.33 (in memory; neither durable nor exactly-once)", peers.Pathway),
	against("kafka-streams", "Kafka Streams 4.4, `exactly_once_v2`", peers.KafkaStreams),
	against("flink", "Flink SQL 2.3", peers.FlinkSQL(false)),
	against("flink-mini-batch", "Flink SQL 2.3, mini-batch", peers.FlinkSQL(true)),
	against("goka", "stock Goka (at least once)", peers.Goka(false)),
	against("goka-idempotent", "Goka, `acks=all`, idempotent (at least once)", peers.Goka(true)),
}

// against returns a peer, which is built only once.
func against(key, name string, build builder) contestant {
	var built *peers.Peer
	once := func(ctx context.Context, cache string) (peers.Peer, error) {
		if built == nil {
			p, err := build(ctx, cache)
			if err != nil {
				return p, err
			}
			built = &p
		}
		return *built, nil
	}
	return contestant{key, name, installPeer(once), once, direct}
}

func (c contestant) reading(of *shape) contestant {
	c.shape = of
	return c
}

// baseline is c with another binary of deliverystat, such as the last release.
func baseline(binary string, c contestant) contestant {
	install := func(ctx context.Context, s *stage, topic string) (system, error) {
		defer func(own replica.Binary) { s.binary = own }(s.binary)
		s.binary = replica.Binary(binary)
		return c.install(ctx, s, topic)
	}
	built := func(context.Context, string) (peers.Peer, error) { return peers.Peer{}, nil }
	return contestant{"baseline", strings.Replace(c.name, "deliverystat", filepath.Base(binary), 1), install, built, c.shape}
}

// available returns those of cs that can run on this machine, and says why others are
// left out.
func available(ctx context.Context, cs []contestant) (can []contestant, missing []string, err error) {
	cache, err := broker.CacheDir()
	if err != nil {
		return nil, nil, err
	}
	for _, c := range cs {
		if c.build != nil {
			_, err := c.build(ctx, cache)
			if errors.Is(err, peers.ErrUnavailable) {
				missing = append(missing, fmt.Sprintf("%s is left out: %v", c.name, err))
				continue
			}
			if err != nil {
				return nil, nil, err
			}
		}
		can = append(can, c)
	}
	return can, missing, nil
}

// keys returns the keys of all cs, separated by commas.
func keys(cs []contestant) string {
	out := make([]string, len(cs))
	for i, c := range cs {
		out[i] = c.key
	}
	return strings.Join(out, ",")
}

// choose returns the contestants with the given keys, separated by commas.
func choose(keys string) ([]contestant, error) {
	var chosen []contestant
	for key := range strings.SplitSeq(keys, ",") {
		i := slices.IndexFunc(contestants, func(c contestant) bool { return c.key == key })
		if i < 0 {
			return nil, fmt.Errorf("reading flags: no system %q", key)
		}
		chosen = append(chosen, contestants[i])
	}
	return chosen, nil
}

// try runs do, and retries it for a peer, because some do not always start.
func try[T any](ctx context.Context, c contestant, do func() (T, error)) (T, error) {
	for left := 2; ; left-- {
		out, err := do()
		if err == nil || c.ours() || left == 0 || ctx.Err() != nil {
			return out, err
		}
		fmt.Printf("%s is tried again: %v\n", c.name, err)
	}
}

// exact reports whether a system has the expected counts.
func exact(ctx context.Context, s system, want map[string]int64) (bool, error) {
	got, err := s.counts(ctx)
	return err == nil && off(got, want) == 0, err
}

// off returns the total absolute difference between the counts, in deliveries.
func off(got, want map[string]int64) (sum int64) {
	for _, status := range statuses() {
		sum += max(got[status]-want[status], want[status]-got[status])
	}
	return sum
}
