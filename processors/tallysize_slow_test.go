//go:build slow

package processors_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/processors"
)

// One partition of twelve, at a million deliveries a day. The limits are in bytes.
func TestTalliesAndTheCountsTableStaySmall(t *testing.T) {
	if testing.Short() {
		t.Skip("it has no concurrency, and takes seconds")
	}
	for _, tt := range []struct {
		dimension                    model.Dimension
		values                       int
		tallies, writes, full, table int
	}{
		{model.Region, 17, 1650, 3600, 120_000, 240_000},
		{model.StoreID, 50_000, 1500, 3150, 3_900_000, 8_000_000},
	} {
		t.Run(tt.dimension.String(), func(t *testing.T) {
			const day, more = 83_000, 2000
			s, random := eternalSettings(), rand.New(rand.NewPCG(1, 2))
			s.Dimensions = []model.Dimension{tt.dimension}
			first, second := run(t, s), newSecondStage(t, 1)
			first.now = first.now.Add(48 * time.Hour) // no event is in the future
			second.assign()
			deliver := func(i int, statuses ...string) {
				value, end := fmt.Sprint("v-", random.IntN(tt.values)), []string{"CANCELLED", "RETURNED", "FAILED", "DELIVERED"}[min(3, random.IntN(12))]
				for _, status := range append(statuses, end) {
					first.produce(wire(fmt.Sprint("d", i), status, float64(i*86400/day), tt.dimension.String(), value))
				}
			}
			forward := func() (tallies, writes int) {
				written := len(second.log)
				for _, record := range first.to(first.cfg.Topics.Tallies)[len(second.input.records):] {
					tallies += len(record.Value)
					second.feedRaw(processors.TallyKey(0), record.Value)
					second.step(1)
				}
				for _, row := range second.log[written:] {
					writes += len(row.Key) + len(row.Value)
				}
				return tallies, writes
			}
			for i := range day {
				deliver(i)
			}
			first.step(day)
			forward()

			for i := range more {
				deliver(day+i, "CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING")
				for range 5 { // the worst case: each event has an epoch of its own
					first.step(1)
				}
			}
			tallies, writes := forward()
			first.crash()
			first.assign()
			first.step(0)
			full, _ := forward()
			table := 0
			for key, value := range second.table {
				table += len(key) + len(value)
			}
			t.Logf("per delivery: tallies %d, table writes %d; full tally %d; table %d in %d rows", tallies/more, writes/more, full, table, len(second.table))
			require.Less(t, tallies/more, tt.tallies)
			require.Less(t, writes/more, tt.writes)
			require.Less(t, full, tt.full)
			require.Less(t, table, tt.table)
		})
	}
}
