//go:build e2e

package exactlyonce

import (
	"bytes"
	"log/slog"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/e2e/proxy"
	"deliverystat/kafka"
	"deliverystat/kafka/txn"
)

// beforeEndTxn calls a function before each EndTxn request of a client.
type beforeEndTxn struct {
	net.Conn
	call func()
}

func (d beforeEndTxn) Dial(network, address string) (_ net.Conn, err error) {
	d.Conn, err = net.Dial(network, address)
	return d, err
}

func (d beforeEndTxn) Write(request []byte) (int, error) {
	if bytes.HasPrefix(request[4:], []byte{0, byte(proxy.EndTxn)}) { // the API key follows the length
		d.call()
	}
	return d.Conn.Write(request)
}

// A member that ends the hanging transaction of a departed one uses the departed member's transactional ID.
func markersAreNotFenced(t *testing.T, brokers []string) {
	w := newWorld(t, brokers)
	connect := func(tune func(*sarama.Config)) *kafka.Cluster {
		cluster, err := kafka.NewCluster(kafka.ClientConfig{Brokers: brokers, Tune: tune}, w.table())
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, cluster.Close()) })
		return cluster
	}
	id := w.Group + "/departed"
	onlyOurs := func(ids []string) ([]string, error) {
		return slices.DeleteFunc(ids, func(other string) bool { return other != id }), nil
	}
	other := &Attempt{cfg: &Config{Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}, cluster: connect(nil)}
	client := connect(func(s *sarama.Config) {
		s.Net.Proxy.Enable, s.Net.Proxy.Dialer = true, beforeEndTxn{call: func() { other.fence(nil, onlyOurs) }}
	})
	departed, err := txn.Open(t.Context(), txn.Config{ID: id, Client: client, Timeout: time.Minute})
	require.NoError(t, err)
	table := map[string][]int32{w.table(): {0}}

	require.NoError(t, departed.WriteMarkers(t.Context(), "", table, true))

	require.NoError(t, departed.Begin(t.Context(), "", table))
	require.ErrorIs(t, departed.Commit(t.Context()), sarama.ErrProducerFenced, "an ordinary transaction is aborted")
}
