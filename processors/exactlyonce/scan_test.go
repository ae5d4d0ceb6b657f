package exactlyonce

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/processors/kafka"
	"deliverystat/processors/tablestore"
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

func TestReadersOfTheTableShareTheScanOfARecovery(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	stop := r.inProcess(t, nil)
	w.produce(t, 100)
	w.waitConsumed(t)
	stop()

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

	defer r.inProcess(t, func(c *Config) { c.Stores = stores })()

	require.Eventually(t, func() bool { return reader.complete.Load() == partitions }, time.Minute, time.Millisecond)
}
