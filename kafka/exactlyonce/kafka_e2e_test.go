//go:build e2e

package exactlyonce

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
)

func TestOnKafka(t *testing.T) {
	cluster, err := broker.Start(t.Context(), t.TempDir(), 1, "log.cleaner.backoff.ms=500") // the default is 15 s
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	brokers := strings.Split(cluster.Addresses(), ",")
	run := func(name string, test func(*testing.T, []string)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, brokers)
		})
	}
	for _, b := range behaviour {
		run(b.name, b.test)
	}
	// The fake broker has no log cleaner, and its markers are not Kafka's.
	run("the visible end equals what readers see", visibleEndEqualsReaders)
	run("compaction past a standby", compactionPassesAStandby)
	run("compaction that empties a batch", compactionEmptiesABatch)
	run("the visible end of a compacted tail", visibleEndOfCompactedTail)
	// The fake broker keeps the first timeout of a transactional ID.
	run("a transaction that replaces lost markers is not fenced", markersAreNotFenced)
	// The fake broker reports a producer that has committed as unused.
	run("standbys that all start empty wait only once one has committed", emptyStandbysDoNotWait)
}
