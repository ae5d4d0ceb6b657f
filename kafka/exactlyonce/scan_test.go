package exactlyonce

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
)

// scanCounter counts the complete scans that recoveries share with it.
type scanCounter struct{ complete atomic.Int32 }

func (*scanCounter) Reset(int32) bool                   { return false }
func (*scanCounter) Applied(int32, []tablestore.Change) {}
func (s *scanCounter) Scan(int32, int) tablestore.Scan  { return s }
func (*scanCounter) Row(string, []byte) bool            { return true }

func (s *scanCounter) End(complete bool) {
	if complete {
		s.complete.Add(1)
	}
}

func TestReadersShareTheScanOfARecoveryWithoutABacklog(t *testing.T) {
	testtier.Slow(t)
	require.EqualValues(t, partitions, sharedScans(t, 0))
	require.Zero(t, sharedScans(t, 1000))
}

// sharedScans restarts a replica with so many waiting events.
func sharedScans(t *testing.T, waiting int) int32 {
	t.Helper()
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	stop := r.inProcess(t, nil)
	w.produce(t, 100)
	w.waitConsumed(t)
	stop()
	w.produce(t, waiting)

	log := slog.New(slog.DiscardHandler)
	stores := tablestore.NewStores(t.TempDir(), time.Hour, log)
	defer func() { require.NoError(t, stores.Close()) }()
	follower, err := tablestore.NewFollower(tablestore.FollowerConfig{
		Client: kafka.ClientConfig{Brokers: r.Brokers}, Stores: stores, Table: w.table(), Boundary: boundary, Logger: log,
	})
	require.NoError(t, err)
	var reader scanCounter
	follower.SendTo(&reader)
	defer inBackground(t, follower.Run)()
	require.Eventually(t, follower.Recovered, time.Minute, time.Millisecond)

	defer r.inProcess(t, func(c *Config) { c.Stores, c.MaxEpochEvents = stores, 50 })()
	w.produce(t, 1)
	w.waitConsumed(t)
	return reader.complete.Load()
}
