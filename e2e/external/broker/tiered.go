package broker

import (
	"context"
	_ "embed" // for the source of the storage plugin
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

//go:embed SlowStorage.java
var slowStorage []byte

// Tiered is one node with tiered storage. Its remote tier is lost when it stops.
type Tiered struct {
	*Cluster

	delays string // the file that the storage plugin reads
}

// StartTiered starts a node that offloads the segments of topics with remote.storage.enable within
// seconds. It needs javac.
func StartTiered(ctx context.Context, dir string) (*Tiered, error) {
	c, err := allocate(ctx, dir, 1)
	if err != nil {
		return nil, err
	}
	t := &Tiered{Cluster: c, delays: filepath.Join(dir, "delays")}
	source, classes := filepath.Join(dir, "SlowStorage.java"), filepath.Join(dir, "classes")
	if err := os.WriteFile(source, slowStorage, 0o600); err != nil {
		return nil, fmt.Errorf("writing the storage plugin: %w", err)
	}
	if out, err := exec.CommandContext(ctx, "javac", "-proc:none", "-cp", c.jars, "-d", classes, source).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compiling the storage plugin: %w\n%s", err, out)
	}
	c.jars += string(filepath.ListSeparator) + classes
	c.overrides = []string{
		"remote.log.storage.system.enable=true",
		"remote.log.storage.manager.class.name=SlowStorage",
		"rsm.config.delays=" + t.delays,
		"remote.log.metadata.manager.listener.name=PLAINTEXT",
		"rlmm.config.remote.log.metadata.topic.num.partitions=1",
		"rlmm.config.remote.log.metadata.topic.replication.factor=1",
		"rlmm.config.remote.log.metadata.topic.min.isr=1",
		"remote.log.manager.task.interval.ms=500",
		"log.initial.task.delay.ms=500",
		"log.retention.check.interval.ms=500",
	}
	if err := t.DelayReads(0); err != nil {
		return nil, err
	}
	return t, c.formatAndStart(ctx)
}

// DelayReads makes remote reads take these times in turn. After 500 ms, the broker responds to the
// fetch without a batch.
func (t *Tiered) DelayReads(delays ...time.Duration) error {
	millis := make([]string, len(delays))
	for i, d := range delays {
		millis[i] = strconv.FormatInt(d.Milliseconds(), 10)
	}
	next := t.delays + ".next" // the plugin must not see half a file
	if err := os.WriteFile(next, []byte(strings.Join(millis, " ")), 0o600); err != nil {
		return fmt.Errorf("delaying remote reads: %w", err)
	}
	return os.Rename(next, t.delays)
}

// LimitReads sets the quota that all remote reads share.
func (t *Tiered) LimitReads(ctx context.Context, bytesPerSecond int64) error {
	return t.withAdmin(func(admin *kadm.Client) error {
		change := kadm.AlterConfig{Name: "remote.log.manager.fetch.max.bytes.per.second", Value: new(strconv.FormatInt(bytesPerSecond, 10))}
		responses, err := admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{change})
		if err == nil {
			err = responses[0].Err
		}
		if err != nil {
			return fmt.Errorf("limiting remote reads: %w", err)
		}
		return nil
	})
}

// LocalOffsets returns how many offsets of a topic can still be read without the remote tier.
func (t *Tiered) LocalOffsets(ctx context.Context, topic string) (n int64, err error) {
	err = t.withAdmin(func(admin *kadm.Client) error {
		starts, err := admin.ListLocalLogStartOffsets(ctx, topic)
		if err != nil {
			return err
		}
		ends, err := admin.ListEndOffsets(ctx, topic)
		if err != nil {
			return err
		}
		ends.Each(func(end kadm.ListedOffset) { n += end.Offset - starts[topic][end.Partition].Offset })
		return errors.Join(starts.Error(), ends.Error())
	})
	return n, err
}

func (t *Tiered) withAdmin(use func(*kadm.Client) error) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(t.Addresses()))
	if err != nil {
		return fmt.Errorf("making a client: %w", err)
	}
	defer client.Close()
	return use(kadm.NewClient(client))
}
