package processors_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/processorstest"
	"deliverystat/views"
)

// The tests in this file compare both stages with the model that never evicts. Their scenarios are seeded,
// and a failure prints its scenario without the steps that do not matter. To try more:
//
//	RAPID_CHECKS=10000 go test -tags slow ./processors -run Unbounded

// scenarios is how many scenarios a comparison with the unbounded model draws in the slow tier.
const scenarios = 150

// Within --remember-endings, the live counts of all scopes and the window of closed deliveries equal
// those of the unbounded model after every commit, for any order, delay and repetition of events.
func TestCountsEqualThoseOfTheUnboundedModel(t *testing.T) {
	t.Parallel()
	reached := paths{}
	for seed := range testtier.Seeds(t, scenarios) {
		requireScenario(t, seed, newGenerator(seed).scenario(), reached, checkInvariant)
	}
	t.Logf("paths: %v", reached)
	reached.requireEach(t, 5,
		"order by sequence", "time against the sequence", "terminal skew", "final statuses", "no final status",
		"delay of two weeks", "duplicate", "reread", "equal times", "twelve repeats of a status",
		"older event of an ended delivery", "older event changes the dimensions of an ending",
		"terminal status repeated after the eviction", "scan after an evicted final status", "ending gets a row again",
		"ID reused after an evicted final status", "ID reused before the eviction",
		"event of an earlier delivery while the ID has a row", "event of an earlier delivery while the ID has an ending",
		"delayed event joins two deliveries", "abandoned delivery comes back",
		"commit with a deferred tombstone", "recovery with a deferred tombstone", "record during a commit",
		string(crash), string(unknownCommit), string(rebalance), string(crashCounting), "expired ending deleted",
	)
	// This path needs an event that is delayed beyond an eviction, so some seeds reach it only a few times.
	reached.requireEach(t, 1, "ended delivery is live again")
}

// The comparison is sharp enough to notice a table that does not remember its endings.
func TestTablesWithoutEndingsDifferFromTheUnboundedModel(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	wrong := 0
	for seed := range uint64(40) {
		sc, _ := newGenerator(seed).scenario().covered()
		sc.settings.RememberEndings = 0
		if failure := attempt(func(t failer) { newRehearsal(t, sc, paths{}).play() }); failure != "" {
			require.Contains(t, failure, "counts differ from the unbounded model")
			wrong++
		}
	}
	require.Greater(t, wrong, 20, "scenarios of 40 with wrong counts")
}

// A source is added with two weeks of history to a deployment that has counted the other statuses.
func TestAddedHistoryGivesTheLastSummariesOfTheUnboundedModel(t *testing.T) {
	t.Parallel()
	reached := paths{}
	for seed := range testtier.Seeds(t, scenarios/2) {
		g := newGenerator(seed)
		sc, added := g.deployment(), oneOf(g, g.Uint32(), ^uint32(0))
		sc.partitions = 1
		events := slices.DeleteFunc(g.events(sc.settings, 2*week), func(e *model.Event) bool { return hourOf(e.OccurredAt) > 2*week })
		var history []step
		for _, e := range events {
			if added>>e.Status&1 == 1 && e.DeliveryID[0] == 'd' {
				history = append(history, step{event: e, arrives: 2*week + 1, reread: true})
			} else {
				sc.steps = append(sc.steps, step{event: e, arrives: hourOf(e.OccurredAt)})
			}
		}
		if g.percent(50) {
			g.Shuffle(len(history), func(i, j int) { history[i], history[j] = history[j], history[i] })
		}
		now := g.numbered(sc.settings, []*model.Event{g.event("now", "CREATED", 2*week)})[0]
		sc.steps = slices.Concat(sc.steps, []step{{event: now, arrives: 2 * week}}, history)
		if sc = g.withActions(sc); seed%2 == 1 {
			sc = g.withPromises(sc, 0)
		}
		// A whole summary has the first promise, which a reused ID can lose.
		sc.aspects |= processorstest.Report
		sc.exemptions = slices.DeleteFunc(sc.exemptions, func(x processorstest.Exemption) bool {
			return x.Aspects == processorstest.Report && x.Name != "values of an earlier delivery"
		})
		requireScenario(t, seed, sc, reached, checkAddedHistory)
	}
	reached.requireEach(t, 100, "whole summary of added history")
}

// checkAddedHistory requires the whole summary for each closed delivery.
func checkAddedHistory(t failer, sc scenario, reached paths) {
	r := newRehearsal(t, sc, reached)
	r.play()
	r.checkLastSummaries()
	summaries := r.stages[0].summaries()
	var events []*model.Event
	for _, st := range sc.steps {
		events = append(events, st.event)
	}
	mayLackOrderID := processorstest.ExemptRowValues(r.reference.Rules, events) // the scenario covers only the dimensions
	for id, d := range r.reference.Deliveries() {
		if !d.Closed || staysAreExempt(&r.reference.Rules, r.reference.Events(id)) {
			continue
		}
		var got codecs.Summary
		require.NoError(t, codecs.ReadSummary([]byte(summaries[id][len(summaries[id])-1]), &got))
		want := summaryOf(r.reference, d)
		if mayLackOrderID[id] {
			want.OrderID = got.OrderID
		}
		require.Equal(t, want, got, "last summary of %s", id)
		reached["whole summary of added history"]++
	}
}

// summaryOf returns the summary of a closed delivery, as docs/reference/summaries.md describes it.
func summaryOf(reference *referencemodel.Unbounded, d model.Delivery) codecs.Summary {
	l, stays := reference.Rules.Lifecycle, reference.Stays(d.ID)
	if d.Status == l.Abandoned() {
		stays = stays[:len(stays)-1]
	}
	instant := func(at int64) (t time.Time) {
		if at != 0 {
			t = time.Unix(0, at).UTC()
		}
		return t
	}
	s := codecs.Summary{
		DeliveryID: d.ID, Outcome: l.Name(d.Status), Status: l.Name(stays[len(stays)-1].Status), RawStatus: d.RawStatus, ClosedAt: instant(d.ClosedAt),
		OrderID: d.Dimensions[model.OrderID], Region: d.Dimensions[model.Region], Service: d.Dimensions[model.Service],
		PromisedBy: instant(d.PromisedBy), FirstPromisedBy: instant(d.FirstPromisedBy), StartsAt: instant(d.StartsAt),
	}
	arrival := reference.Arrival(d.ID)
	s.ArrivedAt = instant(arrival.At)
	judgedAt, endsReturn := arrival.At, arrival.Returning && l.Successful(d.Status)
	if judgedAt == 0 && d.Status != l.Abandoned() && !endsReturn {
		judgedAt = d.ClosedAt
	}
	if d.FirstPromisedBy != 0 && judgedAt != 0 {
		s.DelaySeconds = new(secondsOf(judgedAt - d.FirstPromisedBy))
	}
	total := map[model.Status]float64{}
	for i, stay := range stays {
		end := d.ClosedAt
		if i+1 < len(stays) {
			end = stays[i+1].Since
		}
		seconds := secondsOf(end - stay.Since)
		s.Stays, total[stay.Status] = append(s.Stays, codecs.SummaryStay{Status: l.Name(stay.Status), Since: instant(stay.Since), Seconds: &seconds}), total[stay.Status]+seconds
	}
	for _, t := range d.Timeline {
		s.Timeline = append(s.Timeline, codecs.Stay{Status: l.Name(t.Status), First: instant(t.First), Last: instant(t.Last), Seconds: new(total[t.Status])})
	}
	slices.SortStableFunc(s.Timeline, func(a, b codecs.Stay) int { return a.First.Compare(b.First) })
	s.OpenedAt = s.Timeline[0].First
	s.DurationSeconds = new(secondsOf(d.ClosedAt - s.OpenedAt.UnixNano()))
	if !(&model.Row{Timeline: d.Timeline}).Interleaved() && slices.EqualFunc(s.Timeline, s.Stays, func(t codecs.Stay, stay codecs.SummaryStay) bool {
		return t.Status == stay.Status && t.First.Equal(stay.Since)
	}) {
		s.Stays = nil
	}
	return s
}

// secondsOf rounds only once, as a reader of the JSON does. Duration.Seconds rounds twice.
func secondsOf(nanoseconds int64) float64 {
	seconds, _ := big.NewRat(nanoseconds, int64(time.Second)).Float64()
	return seconds
}

// paths counts how often the scenarios have reached each case.
type paths map[string]int

func (p paths) count(path string, reached bool) {
	if reached {
		p[path]++
	}
}

// requireEach requires that the scenarios have reached each path so many times. The few scenarios of the
// default tier cannot, and those of another seed may not.
func (p paths) requireEach(t *testing.T, times int, names ...string) {
	t.Helper()
	if !testtier.Thorough(t) {
		return
	}
	for _, name := range names {
		require.GreaterOrEqual(t, p[name], times, "times that the scenarios reach the path %q", name)
	}
}

// requireScenario runs check on a whole scenario. Only if that fails, it runs check on the part that the exemptions leave.
func requireScenario(t *testing.T, seed uint64, sc scenario, reached paths, check func(failer, scenario, paths)) {
	t.Helper()
	reached["scenario"]++
	passes := func(sc scenario) bool {
		its := paths{}
		if attempt(func(t failer) { check(t, sc, its) }) != "" {
			return false
		}
		for path, n := range its {
			reached[path] += n
		}
		return true
	}
	if passes(sc) {
		reached["whole scenario"]++
		return
	}
	sc, applied := sc.covered()
	for name := range applied {
		reached["scenario without an event: "+name]++
	}
	if passes(sc) {
		return
	}
	failure := func(sc scenario) string { return attempt(func(t failer) { check(t, sc, paths{}) }) }
	sc = sc.shrink(func(sc scenario) bool { return failure(sc) != "" })
	t.Fatalf("scenario %d: %s%s", seed, sc, failure(sc))
}

// attempt runs test, and returns its first failure or "".
func attempt(test func(failer)) (failure string) {
	c := &catcher{}
	defer func() {
		if c.failure != "" {
			_ = recover()
		}
		failure = c.failure
	}()
	test(c)
	return ""
}

type catcher struct{ failure string }

func (c *catcher) Errorf(format string, args ...any) { c.failure = fmt.Sprintf(format, args...) }
func (c *catcher) FailNow()                          { panic(c) }
func (*catcher) Helper()                             {}

// checkInvariant plays a scenario twice: with its epochs and faults, and with a commit for each record.
func checkInvariant(t failer, sc scenario, reached paths) {
	s := sc.settings
	reached.count("order by sequence", s.OrderBy == counting.BySequence)
	reached.count("terminal skew", s.TerminalSkew > 0)
	reached.count("final statuses", s.Lifecycle.Final(status("DELIVERED")))
	reached.count("no final status", !s.Lifecycle.Final(status("DELIVERED")))

	stepwise := newRehearsal(t, sc, reached)
	for _, st := range sc.steps {
		stepwise.observe(st)
	}
	stepwise.checkLastSummaries()

	r := newRehearsal(t, sc, reached)
	r.play()
	for p, f := range r.stages {
		require.Empty(t, f.reasons(), "rejected events")
		want := stepwise.stages[p]
		require.Equal(t, want.summaries(), f.summaries(), "summaries depend on epochs")
		require.Equal(t, want.deliveries(), f.deliveries(), "rows depend on epochs")
		require.Equal(t, want.endings(), f.endings(), "endings depend on epochs")
		r.checkExpiry(f)
	}
}

// rehearsal runs a scenario through the partitions of latest-delivery and count-per-status.
type rehearsal struct {
	t        failer
	scenario scenario
	reached  paths
	stages   []*firstStage
	second   *secondStage

	reference *referencemodel.Unbounded // has the committed events
	steps     [][]step                  // by partition
	modelled  []int64                   // how many of them the model has
	forwarded []int                     // how many emitted records were looked at
	ended     map[string]bool           // IDs that have had an ending
	view      *views.CountsFold
	viewed    int // rows of the counts table

	afterCommit func(*firstStage) // a further check; may be nil
}

func newRehearsal(t failer, sc scenario, reached paths) *rehearsal {
	r := &rehearsal{
		t: t, scenario: sc, reached: reached, second: newSecondStage(t, sc.partitions), view: views.NewCountsFold(sc.settings.Hash()),
		reference: referencemodel.NewUnbounded(versionOf(sc.settings)), ended: map[string]bool{},
		steps: make([][]step, sc.partitions), modelled: make([]int64, sc.partitions), forwarded: make([]int, sc.partitions),
	}
	r.second.cfg.Settings = sc.settings
	r.second.assign()
	for p := range sc.partitions {
		f := newFirstStage(t, sc.settings)
		f.partition, f.partitions = p, sc.partitions
		f.cfg.DeletesPerEpoch, f.cfg.SummariesPerEpoch, f.cfg.CachedRows = sc.limit, sc.limit, sc.limit*int(sc.partitions)
		f.newState = processors.DeliveryStates(f.cfg)
		f.assign()
		f.drain()
		r.stages = append(r.stages, f)
		r.forward(f)
	}
	return r
}

func (r *rehearsal) stageOf(id string) *firstStage {
	return r.stages[kafka.Murmur2.Partition([]byte(id), r.scenario.partitions)]
}

// publish appends the event of a step to the input.
func (r *rehearsal) publish(st step) *firstStage {
	f := r.stageOf(st.event.DeliveryID)
	r.steps[f.partition] = append(r.steps[f.partition], st)
	record := st.record(r.scenario.settings.Lifecycle)
	if st.misread != nil {
		record.value = replacementAfter(r.scenario.settings.Lifecycle, r.steps[f.partition])
	}
	f.produce(record)
	return f
}

// play runs all steps with their actions, and commits the rest.
func (r *rehearsal) play() {
	for _, st := range r.scenario.steps {
		f := r.publish(st)
		r.reached.count("record during a commit", f.frozen != nil)
		f.consume(len(f.input.records))
		for _, a := range st.then {
			r.act(f, a)
		}
	}
	for _, f := range r.stages {
		if f.frozen != nil {
			r.act(f, commit)
		}
		f.drain()
		r.checkCounts(f)
	}
}

func (r *rehearsal) act(f *firstStage, a action) {
	r.reached[string(a)]++
	if f.frozen == nil && (a == endEpoch || a == commit || a == unknownCommit) {
		f.endEpoch()
	}
	switch a {
	case endEpoch:
		return
	case commit:
		f.commit()
	case crash:
		f.crash()
	case unknownCommit:
		f.crashAfterCommit()
	case rebalance:
		f.rebalance()
	case crashCounting:
		r.second.crash()
	}
	deferred := len(f.rowKeys()) > len(f.deliveries())
	r.reached.count("commit with a deferred tombstone", deferred && a == commit)
	r.reached.count("recovery with a deferred tombstone", deferred && (a == crash || a == unknownCommit))
	r.checkCounts(f)
}

// forward gives the committed tallies of f to count-per-status, and its committed events to the model.
func (r *rehearsal) forward(f *firstStage) {
	p := f.partition
	for _, e := range f.emitted[r.forwarded[p]:] {
		if e.Topic == f.cfg.Topics.Tallies {
			r.second.feedRaw(e.Key, e.Value)
		}
	}
	r.forwarded[p] = len(f.emitted)
	r.second.drain()
	for key := range f.side {
		r.ended[stored.EndingID(key)] = true
	}
	for ; r.modelled[p] < f.committed; r.modelled[p]++ {
		st := r.steps[p][r.modelled[p]]
		if st.misread != nil {
			r.reference.Retract(st.misread)
		}
		r.reference.Add(p, st.entry())
	}
}

// checkCounts compares what a reader sees after a commit of f with the model.
func (r *rehearsal) checkCounts(f *firstStage) {
	r.forward(f)
	snapshot, err := r.view.Apply(r.second.log[r.viewed:])
	require.NoError(r.t, err)
	r.viewed = len(r.second.log)
	got := counts{}
	got.add(model.AllScope, snapshot.All.Counts)
	for scope, group := range snapshot.Groups {
		got.add(scope, group.Counts)
	}
	want := countDeliveries(r.scenario.settings, r.reference.Deliveries(), r.reference.Rules.ClosedSince(r.reference.EventTime()))
	if !maps.EqualFunc(want, got, maps.Equal) {
		require.Fail(r.t, "counts differ from the unbounded model", "at %v (-want +got):\n%s", r.modelled, cmp.Diff(want, got))
	}
	if r.afterCommit != nil {
		r.afterCommit(f)
	}
}

// observe commits a step alone, checks what it has written, and counts the paths that it has taken.
func (r *rehearsal) observe(st step) {
	e, l := st.event, r.scenario.settings.Lifecycle
	id, f := e.DeliveryID, r.stageOf(e.DeliveryID)
	known, hadRow, hadEnding := slices.Clone(r.reference.Events(id)), f.table[id] != nil, f.side[stored.EndingKey(id)] != nil
	was, _ := r.reference.Delivery(id)
	emitted := len(f.emitted)
	// A duplicate restores the values that a late closing has cost an earlier delivery.
	isRightDuplicate := hadEnding && slices.Contains(known, *e) &&
		slices.Equal(r.expectedReport(id), processorstest.Lines(f.decodedSummaries()[id], r.scenario.settings.Lateness))

	r.publish(st)
	f.drain()
	r.checkCounts(f)

	is, _ := r.reference.Delivery(id)
	hasRow, ended := f.table[id] != nil, hadEnding && !hadRow
	same := is.Status == was.Status && is.ClosedAt <= was.ClosedAt && was.ClosedAt <= is.ClosedAt+int64(r.reference.Rules.Lateness)
	fresh := len(r.reference.Events(id)) > len(known)
	if ended && isRightDuplicate {
		require.False(r.t, hasRow, "a duplicate gives %s a row", id)
		for _, record := range f.emitted[emitted:] {
			require.False(r.t, record.Topic == f.cfg.Topics.Summaries && record.Key == id, "a duplicate emits %s", record.Value)
		}
	}

	startsBefore, starts := r.reference.Rules.Starts(known), r.reference.Rules.Starts(r.reference.Events(id))
	reused := len(starts) > len(startsBefore) && starts[len(starts)-1].Hash == e.Hash
	earlier := fresh && len(starts) > 0 && e.OccurredAt < starts[len(starts)-1].OccurredAt
	repeats := 0
	for _, o := range known {
		r.reached.count("equal times", fresh && o.OccurredAt == e.OccurredAt)
		r.reached.count("time against the sequence", fresh && (processorstest.ClockIsWrong(&o, e) || processorstest.ClockIsWrong(e, &o)))
		if o.Status == e.Status {
			repeats++
		}
	}
	for path, reached := range map[string]bool{
		"delay of two weeks":               fresh && st.arrives-hourOf(e.OccurredAt) >= 2*week,
		"duplicate":                        !fresh && !st.reread,
		"reread":                           st.reread && ended,
		"twelve repeats of a status":       fresh && repeats >= 11,
		"older event of an ended delivery": fresh && ended && same && e.OccurredAt < was.ClosedAt,
		"ending gets a row again":          ended && hasRow,
		"ended delivery is live again":     ended && !is.Closed && !reused,
		"ID reused before the eviction":    reused && hadRow,
		"abandoned delivery comes back":    was.Status == l.Abandoned() && is.Status != was.Status,

		"older event changes the dimensions of an ending":         ended && same && is.Dimensions[model.Region] != was.Dimensions[model.Region],
		"terminal status repeated after the eviction":             fresh && ended && same && e.Status == is.Status && e.OccurredAt > was.OccurredAt,
		"scan after an evicted final status":                      fresh && ended && same && !l.Terminal(e.Status) && e.OccurredAt > was.OccurredAt,
		"ID reused after an evicted final status":                 reused && ended && l.Final(was.Status),
		"event of an earlier delivery while the ID has a row":     earlier && hadRow,
		"event of an earlier delivery while the ID has an ending": earlier && ended,
		"delayed event joins two deliveries":                      len(starts) < len(startsBefore),
	} {
		r.reached.count(path, reached)
	}
}

// checkLastSummaries compares the outcome of each ID's last summary with the model.
func (r *rehearsal) checkLastSummaries() {
	for _, f := range r.stages {
		summaries := f.summaries()
		for _, st := range r.steps[f.partition] {
			id := st.event.DeliveryID
			var got referencemodel.Summary
			if all := summaries[id]; len(all) > 0 {
				var last struct {
					Outcome  string    `json:"outcome"`
					ClosedAt time.Time `json:"closed_at"`
				}
				require.NoError(r.t, json.Unmarshal([]byte(all[len(all)-1]), &last))
				got = referencemodel.Summary{Outcome: last.Outcome, ClosedAt: last.ClosedAt.UnixNano()}
			}
			want, _ := r.reference.LastSummary(id)
			require.True(r.t, r.reference.AllowsLastSummary(id, got), "last summary of %s: got %v of %v, want %v", id, got, summaries[id], want)
		}
	}
}

// checkExpiry lets every ending of f expire, and requires that they are deleted.
func (r *rehearsal) checkExpiry(f *firstStage) {
	if len(r.steps[f.partition]) == 0 {
		return
	}
	id := "later"
	for r.stageOf(id) != f {
		id += "!"
	}
	g, now := newGenerator(0), r.scenario.steps[len(r.scenario.steps)-1].arrives
	for _, weeks := range []int{6, 12, 18} { // the first evicts all rows, and the others move the reach beyond them
		e := g.numbered(r.scenario.settings, []*model.Event{g.event(id, "FAILED", now+weeks*week)})[0]
		f.produce(step{event: e, arrives: now + weeks*week}.record(r.scenario.settings.Lifecycle))
		f.drain()
		if weeks == 6 {
			r.reached["expired ending deleted"] += len(f.side)
		}
	}
	for key := range f.side {
		if key != model.CheckpointRowKey {
			require.Equal(r.t, id, stored.EndingID(key), "an expired ending is not deleted")
		}
	}
}
