//go:build e2e

package service_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/proxy"
)

const offsetsTopic = "__consumer_offsets"

// losingBroker is an Apache Kafka that loses the transaction markers that tests choose.
type losingBroker struct {
	*broker.Cluster

	losses sync.Map // of *markerLoss
}

func loseMarkersOf(t *testing.T, cluster *broker.Cluster) *losingBroker {
	t.Helper()
	front, err := cluster.Interpose(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, front.Close()) })
	b := &losingBroker{Cluster: cluster}
	front.Judge(func(f proxy.Frame) proxy.Verdict {
		if err := proxy.LoseMarkers(f, b.lostTopics); err != nil {
			t.Error(err)
		}
		for loss := range b.losses.Range {
			if loss.(*markerLoss).interrupts(f) {
				return proxy.Cut
			}
		}
		return proxy.Pass
	})
	return b
}

func (b *losingBroker) lostTopics(m proxy.Marker) (topics []string) {
	for loss := range b.losses.Range {
		topics = append(topics, loss.(*markerLoss).lostTopics(m)...)
	}
	return topics
}

// markerLoss begins with the next transaction that writes to the topic trigger.
type markerLoss struct {
	trigger string
	topics  []string // whose markers are lost; nil for all

	// If abort is set, it is called instead of that transaction's commit, and must bring about its abort. Only the
	// markers of that abort are lost. Otherwise all markers of the producer are lost until the loss ends.
	abort           func()
	transactionalID string // is needed only for abort

	written, interrupted atomic.Bool
	producer             atomic.Pointer[int64]
	lost                 atomic.Int64
}

// lose starts a loss, and returns a function that ends it.
func (b *losingBroker) lose(d *harness.Deployment, loss *markerLoss) (end func()) {
	b.losses.Store(loss, nil)
	d.T.Cleanup(func() { b.losses.Delete(loss) })
	return func() {
		harness.Eventually(d.T, "no transaction of the deployment is being completed", func() (string, bool) {
			ids, err := d.Client.CompletingTransactions(d.T.Context())
			return fmt.Sprint(ids, err), err == nil && !slices.ContainsFunc(ids, func(id string) bool { return strings.HasPrefix(id, d.Prefix) })
		})
		b.losses.Delete(loss)
	}
}

func (l *markerLoss) interrupts(f proxy.Frame) bool {
	if l.abort == nil || f.Answer || !bytes.Contains(f.Body, []byte(l.transactionalID)) {
		return false
	}
	if f.API == proxy.Produce && bytes.Contains(f.Body, []byte(l.trigger)) {
		l.written.Store(true)
	}
	if f.API != proxy.EndTxn || !l.written.Load() || l.interrupted.Swap(true) {
		return false
	}
	l.abort()
	return true
}

func (l *markerLoss) lostTopics(m proxy.Marker) []string {
	first := slices.Contains(m.Topics, l.trigger) && m.Commit == (l.abort == nil) && l.producer.CompareAndSwap(nil, &m.Producer)
	if producer := l.producer.Load(); !first && (l.abort != nil || producer == nil || *producer != m.Producer) {
		return nil
	}
	l.lost.Add(1)
	if l.topics == nil {
		return m.Topics
	}
	return l.topics
}

// await waits until the first marker is lost.
func (l *markerLoss) await(t *testing.T) {
	t.Helper()
	harness.Wait{Interval: harness.ShortestInterval}.Until(t, "a marker is lost", func() (string, bool) {
		return "no transaction has ended in " + l.trigger, l.lost.Load() > 0
	})
}
