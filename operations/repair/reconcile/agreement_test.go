package reconcile

import (
	"cmp"
	"fmt"
	"slices"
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

const hour = int64(time.Hour)

// dbRow is a delivery in the user's database.
type dbRow struct {
	id, region               string
	status                   model.Status
	changed, updated         int64 // its status, and anything
	softDeleted, hardDeleted bool
}

// shop is a database and a table that has received most of its events, and some wrong corrections.
type shop struct {
	*world
	rows []dbRow
	now  int64
}

func drawShop(t *rapid.T) *shop {
	s := counting.DefaultSettings()
	s.Dimensions = []model.Dimension{model.Region}
	s.TerminalSkew = rapid.SampledFrom([]time.Duration{0, 0, time.Minute}).Draw(t, "skew")
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	p := &shop{world: &world{settings: s, decoder: decoder, table: processors.NewReplay(s)}, now: epoch + 6*day + hour/2}
	sometimes := func(label string) bool { return rapid.IntRange(0, 4).Draw(t, label) == 0 }
	status := func(names ...string) model.Status {
		status, _ := s.Lifecycle.Parse(rapid.SampledFrom(names).Draw(t, "status"))
		return status
	}
	topicStart := epoch + rapid.SampledFrom([]int64{0, 3 * day, 6*day - 12*hour}).Draw(t, "start of the topic")
	var events []model.Event
	emit := func(e model.Event) {
		if e.OccurredAt >= topicStart && !sometimes("lost") {
			events = append(events, e)
		}
	}
	for i := range rapid.IntRange(1, 10).Draw(t, "deliveries") {
		r := dbRow{id: fmt.Sprint("D-", i), softDeleted: sometimes("soft delete"), hardDeleted: sometimes("hard delete")}
		at := epoch + rapid.SampledFrom([]int64{0, 50, 100, 118, 125, 130, 138}).Draw(t, "hour")*hour
		for _, names := range [][]string{{"CREATED"}, {"PICKED_UP"}, {"DELIVERED", "DELIVERED", "FAILED"}, {"RETURNING"}, {"RETURNED", "DELIVERED"}} {
			if at > p.now || r.status != 0 && sometimes("rests") || s.Lifecycle.Terminal(r.status) && !sometimes("reopens") {
				break
			}
			r.status, r.changed, r.updated = status(names...), at, at
			r.region = cmp.Or(rapid.SampledFrom([]string{"", "", "", "busan"}).Draw(t, "new region"), r.region, "seoul")
			e := model.Event{DeliveryID: r.id, Status: r.status, OccurredAt: at}
			e.Dimensions[model.Region] = rapid.SampledFrom([]string{r.region, r.region, ""}).Draw(t, "region of the event")
			emit(e)
			at += rapid.SampledFrom([]int64{1, 2, 20, 40}).Draw(t, "gap") * hour
		}
		if rated := p.now - 3*hour/2; s.Lifecycle.Terminal(r.status) && r.changed < rated && rapid.Bool().Draw(t, "rated") {
			if r.updated = rated; rapid.Bool().Draw(t, "with an event") {
				emit(model.Event{DeliveryID: r.id, Status: r.status, OccurredAt: rated})
			}
		}
		if sometimes("wrong correction") {
			kind := rapid.SampledFrom([]string{model.CorrectionClose, model.CorrectionReconcile, model.CorrectionRemove}).Draw(t, "kind")
			emit(model.Event{
				DeliveryID: r.id, Status: status("ASSIGNED", "DELIVERED", "CANCELLED"), OccurredAt: p.now - hour/2,
				Correction: &model.Correction{Kind: kind, By: "test", Reason: "test", AsOf: time.Unix(0, p.now-hour/2)},
			})
		}
		p.rows = append(p.rows, r)
	}
	slices.SortStableFunc(events, func(a, b model.Event) int { return cmp.Compare(a.OccurredAt, b.OccurredAt) })
	for i := range events {
		p.publish(t, &events[i])
	}
	// These two bound what the export covers.
	for _, r := range []dbRow{{id: "oldest", status: status("DELIVERED"), changed: epoch}, {id: "newest", status: status("CREATED"), changed: p.now}} {
		r.region, r.updated = "seoul", r.changed
		p.rows = append(p.rows, r)
	}
	p.publish(t, &model.Event{DeliveryID: "newest", Status: status("CREATED"), OccurredAt: p.now})
	return p
}

// export has updated_at. With closed_at, it also has the time at which each live status began.
func (p *shop) export(withClosedAt bool) *export {
	x := &export{at: p.now}
	for i, r := range p.rows {
		e := model.Event{DeliveryID: r.id, Status: r.status, OccurredAt: r.updated}
		e.Dimensions[model.Region] = r.region
		row := corrections.NewRow(new(strings.Builder), &e, int64(i+2))
		if row.Updated, row.Removed = !withClosedAt || p.settings.Lifecycle.Terminal(r.status), r.softDeleted; withClosedAt && p.settings.Lifecycle.Terminal(r.status) {
			row.ClosedAt = r.changed
		}
		if !r.hardDeleted {
			x.rows = append(x.rows, row)
		}
	}
	return x
}

// counted is what a delivery adds to the counts. closedAt is 0 if it is live.
type counted struct {
	status, region string
	closedAt       int64
}

// selected is the user's SELECT: live deliveries, and those that have closed within a day.
func (p *shop) selected() map[string]counted {
	all := map[string]counted{}
	for _, r := range p.rows {
		c := counted{status: p.settings.Lifecycle.Name(r.status), region: r.region}
		if p.settings.Lifecycle.Terminal(r.status) {
			c.closedAt = r.changed
		}
		if !r.softDeleted && !r.hardDeleted && (c.closedAt == 0 || c.closedAt >= p.now-day) {
			all[r.id] = c
		}
	}
	return all
}

// board is the same for the table.
func (p *shop) board() map[string]counted {
	all := map[string]counted{}
	for id, row := range p.table.Rows() {
		st := p.settings.RowState(row, p.table.StreamTime())
		if c := (counted{p.settings.Lifecycle.Name(st.Status), row.Dimensions[model.Region].Value, max(0, st.ClosedAt)}); !st.Closed || !st.Removed && c.closedAt >= p.now-day {
			all[id] = c
		}
	}
	return all
}

// reconcile runs --apply --remove-missing, and returns the reports before and after.
func (p *shop) reconcile(t *rapid.T, x *export) (before, after *Report) {
	c := p.comparer(x)
	c.removeMissing = true
	before = c.report(model.Position{})
	for e := range c.corrections(before, nil, &model.Correction{Kind: model.CorrectionReconcile, By: "test", Reason: "test", AsOf: time.Unix(0, p.now)}) {
		p.publish(t, &e)
	}
	c = p.comparer(x)
	c.removeMissing = true
	return before, c.report(model.Position{})
}

func TestWithoutDifferencesTheCountsEqualThoseOfTheDatabase(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := drawShop(t)
		x := p.export(true)
		if report := p.comparer(x).report(model.Position{}); len(report.Differences)+len(report.harmless)+len(report.NotProved) == 0 {
			require.Equal(t, p.selected(), p.board())
		}

		before, after := p.reconcile(t, x)

		for _, c := range before.Counts {
			require.Equal(t, c.Table, c.Export+c.Moved+c.Difference)
		}
		require.Empty(t, after.Differences)
		require.Empty(t, after.harmless)
		require.Equal(t, p.selected(), p.board())
		for _, r := range p.rows {
			if p.liveStatus(r.id) != "" && p.table.Row(r.id).StatusSince() != r.changed {
				require.Equal(t, []string{stuckCounts}, after.unproved, "the status of %s has another start", r.id)
			}
		}
		require.Subset(t, []string{stuckCounts}, after.unproved)
	})
}

func TestAnExportWithoutClosingTimesMakesNoClosingTooRecent(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := drawShop(t)
		earlier := p.board()

		_, after := p.reconcile(t, p.export(false))

		require.Empty(t, after.Differences)
		selected, board := p.selected(), p.board()
		for _, r := range p.rows {
			want, got := selected[r.id], board[r.id]
			if want.status != "" && want.closedAt == 0 || got.status != "" && got.closedAt == 0 {
				require.Equal(t, want, got, "the live delivery %s", r.id)
			}
			// Only an event, such as a rating, or an earlier correction can have given it a later time.
			if got.closedAt > r.changed && got.closedAt < p.now-3*hour/2 || got.closedAt == r.updated && r.updated != r.changed && !p.saw(r) {
				t.Fatalf("%s closed at %s, but counts as closed at %s; before, it was %v", r.id, corrections.Instant(r.changed), corrections.Instant(got.closedAt), earlier[r.id])
			}
			if want != got {
				require.NotEmpty(t, after.NotProved, "%s is %v, but should be %v", r.id, got, want)
			}
		}
	})
}

// saw reports whether the table had an event of its own, or a wrong correction, at or after the last update of a row.
func (p *shop) saw(r dbRow) bool {
	return slices.ContainsFunc(p.published, func(e model.Event) bool {
		return e.DeliveryID == r.id && e.OccurredAt >= r.updated && (e.Correction == nil || e.Correction.AsOf.UnixNano() < p.now)
	})
}
