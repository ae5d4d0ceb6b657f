package processors_test

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/notify"
	"deliverystat/processors/processorstest"
	"deliverystat/views"
)

// After every commit, what readers see of promises, starts, silence and stays equals the unbounded model, for any
// order, delay and repetition of events. The scenarios span the daylight saving changes of March and April.
func TestPromisesSilenceAndStaysEqualThoseOfTheUnboundedModel(t *testing.T) {
	t.Parallel()
	reached, desks := paths{}, someDesks(t)
	for seed := range testtier.Seeds(t, scenarios/3) {
		g := newGenerator(seed)
		sc, desk := g.withPromises(g.scenario(), oneOf(g, 12, 14, 16)*week), desks[seed%uint64(len(desks))]
		sc.settings.Lifecycle = g.withArrivalMarks(sc.settings.Lifecycle)
		requireScenario(t, seed, sc, reached, func(f failer, sc scenario, reached paths) {
			r := newRehearsal(f, sc, reached)
			reader := newTableView(r, t.TempDir())
			r.afterCommit = func(stage *firstStage) { reader.follow(stage); reader.check(desk) }
			r.play()
		})
	}
	t.Logf("paths: %v", reached)
	reached.requireEach(t, 5,
		"overdue", "at risk", "on time", "late", "late only by the first promise", "stuck", "stuck only by silence", "saved by a start",
		"saved by a non-working day", "waiting across a daylight saving change", "recurring status",
		"live after its arrival", "live and late", "returning without an arrival", "arrived before the window",
	)
}

// withArrivalMarks lets a live status stand for a locker, or a second outcome for a success, in most scenarios.
func (g generator) withArrivalMarks(l *model.Lifecycle) *model.Lifecycle {
	marks := l.ArrivalMarks()
	marks.Successful = oneOf(g, "DELIVERED", "DELIVERING,DELIVERED", "PICKED_UP,DELIVERING,DELIVERED", "DELIVERING,DELIVERED,CANCELLED")
	return l.WithArrivalMarks(marks)
}

// withPromises moves a scenario by some hours, and lets its events state and revise promises and starts.
func (g generator) withPromises(sc scenario, later int) scenario {
	var events []*model.Event
	for _, st := range sc.steps {
		if !slices.Contains(events, st.event) {
			events = append(events, st.event)
		}
	}
	slices.SortStableFunc(events, func(a, b *model.Event) int { return cmp.Compare(a.OccurredAt, b.OccurredAt) })
	stated, changed, often := map[string]*model.ScheduleTimes{}, map[*model.Event]*model.Event{}, oneOf(g, 30, 100)
	for i, original := range events {
		e := new(*original)
		e.OccurredAt += int64(later) * int64(time.Hour)
		ahead := func(hours ...int) int64 { return e.OccurredAt + int64(oneOf(g, hours...))*int64(time.Hour) }
		if stated[e.DeliveryID] == nil || g.percent(25) { // distinct, so that no promise returns after the ID is reused
			stated[e.DeliveryID] = &model.ScheduleTimes{PromisedBy: ahead(0, 1, 3, 30, 100) + int64(i*g.IntN(2)), StartsAt: ahead(-1, 5, 48, 3*week)}
		}
		if g.percent(often) {
			e.PromisedBy = stated[e.DeliveryID].PromisedBy
		}
		if g.percent(10) {
			e.StartsAt = stated[e.DeliveryID].StartsAt
		}
		if e.Correction != nil && e.Correction.DeletedRow == model.DeletedKey { // such a record has no fields
			e.PromisedBy, e.StartsAt = 0, 0
		}
		e.Hash, changed[original] = sc.settings.Lifecycle.HashEvent(e), e
	}
	sc.steps = slices.Clone(sc.steps)
	for i := range sc.steps {
		sc.steps[i].event, sc.steps[i].arrives = changed[sc.steps[i].event], sc.steps[i].arrives+later
	}
	return sc
}

// deskRules are the same rules for the views, and for the model by region.
type deskRules struct {
	limits *model.Limits
	model  func(region string) referencemodel.Desk
}

func someDesks(t *testing.T) (all []deskRules) {
	everyStatus := func(threshold time.Duration) *model.Limits {
		l := &model.Limits{Status: map[model.Status]time.Duration{}}
		for s := range status("DELIVERED") {
			l.Status[s] = threshold
		}
		return l
	}
	holidays := []string{"2027-03-15", "2027-03-26", "2027-03-29", "2027-04-05"}
	working := func(day time.Time) bool {
		return day.Weekday() != time.Saturday && !slices.Contains(holidays, day.Format(time.DateOnly))
	}
	// Santiago changes at midnight, and Lord Howe by half an hour.
	for i, name := range []string{"", "Europe/Berlin", "America/New_York", "America/Santiago", "Australia/Lord_Howe", "Europe/Berlin"} {
		zone, err := time.LoadLocation(name)
		require.NoError(t, err)
		general := referencemodel.Desk{StuckAfter: 30 * time.Hour, SilentAfter: time.Duration(i%3) * 11 * time.Hour, AtRiskWithin: 3 * time.Hour, Zone: zone}
		jeju := general
		jeju.StuckAfter, jeju.AtRiskWithin = 72*time.Hour, 0
		limits := everyStatus(general.StuckAfter)
		limits.Silence, limits.AtRisk = everyStatus(general.SilentAfter), everyStatus(general.AtRiskWithin)
		for s := range status("DELIVERED") {
			limits.Where = append(limits.Where, model.ValueLimit{Status: s, Dimension: model.Region, Value: "jeju", After: jeju.StuckAfter})
			limits.AtRisk.Where = append(limits.AtRisk.Where, model.ValueLimit{Status: s, Dimension: model.Region, Value: "jeju"})
		}
		if name != "" {
			general.Working, jeju.Working = working, working
			limits.Calendars = []model.ValueCalendar{{Calendar: model.NewCalendar(zone, working)}}
		}
		if i%2 == 1 {
			jeju.Working = nil
			limits.Calendars = append(limits.Calendars, model.ValueCalendar{Where: &model.DimensionValue{Dimension: model.Region, Value: "JEJU"}})
		}
		all = append(all, deskRules{limits, func(region string) referencemodel.Desk {
			if region == "jeju" {
				return jeju
			}
			return general
		}})
	}
	return all
}

// tableView is a view of the committed rows of a rehearsal, and its table.
type tableView struct {
	*rehearsal
	deliveries *views.Deliveries
	sink       tablestore.Sink
	rows       []map[string][]byte
}

func newTableView(r *rehearsal, dir string) *tableView {
	v := &tableView{rehearsal: r, rows: make([]map[string][]byte, len(r.stages))}
	v.deliveries = views.NewDeliveries(views.DeliveriesConfig{Settings: r.scenario.settings, Logger: slog.New(slog.DiscardHandler), Dir: dir}, v)
	for _, f := range r.stages {
		v.follow(f)
	}
	require.NoError(r.t, v.deliveries.Index(context.Background()))
	return v
}

func (v *tableView) SendTo(sink tablestore.Sink) { v.sink = sink }
func (*tableView) Run(context.Context) error     { return nil }
func (*tableView) Recovered() bool               { return true }
func (*tableView) Remaining(int32) int64         { return 0 }
func (v *tableView) Partitions() int32           { return int32(len(v.rows)) }

func (v *tableView) View(partition int32, read func(func(string) ([]byte, error)) error) error {
	return read(func(key string) ([]byte, error) { return v.rows[partition][key], nil })
}

func (v *tableView) Rows(partition int32, begin func()) (int, iter.Seq2[string, []byte], func() error) {
	begin()
	return len(v.rows[partition]), maps.All(v.rows[partition]), func() error { return nil }
}

// follow gives the view what f has committed since the last call.
func (v *tableView) follow(f *firstStage) {
	var changes []tablestore.Change
	before := v.rows[f.partition]
	for _, key := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(f.table))))) {
		if key != model.CheckpointRowKey && !bytes.Equal(before[key], f.table[key]) {
			changes = append(changes, tablestore.Change{Key: key, Value: f.table[key]})
		}
	}
	v.rows[f.partition] = maps.Clone(f.table)
	v.sink.Applied(f.partition, append(changes, tablestore.Change{Key: model.CheckpointRowKey, Value: f.table[model.CheckpointRowKey]}))
}

// check compares deliveries, lists and counts with the model, shortly after the newest event and days later.
func (v *tableView) check(desk deskRules) {
	newest := v.reference.EventTime()
	if newest == model.None {
		return
	}
	all := v.reference.Deliveries()
	for id, want := range all {
		got, _, found, _ := v.deliveries.Get(id)
		if !found {
			continue
		}
		require.Equal(v.t, want.ScheduleTimes, got.ScheduleTimes, id)
		require.Equal(v.t, v.reference.Arrival(id), got.Arrival, "arrival of %s", id)
		require.False(v.t, got.Partial && !v.ended[id] && len(v.reference.Events(id)) <= 18, "the stays of %s are partial below the limit", id)
		if !got.Partial && !staysAreExempt(&v.reference.Rules, v.reference.Events(id)) {
			require.Equal(v.t, v.reference.Stays(id), got.Stays, "stays of %s", id)
		}
		v.reached.count("recurring status", !got.Partial && len(got.Stays) > len(got.Timeline)+1)
	}
	for _, hours := range []int64{1, 53} {
		v.checkAt(desk, all, newest+hours*int64(time.Hour))
	}
}

func staysAreExempt(rules *referencemodel.Rules, events []model.Event) bool {
	return processorstest.ExemptionOfSet(rules, events, processorstest.Stays, processorstest.Exemptions()) != ""
}

func (v *tableView) checkAt(desk deskRules, all map[string]model.Delivery, now int64) {
	since := v.reference.Rules.ClosedSince(v.reference.EventTime())
	want, lists := map[string]int32{}, map[string][]string{}
	for _, id := range slices.Sorted(maps.Keys(all)) {
		d := all[id]
		arrival := v.reference.Arrival(id)
		arrived, closed := arrival.At != 0 && arrival.At >= since, d.Closed && d.ClosedAt >= since
		if d.Closed && !closed && !arrived { // a wrong clock can date the closing before the arrival
			continue
		}
		rules := desk.model(d.Dimensions[model.Region])
		is := v.reference.Judge(id, rules, now)
		v.reached.count("live after its arrival", !d.Closed && arrived)
		v.reached.count("live and late", !d.Closed && arrived && is.Late)
		v.reached.count("returning without an arrival", !d.Closed && arrival.Returning && arrival.At == 0 && d.PromisedBy != 0)
		v.reached.count("arrived before the window", arrival.At != 0 && !arrived)
		for verdict, holds := range map[string]bool{
			"stuck": is.Stuck, "overdue": is.Overdue, "at risk": is.AtRisk, "on time": arrived && is.OnTime, "late": arrived && is.Late, "arrived": arrived,
			"live": !d.Closed, "closed": closed, "with promise": !d.Closed && d.PromisedBy != 0,
		} {
			if v.reached.count(verdict, holds); holds {
				want[fmt.Sprint(d.Dimensions[model.Region], d.Status, verdict)]++
				lists[verdict] = append(lists[verdict], id)
			}
		}
		v.countPaths(d, rules, is, now)
	}

	groups, ready := v.deliveries.Groups(context.Background(), &model.GroupQuery{
		By: [][]model.Dimension{{model.Region}}, Limits: desk.limits, Now: now, Promises: true,
	})
	require.True(v.t, ready)
	require.Equal(v.t, since, groups.Window.Since)
	got := map[string]int32{}
	for _, g := range groups.By[0] {
		for s, p := range g.Promises {
			for verdict, n := range map[string]int32{
				"stuck": g.Stays[s].Stuck, "overdue": p.Overdue, "at risk": p.AtRisk, "on time": p.OnTime, "late": p.Late, "arrived": p.Arrived,
				"live": g.Stays[s].Live, "closed": p.Closed, "with promise": p.WithPromise,
			} {
				if n != 0 {
					got[fmt.Sprint(g.Values[0], model.Status(s), verdict)] = n
				}
			}
		}
	}
	require.Equal(v.t, want, got, "counts at hour %d", hourOf(now))

	stuckAt := func(d *model.Delivery) int64 {
		return desk.limits.StuckAt(d.Status, &d.Dimensions, max(d.Since, d.StartsAt), max(d.LastEventAt, d.StartsAt))
	}
	v.checkList(lists["stuck"], model.LiveQuery{Stuck: desk.limits, Now: now, Order: model.ByExcess}, stuckAt)
	v.checkList(lists["stuck"], model.LiveQuery{Stuck: desk.limits, Now: now, Order: model.ByRecency}, func(d *model.Delivery) int64 { return -stuckAt(d) })
	v.checkList(lists["overdue"], model.LiveQuery{Promise: model.Overdue, Now: now, Order: model.ByRecency}, func(d *model.Delivery) int64 { return -d.PromisedBy })
	v.checkList(lists["at risk"], model.LiveQuery{Promise: model.AtRisk, Margins: desk.limits.AtRisk, Now: now, Order: model.ByPromise},
		func(d *model.Delivery) int64 { return d.PromisedBy })
	v.checkList(lists["late"], model.LiveQuery{Late: true, Closed: true, WithLive: true, ClosedSince: since, Order: model.ByClosing},
		func(d *model.Delivery) int64 { return -d.Arrival.At })
	for _, id := range lists["live"] {
		d, _, _, _ := v.deliveries.Get(id)
		require.Equal(v.t, slices.Contains(lists["stuck"], id), stuckAt(&d) < now, "stuck_at of %s", id)
		require.Equal(v.t, slices.Contains(lists["at risk"], id), desk.limits.Punctuality(&d, now) == model.AtRisk, "promise of %s", id)
	}
	v.checkNotifications(lists, desk.limits, time.Unix(0, now))
}

// checkNotifications requires that a first round raises what the lists have, and that the index then agrees with it.
func (v *tableView) checkNotifications(lists map[string][]string, limits *model.Limits, now time.Time) {
	state, got := notify.NewState(v.scenario.settings.Lifecycle, 0), map[string][]string{}
	for range 2 {
		facts := &notify.Facts{Now: now, ReadUntil: now, CompleteUntil: now, Table: v.deliveries, Limits: limits}
		require.NoError(v.t, state.Round(context.Background(), facts, func(b *notify.Batch) error {
			for _, n := range b.Notifications {
				got[n.Kind] = append(got[n.Kind], n.DeliveryID)
			}
			return nil
		}))
	}
	for kind, list := range map[string]string{"stuck": "stuck", "at_risk": "at risk", "overdue": "overdue"} {
		require.ElementsMatch(v.t, lists[list], got[kind], "notifications of the kind %s", kind)
	}
}

func (v *tableView) countPaths(d model.Delivery, rules referencemodel.Desk, is referencemodel.Verdicts, now int64) {
	v.reached.count("late only by the first promise", is.Late && v.reference.Arrival(d.ID).At <= d.PromisedBy)
	if d.Closed {
		return
	}
	talkative, everyDay := rules, rules
	talkative.SilentAfter, everyDay.Working = 0, nil
	_, then := time.Unix(0, d.Since).In(rules.Zone).Zone()
	_, offset := time.Unix(0, now).In(rules.Zone).Zone()
	v.reached.count("stuck only by silence", is.Stuck && !v.reference.Judge(d.ID, talkative, now).Stuck)
	v.reached.count("saved by a non-working day", !is.Stuck && v.reference.Judge(d.ID, everyDay, now).Stuck)
	v.reached.count("saved by a start", !is.Stuck && d.StartsAt > now && now-d.Since > int64(week*time.Hour))
	v.reached.count("waiting across a daylight saving change", !is.Stuck && rules.Working != nil && then != offset)
}

// checkList requires that the pages of a list have these IDs, in ascending order of a key.
func (v *tableView) checkList(want []string, q model.LiveQuery, key func(*model.Delivery) int64) {
	var ids []string
	var keys []int64
	for q.Limit = 2; ; {
		page, ready := v.deliveries.List(context.Background(), &q)
		require.True(v.t, ready)
		require.True(v.t, q.After != nil || page.Total == int64(len(want)), "total %d of %v", page.Total, want)
		for i := range page.Deliveries {
			ids, keys = append(ids, page.Deliveries[i].ID), append(keys, key(&page.Deliveries[i]))
		}
		if q.After = page.Next; q.After == nil {
			break
		}
	}
	require.ElementsMatch(v.t, want, ids, "list in order %d", q.Order)
	require.True(v.t, slices.IsSorted(keys), "order %d", q.Order)
}
