package reconcile

import (
	"cmp"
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
	"deliverystat/processors/processorstest"
)

const day = int64(24 * time.Hour)

// A delivery in Seoul ended days ago, and the export has it in any status, since any time.
func TestAnEndedDeliveryGetsItsExportedStatus(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		s := counting.DefaultSettings()
		s.Lifecycle, s.Dimensions = rapid.SampledFrom(processorstest.Lifecycles()).Draw(t, "lifecycle"), []model.Dimension{model.Region}
		s.OrderBy = rapid.SampledFrom([]counting.Order{counting.ByEventTime, counting.BySequence}).Draw(t, "order")
		s.TerminalSkew = rapid.SampledFrom([]time.Duration{0, time.Minute}).Draw(t, "skew")
		decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
		require.NoError(t, err)
		w := &world{settings: s, decoder: decoder, table: processors.NewReplay(s)}
		event := func(id, name string, at, sequence int64) *model.Event {
			status, _ := s.Lifecycle.Parse(name)
			return &model.Event{DeliveryID: id, Status: status, OccurredAt: at, Sequence: sequence, Sequenced: true}
		}
		created := event("a", "CREATED", epoch-day/2, 1)
		created.Dimensions[model.Region] = "seoul"
		w.publish(t, created)
		w.publish(t, event("a", "DELIVERED", epoch, 2))
		last := epoch
		if rapid.Bool().Draw(t, "settled") {
			last += 2 * day
			w.publish(t, event("a", "DELIVERED", last, 3))
		}
		now := epoch + int64(rapid.IntRange(4, 25).Draw(t, "days"))*day
		w.publish(t, event("traffic", "CREATED", now, 1))
		require.Nil(t, w.table.Row("a"))

		name := rapid.SampledFrom([]string{"CREATED", "PICKED_UP", "DELIVERED", "CANCELLED", "FAILED"}).Draw(t, "status")
		row := event("a", name, rapid.SampledFrom([]int64{epoch - day/4, epoch, epoch + day/2, epoch + 2*day + 1, now - day/24}).Draw(t, "time"), 0)
		row.Sequenced = false
		x, updatedAt := &export{at: now, rows: []corrections.Row{corrections.NewRow(new(strings.Builder), row, 2)}}, rapid.Bool().Draw(t, "updated_at")
		x.rows[0].Updated = updatedAt
		comparer := func() *comparer {
			c := w.comparer(x)
			c.partial = true
			return c
		}
		c := comparer()
		report := c.report(model.Position{})
		if name == "DELIVERED" {
			require.Equal(t, [2]int{1, 0}, [2]int{report.Equal, len(report.Differences)})
			return
		}
		require.Len(t, report.Differences, 1)
		for e := range c.corrections(report, nil, &model.Correction{Kind: model.CorrectionReconcile, By: "test", Reason: "test", AsOf: time.Unix(0, now)}) {
			w.publish(t, &e)
		}

		got := w.table.Row("a")
		delivered, _ := s.Lifecycle.Parse("DELIVERED")
		winsAsFinal := s.Lifecycle.Final(row.Status) && !s.Lifecycle.Final(delivered) // at any time, as a real event does
		if row.OccurredAt < last && !winsAsFinal {
			require.Equal(t, causeNewerEvent, report.Differences[0].Cause, "a real event wins, before and after its eviction")
			require.Nil(t, got)
			return
		}
		withinProtection := row.OccurredAt > last+int64(s.TerminalSkew) && row.OccurredAt <= last+int64(s.Lifecycle.Protection(delivered))
		if report.Differences[0].Cause == causeOverruledScan {
			require.True(t, withinProtection && !s.Lifecycle.Terminal(row.Status), "only a stray scan is left uncorrected")
			require.Nil(t, got)
			return
		}
		got = cmp.Or(got, w.table.Ending("a")) // an old closing is evicted again at once
		require.NotNil(t, got, "cause %s", report.Differences[0].Cause)
		st := s.RowState(got, w.table.StreamTime())
		require.Equal(t, name, s.Lifecycle.Name(st.Status))
		if reused := name == "CREATED" && row.OccurredAt > epoch+day; reused {
			require.Empty(t, got.Dimensions[model.Region].Value)
		} else {
			require.Equal(t, "seoul", got.Dimensions[model.Region].Value)
		}
		require.Equal(t, st.Closed && !updatedAt && row.OccurredAt > now-day, st.Closed && st.ClosedAt > now-day, "closed today")
		require.Equal(t, now, w.table.StreamTime().Time)
		require.Equal(t, 1, comparer().report(model.Position{}).Equal)
	})
}

func TestClosedRowsAreComparedAsFarAsTheEndingsReach(t *testing.T) {
	s := counting.DefaultSettings()
	delivered, _ := s.Lifecycle.Parse("DELIVERED")
	for name, c := range map[string]struct {
		age, reach, inputStart int64 // in days; 0 is none
		updatedAt              bool
		want                   verdict
	}{
		"within the reach":         {age: 20, reach: 30, want: missing},
		"beyond it":                {age: 31, reach: 30, want: notCompared},
		"beyond it, on day one":    {age: 31, want: notCompared},
		"before a migration":       {age: 20, reach: 3, want: notCompared},
		"before a rebuild's input": {age: 20, reach: 30, inputStart: 7, want: notCompared},
		"updated within the reach": {age: 20, reach: 30, updatedAt: true, want: undatedClosing},
	} {
		ago := func(days int64) int64 {
			if days == 0 {
				return model.None
			}
			return epoch - days*day
		}
		l := newLedger(s, &corrections.File{Rows: []corrections.Row{
			corrections.NewRow(new(strings.Builder), &model.Event{DeliveryID: "a", Status: delivered, OccurredAt: ago(c.age)}, 2),
		}})
		l.inputStart, l.exported[0].Updated = ago(c.inputStart), c.updatedAt
		times := corrections.StreamTimes{{Time: epoch, Watermark: ago(min(c.reach, 1)), Reach: ago(c.reach)}}

		got, _ := newComparer(l, times, epoch, 0).compare(new(l.lookup("a")))

		require.Equal(t, c.want, got, name)
	}
}
