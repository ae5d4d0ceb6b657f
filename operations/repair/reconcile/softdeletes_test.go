package reconcile

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors"
)

// The delivery is PICKED_UP at the epoch. Its row is soft-deleted, and the feed misses that the mark is taken back.
func TestOneRunRestoresASoftDeletedDelivery(t *testing.T) {
	for name, c := range map[string]struct {
		marked, changed int64 // the row's times after the epoch, with the mark and in the export
		status          string
		removedByHand   bool
		as060           bool // the corrections do not say that the mark is gone, like those of release 0.6.0
	}{
		"the row keeps its time":         {status: "PICKED_UP"},
		"only the export has a new time": {changed: hour, status: "PICKED_UP"},
		"each change has a time":         {marked: hour, changed: 2 * hour, status: "PICKED_UP"},
		"another status":                 {status: "ASSIGNED"},
		"after a removal by hand":        {status: "PICKED_UP", removedByHand: true},
		"0.6.0, the row keeps its time":  {status: "PICKED_UP", as060: true},
		"0.6.0, each change has a time":  {marked: hour, changed: 2 * hour, status: "PICKED_UP", as060: true},
		"0.6.0, another status":          {changed: hour, status: "DELIVERING", as060: true},
	} {
		t.Run(name, func(t *testing.T) {
			testtier.Check(t, func(t *rapid.T) {
				age := rapid.SampledFrom([]int64{4, 160}).Draw(t, "age") * hour // the older one needs a keep-alive too
				s := counting.DefaultSettings()
				decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
				require.NoError(t, err)
				w := &world{settings: s, decoder: decoder, table: processors.NewReplay(s)}
				event := func(statusName string, after int64, kind, reason string) *model.Event {
					status, _ := s.Lifecycle.Parse(statusName)
					e := &model.Event{DeliveryID: "a", Status: status, OccurredAt: epoch + after}
					if kind != "" {
						e.Correction = &model.Correction{Kind: kind, By: "test", Reason: reason, AsOf: time.Unix(0, e.OccurredAt)}
					}
					return e
				}
				state := func() counting.RowState { return s.RowState(w.table.Row("a"), w.table.StreamTime()) }
				w.publish(t, event("PICKED_UP", 0, "", ""))
				if c.removedByHand {
					w.publish(t, event("PICKED_UP", 3*hour, model.CorrectionRemove, "test order"))
				}
				softDelete := event("PICKED_UP", c.marked, model.CorrectionRemove, "the row is marked as removed")
				softDelete.Sequence, softDelete.Sequenced = 1, true
				softDelete.Correction.DeletedRow = model.DeletedComplete
				w.publish(t, softDelete)
				require.True(t, state().Removed)
				row := corrections.NewRow(new(strings.Builder), event(c.status, c.changed, "", ""), 2)
				row.Updated = rapid.Bool().Draw(t, "updated_at")

				comparer := w.comparer(&export{at: epoch + age, rows: []corrections.Row{row}})
				mark := event(c.status, age, model.CorrectionReconcile, DefaultReason).Correction
				for e := range comparer.corrections(comparer.report(model.Position{}), nil, mark) {
					e.Unmarked = e.Unmarked && !c.as060
					w.publish(t, &e)
				}
				w.publish(t, softDelete) // a duplicate

				require.False(t, state().Removed)
				require.Equal(t, c.status, s.Lifecycle.Name(state().Status))
			})
		})
	}
}
