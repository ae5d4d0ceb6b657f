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

// A row has moved between the partitions of its table several times. Without commit times, each move leaves a delete
// that is later than the row. Only the first one counts, and the others yield for as long as the delivery has ended.
func TestOneRunRestoresADeliveryWithSeveralDeletes(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		s := counting.DefaultSettings()
		s.OrderBy = rapid.SampledFrom([]counting.Order{counting.ByEventTime, counting.BySequence}).Draw(t, "order")
		s.TerminalSkew = rapid.SampledFrom([]time.Duration{0, time.Minute}).Draw(t, "skew")
		decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
		require.NoError(t, err)
		w := &world{settings: s, decoder: decoder, table: processors.NewReplay(s)}
		sequenced := s.OrderBy == counting.BySequence || rapid.Bool().Draw(t, "events have a sequence")
		event := func(name string, at int64) *model.Event {
			status, _ := s.Lifecycle.Parse(name)
			e := &model.Event{DeliveryID: "a", Status: status, OccurredAt: at, Sequenced: sequenced}
			if sequenced {
				e.Sequence = int64(len(w.published) + 1)
			}
			return e
		}
		deleteAt := func(at int64) {
			e := event(rapid.SampledFrom([]string{"CREATED", "DELIVERING"}).Draw(t, "status of the deleted row"), at)
			e.Correction = &model.Correction{Kind: model.CorrectionRemove, By: "debezium", Reason: "row deleted", AsOf: time.Unix(0, at), DeletedRow: model.DeletedKey}
			w.publish(t, e)
		}
		w.publish(t, event("CREATED", epoch))
		at := epoch + int64(time.Second)
		for range rapid.IntRange(0, 3).Draw(t, "moves") {
			at += int64(rapid.SampledFrom([]time.Duration{0, time.Millisecond, time.Hour}).Draw(t, "gap"))
			deleteAt(at)
		}
		if rapid.Bool().Draw(t, "removed by hand") {
			at += int64(time.Second)
			w.publish(t, &model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: at, Sequenced: true})
			mark := model.Correction{By: "test", Reason: "test", AsOf: time.Unix(0, at)}
			w.publish(t, &corrections.Removal(s, w.table.StreamTime(), "a", &w.table.Row("a").Latest, 0, mark).Event)
		}
		asOf, deletedSince := at+int64(time.Minute), rapid.Bool().Draw(t, "deleted after the export")
		if deletedSince {
			deleteAt(asOf + int64(time.Second))
		}
		changedAt := rapid.SampledFrom([]int64{epoch + int64(time.Millisecond), asOf - int64(30*time.Second)}).Draw(t, "last change of the row")
		row := event(rapid.SampledFrom([]string{"CREATED", "PICKED_UP", "DELIVERED"}).Draw(t, "exported status"), changedAt)
		row.Sequence, row.Sequenced = 0, false
		x := &export{at: asOf, rows: []corrections.Row{corrections.NewRow(new(strings.Builder), row, 2)}}
		x.rows[0].Updated = rapid.Bool().Draw(t, "updated_at")
		comparer := func() *comparer {
			c := w.comparer(x)
			c.partial = true
			return c
		}

		c := comparer()
		for e := range c.corrections(c.report(model.Position{}), nil, &model.Correction{Kind: model.CorrectionReconcile, By: "test", Reason: "test", AsOf: time.Unix(0, asOf)}) {
			w.publish(t, &e)
		}

		st := s.RowState(w.table.Row("a"), w.table.StreamTime())
		if !deletedSince || !s.Lifecycle.Terminal(row.Status) { // else the delete is a cleanup, which yields to the closing
			require.Equal(t, deletedSince, st.Removed)
		}
		require.True(t, st.Removed || st.Status == row.Status, "the status is %s", s.Lifecycle.Name(st.Status))
		require.Empty(t, comparer().report(model.Position{}).Differences)
	})
}
