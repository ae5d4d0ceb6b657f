package market_test

import (
	"context"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/setup/market"
)

// topic has three partitions. Partition 2 loses the records from lostFrom on, as when a producer is killed.
type topic struct {
	records  []*kafka.Record
	events   map[string]bool
	lostFrom time.Time
}

func (p *topic) Send(_ context.Context, r market.Record) error {
	record := &kafka.Record{Partition: kafka.Murmur2.Partition(r.Key, 3), Key: r.Key, Timestamp: time.Unix(0, r.Time)}
	if record.Partition != 2 || record.Timestamp.Before(p.lostFrom) {
		p.records = append(p.records, record)
		p.events[string(r.Value)] = true
	}
	return nil
}

func (p *topic) run(t *testing.T, from, until time.Time) {
	t.Helper()
	require.NoError(t, market.Continuing(model.BuiltinLifecycle(), 1, p.records, from).SendUntil(t.Context(), p, until))
}

func TestAStoppedMarketContinuesAsIfItHadKeptRunning(t *testing.T) {
	testtier.Slow(t)
	began := time.Date(2026, 3, 2, 22, 30, 0, 0, time.UTC)
	end := began.Add(27 * time.Hour)
	uninterrupted := &topic{events: map[string]bool{}, lostFrom: end}
	uninterrupted.run(t, began, end)

	stopped := &topic{events: map[string]bool{}, lostFrom: began.Add(-10 * time.Minute)}
	stopped.run(t, began, began)
	deliveries := map[string]bool{}
	for event := range stopped.events {
		deliveries[gjson.Get(event, "delivery_id").Str] = true
	}
	require.InDelta(t, 27_500, len(deliveries), 1000, "the first run begins with the deliveries of 25 hours")
	for partition := range int32(3) {
		stopped.records = append(stopped.records, &kafka.Record{Partition: partition, Key: []byte("D-1"), Timestamp: end})
	}
	stopped.lostFrom = end
	stopped.run(t, end, end)

	require.True(t, maps.Equal(uninterrupted.events, stopped.events), "%d and %d events", len(uninterrupted.events), len(stopped.events))
	require.InDelta(t, len(uninterrupted.records), len(stopped.records), 1000, "only the last minutes are sent again")
}
