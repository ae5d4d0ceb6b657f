package backfill

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/internal/memory"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

func TestALargeTableCostsTheCheckForOtherIDsAndNoMemory(t *testing.T) {
	t.Parallel()
	s := counting.DefaultSettings()
	created, _ := s.Lifecycle.Parse("CREATED")
	planFor := func(live int) *plan {
		file := &corrections.File{}
		for i := range 20 {
			e := model.Event{DeliveryID: fmt.Sprint("h", i), Status: created, OccurredAt: now.UnixNano()}
			file.Rows = append(file.Rows, corrections.NewRow(new(strings.Builder), &e, int64(i+1)))
		}
		p := newPlan(s, file)
		p.absent.budget = &memory.Budget{Limit: 2_000_000} // enough for 1,000 live deliveries
		for i := range live {
			var row model.Row
			row.Latest.Status = created
			p.visit(fmt.Sprint("H-", i), 0, &row)
		}
		p.visit("evicted", 0, nil)
		p.warnOfOtherIDs()
		return p
	}

	small := planFor(1000)
	require.Contains(t, small.report.warning, "the file lacks 1000 of 1000 deliveries")
	require.Empty(t, small.report.notes)

	large := planFor(1500)
	require.Empty(t, large.absent.byID)
	require.Len(t, large.report.notes, 1)
	require.Contains(t, large.report.notes[0], "2 GB per million live deliveries")
}
