package processors_test

import (
	"fmt"
	"math"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/processors"
)

// Within an epoch an event allocates nothing; the end of the epoch then allocates each changed row. Once in a
// delivery come what is kept in memory of it (three), its last row and its summary: five for the
// six events of each delivery here. What maps and queues grow by is far below one per event.
func TestAllocationsPerEvent(t *testing.T) { //nolint:paralleltest // AllocsPerRun would count what runs beside it
	const deliveries, runs = 1_000, 5
	statuses := []string{"CREATED", "ASSIGNED", "PICKUP_REQUESTED", "PICKED_UP", "DELIVERING", "DELIVERED"}
	var records []kafka.Record
	for run := range runs + 1 { // AllocsPerRun makes one more, to warm up
		for i, status := range statuses {
			for d := range deliveries {
				r := wire(fmt.Sprintf("D-%d-%d", run, d), status, float64(run*10+i), "region", "seoul", "order_id", "O-77")
				records = append(records, kafka.Record{
					Offset: int64(len(records)), Timestamp: r.timestamp, Key: []byte(r.key), Value: r.value,
				})
			}
		}
	}
	f := newFirstStage(t, counting.DefaultSettings())
	f.assign()
	next := 0
	perRun := testing.AllocsPerRun(runs, func() {
		for range deliveries * len(statuses) {
			if err := processors.Consume(f.state, &records[next]); err != nil {
				panic(err)
			}
			next++
		}
	})
	require.InDelta(t, 5./6, perRun/float64(deliveries*len(statuses)), 0.05)
}

// The memory of a committed epoch is reused, so a backlog leaves no garbage that grows with its events.
func TestRepublishingReusesMemory(t *testing.T) { //nolint:paralleltest // what runs beside it would be counted
	const events = 2_000
	r := wire("D-1", "CREATED", 1, "region", "seoul", "order_id", "O-77")
	record := kafka.Record{Timestamp: r.timestamp, Key: []byte(r.key), Value: r.value}
	src := newSource(t)
	src.assign()
	var w exactlyonce.Writer
	minBytes := uint64(math.MaxUint64) // a sync.Pool may drop what it is given
	for range 20 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range events {
			require.NoError(t, processors.Consume(src.state, &record))
		}
		w.Records = w.Records[:0]
		require.NoError(t, src.state.Cut().Write(&w))
		src.state.Committed()
		runtime.ReadMemStats(&after)
		require.Len(t, w.Records, events)
		minBytes = min(minBytes, after.TotalAlloc-before.TotalAlloc)
	}
	require.Less(t, minBytes/events, uint64(len(r.value)), "bytes per event")
}

// A reopened delivery is derived anew from the list of its events, in memory that the partition reuses.
func TestAllocationsPerEventOfAReopenedDelivery(t *testing.T) { //nolint:paralleltest // AllocsPerRun would count what runs beside it
	const runs = 20
	var records []kafka.Record
	for i, status := range append([]string{"CREATED", "DELIVERED"}, slices.Repeat([]string{"RETURNING"}, runs+1)...) {
		r := wire("D-1", status, float64(i), "region", "seoul", "order_id", "O-77")
		records = append(records, kafka.Record{Offset: int64(i), Timestamp: r.timestamp, Key: []byte(r.key), Value: r.value})
	}
	f := newFirstStage(t, counting.DefaultSettings())
	f.assign()
	consume := func() {
		require.NoError(t, processors.Consume(f.state, &records[0]))
		records = records[1:]
	}
	consume()
	consume()
	require.LessOrEqual(t, testing.AllocsPerRun(runs, consume), 12., "those of the new row")
}
