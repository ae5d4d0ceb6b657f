package processors_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// Within an epoch an event allocates nothing; the cut then allocates each changed row. Once in a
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
	f := newFirstStage(t, processors.DefaultSettings())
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
