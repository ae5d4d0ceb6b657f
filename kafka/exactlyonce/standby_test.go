package exactlyonce

import (
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"deliverystat/kafka"
)

// waitWarm waits until a replica keeps partitions for others, and has stored all
// that can be read of them.
func (w *world) waitWarm(t *testing.T, rt *Runtime) {
	t.Helper()
	var state string
	wait(t, 60*time.Second, func() bool {
		state = fmt.Sprint("owned: ", rt.Status(), ", kept: ", rt.Standby())
		kept := rt.Standby()
		// Before it has joined the group it keeps all partitions.
		if len(kept) == 0 || len(kept) == partitions || len(kept)+len(rt.Status()) != partitions {
			return false
		}
		for _, topic := range rt.cfg.tables() {
			table := w.visible(t, topic)
			for _, k := range kept {
				records := table[k.Partition]
				if at := rt.stores.Get(topic, k.Partition).Offset(); len(records) == 0 || at != records[len(records)-1].Offset {
					state += fmt.Sprintf(", %s/%d stored to %d", topic, k.Partition, at)
					return false
				}
			}
		}
		return true
	}, func() string { return state })
}

// expel removes the instance from the group, as an operator does.
func (r replica) expel(t *testing.T) {
	t.Helper()
	client, err := kafka.NewCluster(kafka.ClientConfig{Brokers: r.Brokers}, r.Names.table())
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	_, err = Expel(t.Context(), client, r.Names.Group, r.Instance)
	require.NoError(t, err)
}

// Whenever it dies, a standby leaves prefixes of the changelog on its disk, of the
// partitions that it owned and of those that it kept.
func standbyIsAPrefix(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	a, b := w.replica(t, "a"), w.replica(t, "b")
	b.Standby = true
	pa := a.start(t)
	for range 3 {
		w.produce(t, 3000)
		pb := b.start(t)
		w.produce(t, 3000)
		wait(t, 60*time.Second, func() bool {
			made, err := filepath.Glob(filepath.Join(b.Dir, "*", "CURRENT"))
			return err == nil && len(made) == 2*partitions
		}, func() string { return "the standby does not store every partition" })
		for range 4 {
			w.produce(t, 1000)
		}
		pb.kill()
		w.requireStores(t, b.Dir)
	}
	b.expel(t) // the fake broker may never end the session of a member that died while it was joining
	w.waitConsumed(t)
	pa.stop(t)
	w.requireExact(t, a.Dir, b.Dir)
}

// A standby has stored what the others wrote before it takes over, goes on
// exactly, and keeps the partitions that it gives back.
func standbyTakesOver(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	a, b := w.replica(t, "a"), w.replica(t, "b")
	b.Standby = true
	w.keys = 5000 // a changelog of many batches
	var ended endings
	var log lines
	pa := a.start(t)
	w.produce(t, 20_000)
	w.waitConsumed(t)
	rt, stop := b.run(t, func(c *Config) {
		c.Observer, c.Logger = &ended, slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
	})
	w.waitWarm(t, rt)
	w.produce(t, 5000)
	w.waitConsumed(t)
	w.waitWarm(t, rt)

	w.produce(t, 1000)
	pa.kill()
	a.expel(t)
	w.produce(t, 1000)
	w.waitConsumed(t)
	require.Len(t, rt.Status(), partitions)
	require.Empty(t, rt.Standby())

	pa = a.start(t)
	w.produce(t, 5000)
	w.waitConsumed(t)
	w.waitWarm(t, rt)
	w.produce(t, 1000)
	w.waitConsumed(t)
	stop()
	require.Zero(t, ended.all())
	// Every restart is logged with its pause.
	require.NotRegexp(t, `level=WARN .* pause=`, log.String(), "the follower releases the partitions without an error")
	pa.stop(t)
	w.requireExact(t, a.Dir, b.Dir)
}

// A standby that was stopped for too long may have missed tombstones, so it starts with an empty store.
func oldStandbyStartsEmpty(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	a, b := w.replica(t, "a"), w.replica(t, "b")
	b.Standby = true
	pa := a.start(t)
	w.produce(t, 2000)
	rt, stop := b.run(t, nil)
	w.waitConsumed(t)
	w.waitWarm(t, rt)
	kept := rt.Standby()
	stop()
	w.alter(t, w.table(), "delete.retention.ms", "1")
	w.produce(t, 2000)
	wait(t, 60*time.Second, func() bool {
		table := w.visible(t, w.table())
		for _, k := range kept {
			records := table[k.Partition]
			if records[len(records)-1].Offset <= rt.stores.Get(w.table(), k.Partition).Offset() {
				return false
			}
		}
		return true
	}, func() string { return "the other writes nothing" })
	var log lines
	rt, stop = b.run(t, func(c *Config) {
		c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
	})
	w.waitConsumed(t)
	w.waitWarm(t, rt)
	stop()
	for _, k := range kept {
		require.Regexp(t, fmt.Sprintf(`restoring it from the changelog.*%s\.%d.*older than half the tombstone retention`, w.table(), k.Partition), log.String())
	}
	pa.stop(t)
	w.requireExact(t, a.Dir, b.Dir)
}

// alter sets a topic setting.
func (w *world) alter(t *testing.T, topic, name, value string) {
	t.Helper()
	responses, err := kadm.NewClient(w.client).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Op: kadm.SetConfig, Name: name, Value: &value}}, topic)
	require.NoError(t, err)
	for _, a := range responses {
		require.NoError(t, a.Err)
	}
	// The controller responds before the brokers have the setting.
	wait(t, 60*time.Second, func() bool {
		described, err := kadm.NewClient(w.client).DescribeTopicConfigs(t.Context(), topic)
		return err == nil && slices.ContainsFunc(described[0].Configs, func(c kadm.Config) bool { return c.Key == name && c.MaybeValue() == value })
	}, func() string { return "no broker knows the new " + name })
}
