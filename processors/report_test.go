package processors_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/counting/replacement"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/processors/processorstest"
)

// After every commit, the manual's rule makes of all summaries the closed deliveries of the unbounded model: their
// outcomes, openings, closings, arrivals, promises, dimensions, order IDs and attributes.
func TestTheReportEqualsTheClosedDeliveriesOfTheUnboundedModel(t *testing.T) {
	t.Parallel()
	reached := paths{}
	for seed := range testtier.Seeds(t, scenarios) {
		requireScenario(t, seed, newGenerator(seed).reportScenario(), reached, checkReport)
	}
	t.Logf("paths: %v", reached)
	reached.requireEach(t, 5,
		"reused ID", "summary of an earlier delivery", "REOPENED", "abandoned", "second attempt", "unlisted status in a second attempt",
		"overruled value", "replacement", "replacement of an evicted delivery", "delete", "correction", "evicted", string(crash),
		"arrival before the closing", "arrival without a successful outcome", "success without an arrival",
	)
}

// Until CREATED arrives, the two attempts are one delivery, whose row shows only the later service.
func TestALateStartBetweenTwoFailedAttemptsLeavesEachItsDimensions(t *testing.T) {
	failed := func(hour int, service string) model.Event {
		e := model.Event{DeliveryID: "d", Status: status("FAILED"), OccurredAt: processorstest.Start.Add(time.Duration(hour) * time.Hour).UnixNano()}
		e.Dimensions[model.Service] = service
		return e
	}
	created := failed(25, "")
	created.Status = status("CREATED")
	for _, events := range [][]model.Event{{failed(0, "bike"), failed(29, "van"), created}, {failed(29, "van"), failed(0, "bike"), created}} {
		r := playReport(t, scenarioOf(&processorstest.Exemption{Example: processorstest.Example{Events: events}}), paths{})

		standing := processorstest.Standing(r.stages[0].decodedSummaries()["d"], r.scenario.settings.Lateness)
		require.Len(t, standing, 2)
		require.Equal(t, []string{"bike", "van"}, []string{standing[0].Service, standing[1].Service})
	}
}

// The last event shows that the first delivery was still live, so the second becomes a part of it.
func TestASummaryWhoseStatedClosingPrecedesAllEventsIsCanceled(t *testing.T) {
	at := func(hour int) time.Time { return processorstest.Start.Add(time.Duration(hour) * time.Hour) }
	event := func(name string, hour int, c *model.Correction) model.Event {
		return model.Event{DeliveryID: "d", Status: status(name), OccurredAt: at(hour).UnixNano(), Correction: c}
	}
	shift := epochStart.Sub(processorstest.Start) // scenarioOf moves only the event times
	events := []model.Event{
		event("DELIVERED", 30, &model.Correction{
			Kind: model.CorrectionReconcile, By: "desk", Reason: "export", AsOf: at(200).Add(shift), ClosedAt: at(0).Add(shift), Estimated: true,
		}),
		event("CREATED", 100, nil),
		event("DELIVERED", 101, nil),
		event("DELIVERING", 60, nil),
	}

	r := playReport(t, scenarioOf(&processorstest.Exemption{Example: processorstest.Example{Events: events}}), paths{})

	require.Len(t, processorstest.Standing(r.stages[0].decodedSummaries()["d"], r.scenario.settings.Lateness), 1)
}

// The misread event has the outcome, which began at the stated closing. So only the right reading opens the delivery.
func TestAReplacementMovesTheOpeningOfAnEarlierDeliveryWithAStatedClosing(t *testing.T) {
	at := func(hour int) time.Time { return processorstest.Start.Add(time.Duration(hour) * time.Hour) }
	event := func(name string, hour int) model.Event {
		return model.Event{DeliveryID: "d", Status: status(name), OccurredAt: at(hour).UnixNano()}
	}
	closing, closedAt := event("DELIVERED", 10), epochStart.Add(10*time.Hour) // scenarioOf moves only the event times
	closing.Correction = &model.Correction{Kind: model.CorrectionReconcile, By: "desk", Reason: "export", AsOf: closedAt, ClosedAt: closedAt}
	events := []model.Event{event("DELIVERED", 0), event("DELIVERING", 5), closing, event("CREATED", 40), event("CREATED", 0)}
	sc := scenarioOf(&processorstest.Exemption{Example: processorstest.Example{Events: events}})
	sc.steps[4].misread = sc.steps[0].event

	r := playReport(t, sc, paths{})

	standing := processorstest.Standing(r.stages[0].decodedSummaries()["d"], sc.settings.Lateness)
	require.Len(t, standing, 1)
	require.Equal(t, 0, hourOf(standing[0].OpenedAt.UnixNano()))
}

// The delete precedes all events of the right reading, and yields to them.
func TestAReplacementThatMovesADeliveryPastADeleteCancelsItsSummary(t *testing.T) {
	delivered := func(hour int) model.Event {
		return model.Event{DeliveryID: "d", Status: status("DELIVERED"), OccurredAt: processorstest.Start.Add(time.Duration(hour) * time.Hour).UnixNano()}
	}
	deleted := delivered(33)
	deleted.Status, deleted.Correction = status("CANCELLED"), &model.Correction{
		Kind: model.CorrectionDelete, By: "Debezium", Reason: "the row was deleted", AsOf: epochStart, DeletedRow: model.DeletedKey,
	}
	sc := scenarioOf(&processorstest.Exemption{Example: processorstest.Example{Events: []model.Event{deleted, delivered(0), delivered(40)}}})
	sc.steps[2].misread = sc.steps[1].event

	r := playReport(t, sc, paths{})

	require.Len(t, processorstest.Standing(r.stages[0].decodedSummaries()["d"], sc.settings.Lateness), 1)
}

// Each ending is reduced as soon as it is written, as release 0.12.0 does during a rolling upgrade. This property has no
// exemption.
func TestNoSummaryIsReplacedByOneThatHasLostValues(t *testing.T) {
	t.Parallel()
	reached := paths{}
	for seed := range testtier.Seeds(t, scenarios) {
		g := newGenerator(seed)
		sc := g.withCouriers(g.withPromises(g.withCorrections(g.scenario()), 0))
		sc.exemptions = nil
		requireScenario(t, seed, g.withActions(sc), reached, checkNoValueIsLost)
	}
	reached.requireEach(t, 20, "summary with values is replaced")
}

// reportScenario draws a scenario with all that can change a summary.
func (g generator) reportScenario() scenario {
	sc := g.scenario()
	if g.percent(50) { // one ID with many corrections, and a check after each event
		sc = g.denseScenario()
	} else {
		sc = g.withCorrections(sc)
	}
	if g.percent(30) { // the usual protections are too short for these times
		sc.settings.Lifecycle = processorstest.LifecycleOf("protect: {DELIVERED: 6h}")
		sc = g.withScansAfterClosings(sc)
	}
	sc = g.withPromises(g.withRescheduledAttempts(sc), 0)
	if g.percent(60) {
		sc = g.withCouriers(sc)
	}
	for range g.IntN(4) {
		sc = g.withMisreading(sc)
	}
	sc.aspects |= processorstest.Report
	sc = g.withActions(sc)
	sc.settings.Lifecycle = g.withArrivalMarks(sc.settings.Lifecycle)
	return sc
}

func (g generator) withCorrections(sc scenario) scenario {
	var added []step
	for range g.IntN(4) {
		added = append(append(added, g.correction(sc)), g.yielding(sc)...)
	}
	sc.steps = append(sc.steps, added...)
	return sc
}

// withScansAfterClosings lets a depot in another region scan some parcels within hours after their delivery.
func (g generator) withScansAfterClosings(sc scenario) scenario {
	for _, st := range sc.steps {
		closing := st.event
		if closing.Status != status("DELIVERED") || closing.Correction != nil || closing.Sequenced || !g.percent(15) {
			continue
		}
		scan := g.event(closing.DeliveryID, "DELIVERING", hourOf(closing.OccurredAt)+1+g.IntN(5))
		scan.Dimensions[model.Region] = "depot"
		scan.Hash = sc.settings.Lifecycle.HashEvent(scan)
		sc.steps = append(sc.steps, step{event: scan, arrives: max(st.arrives, hourOf(scan.OccurredAt))})
	}
	return sc
}

// withRescheduledAttempts lets an unlisted status and a second attempt follow some failed attempts on the next day.
func (g generator) withRescheduledAttempts(sc scenario) scenario {
	for _, st := range sc.steps {
		failed := st.event
		if failed.Status != status("FAILED") || failed.Correction != nil || failed.Sequenced || !g.percent(10) {
			continue
		}
		for i, name := range []string{"UNKNOWN", "DELIVERING"} {
			e := g.event(failed.DeliveryID, name, hourOf(failed.OccurredAt)+26+i)
			e.Hash = sc.settings.Lifecycle.HashEvent(e)
			sc.steps = append(sc.steps, step{event: e, arrives: hourOf(e.OccurredAt) + g.IntN(3)})
		}
	}
	return sc
}

// withCouriers gives some events an attribute.
func (g generator) withCouriers(sc scenario) scenario {
	for _, st := range sc.steps {
		if st.event.Correction == nil && g.percent(30) {
			st.event.Attributes = attr.Of(attr.Value{Name: "courier", Text: oneOf(g, "Kim", "Lee")})
		}
	}
	return sc
}

// withMisreading lets a wrong profile read an event with another status, time or region, until reread replaces it.
func (g generator) withMisreading(sc scenario) scenario {
	first := oneOf(g, sc.steps...)
	right := first.event
	isRight := func(st step) bool { return st.event == right }
	if right.Correction != nil || slices.ContainsFunc(sc.steps, func(st step) bool { return st.misread == right || isRight(st) && st.misread != nil }) {
		return sc
	}
	wrong := new(*right)
	switch g.IntN(3) {
	case 0:
		wrong.RawStatus, wrong.Status = "", status(oneOf(g, "CREATED", "DELIVERING", "DELIVERED", "FAILED"))
	case 1:
		wrong.OccurredAt -= oneOf[int64](g, 1, 9, 40) * int64(time.Hour)
	default:
		wrong.Dimensions[model.Region] = "nowhere"
	}
	wrong.Hash = sc.settings.Lifecycle.HashEvent(wrong)
	if slices.ContainsFunc(sc.steps, func(st step) bool { return st.event.Hash == wrong.Hash }) {
		return sc
	}
	sc.steps = append(slices.DeleteFunc(sc.steps, isRight),
		step{event: wrong, arrives: first.arrives},
		step{event: right, misread: wrong, arrives: first.arrives + g.delay(), then: []action{commit}},
	)
	return sc
}

// replacementAfter returns what reread publishes for the last of the steps: it retracts the wrong reading and those of
// earlier runs, and adds all events of the delivery.
func replacementAfter(l *model.Lifecycle, steps []step) []byte {
	last := steps[len(steps)-1]
	r := &replacement.Record{Replacement: counting.Replacement{DeliveryID: last.event.DeliveryID}}
	for _, st := range steps {
		if st.misread != nil && st.event.DeliveryID == r.DeliveryID {
			r.Retract = append(r.Retract, st.misread.OccurredAt)
			r.Add = slices.DeleteFunc(r.Add, func(e model.Event) bool { return e == *st.misread })
		}
		if st.event.DeliveryID == r.DeliveryID && !slices.Contains(r.Add, *st.event) {
			r.Add = append(r.Add, *st.event)
		}
	}
	slices.SortStableFunc(r.Add, func(a, b model.Event) int { return cmp.Compare(a.OccurredAt, b.OccurredAt) })
	slices.Sort(r.Retract)
	r.Retract, r.Origins = slices.Compact(r.Retract), make([]string, len(r.Add))
	return replacement.NewCodec(l).Encode(r)[0]
}

// decodedSummaries returns the summaries that were committed, by delivery ID.
func (f *firstStage) decodedSummaries() map[string][]codecs.Summary {
	all := map[string][]codecs.Summary{}
	for _, record := range f.to(f.cfg.Topics.Summaries) {
		var s codecs.Summary
		require.NoError(f.t, codecs.ReadSummary(record.Value, &s))
		all[record.Key] = append(all[record.Key], s)
	}
	return all
}

func checkReport(t failer, sc scenario, reached paths) { playReport(t, sc, reached) }

// playReport plays a scenario, and compares the report with the model after each commit that leaves no summary for later.
func playReport(t failer, sc scenario, reached paths) *rehearsal {
	r := newRehearsal(t, sc, reached)
	checked := map[string]int{} // the number of committed steps of each ID, because the model is slow
	r.afterCommit = func(f *firstStage) {
		steps := map[string]int{}
		for _, st := range r.steps[f.partition][:r.modelled[f.partition]] {
			steps[st.event.DeliveryID]++
			reached.count("replacement of an evicted delivery", st.misread != nil && r.ended[st.event.DeliveryID] && steps[st.event.DeliveryID] > checked[st.event.DeliveryID])
		}
		summaries := f.decodedSummaries()
		for id, n := range steps {
			// The summary of an abandonment may follow in a later epoch.
			if d, _ := r.reference.Delivery(id); n > checked[id] && d.Status != sc.settings.Lifecycle.Abandoned() {
				r.requireReport(id, summaries[id])
			}
			checked[id] = n
		}
	}
	r.play()
	for _, f := range r.stages {
		require.Empty(t, f.reasons(), "rejected events")
		summaries, seen := f.decodedSummaries(), map[string]bool{}
		for _, st := range r.steps[f.partition] {
			if id := st.event.DeliveryID; !seen[id] {
				seen[id] = true
				r.requireReport(id, summaries[id])
				r.countReportPaths(id, summaries[id])
			}
			reached.count("replacement", st.misread != nil)
		}
	}
	return r
}

// expectedReport returns the closed deliveries of an ID in the model.
func (r *rehearsal) expectedReport(id string) (lines []processorstest.Line) {
	for _, d := range r.reference.Report(id) {
		lines = append(lines, processorstest.LineOf(&r.reference.Rules, d))
	}
	return lines
}

func (r *rehearsal) requireReport(id string, summaries []codecs.Summary) {
	want, got := r.expectedReport(id), processorstest.Lines(summaries, r.scenario.settings.Lateness)
	if slices.Equal(want, got) {
		return
	}
	var published string
	for _, s := range summaries {
		published += fmt.Sprintf("\n  %s opened at hour %d", s.Outcome, hourOf(s.OpenedAt.UnixNano()))
	}
	require.Fail(r.t, "the report differs from the unbounded model", "%s:\nwant %q\n got %q\nfrom%s", id, want, got, published)
}

func (r *rehearsal) countReportPaths(id string, summaries []codecs.Summary) {
	l, closed := r.scenario.settings.Lifecycle, r.reference.Report(id)
	r.reached.count("reused ID", len(closed) > 1)
	r.reached.count("evicted", r.ended[id])
	for i, s := range summaries {
		r.reached.count("REOPENED", s.Outcome == model.ReopenedName)
		r.reached.count("abandoned", s.Outcome == model.AbandonedName)
		r.reached.count("summary of an earlier delivery", i > 0 && s.Outcome != model.ReopenedName && s.ClosedAt.Before(summaries[i-1].ClosedAt.Add(-48*time.Hour)))
	}
	for _, d := range closed {
		r.reached.count("arrival before the closing", d.Arrival.At != 0 && d.Arrival.At < d.ClosedAt)
		r.reached.count("arrival without a successful outcome", d.Arrival.At != 0 && !l.Successful(d.Status))
		r.reached.count("success without an arrival", d.Arrival.At == 0 && l.Successful(d.Status))
	}
	events := r.reference.Events(id)
	for _, e := range events {
		r.reached.count("delete", e.Correction.FromStream())
		r.reached.count("correction", e.Correction.Recorded())
		for _, d := range closed {
			within := d.OpenedAt <= e.OccurredAt && e.OccurredAt <= d.LastAt
			failed := slices.IndexFunc(d.Timeline, func(t model.StatusTimes) bool { return l.FailedAttempt(t.Status) })
			again := within && failed >= 0 && e.OccurredAt > d.Timeline[failed].First+int64(r.scenario.settings.Lateness)
			r.reached.count("second attempt", again && !l.Terminal(e.Status))
			r.reached.count("unlisted status in a second attempt", again && e.Status == model.Unknown)
			region := e.Dimensions[model.Region]
			r.reached.count("overruled value", within && l.Protection(d.Status) > 0 && !l.Terminal(e.Status) && e.OccurredAt > d.ClosedAt &&
				region != "" && region != d.Dimensions[model.Region])
		}
	}
}

// checkNoValueIsLost requires that a summary keeps the order ID and the attributes of the one that it replaces, if it has the
// same outcome and about the same closing. A delivery that has given events to another one may lack their values.
func checkNoValueIsLost(t failer, sc scenario, reached paths) {
	r, lateness := newRehearsal(t, sc, paths{}), sc.settings.Lateness
	reference := referencemodel.NewUnbounded(r.reference.Rules)
	closedBefore := map[string][][]referencemodel.Reported{} // the model's deliveries before each summary of an ID
	for _, st := range sc.steps {
		f := r.publish(st)
		f.drain()
		f.reduceEndings()
		for id, all := range f.summaries() {
			for len(closedBefore[id]) < len(all) {
				closedBefore[id] = append(closedBefore[id], reference.Report(id))
			}
		}
		reference.Add(f.partition, st.entry())
	}
	// A reduced ending takes small moves of the closing without a summary. The limit applies to the move of each event.
	hasMovedAway := func(before []referencemodel.Reported, was, is *codecs.Summary) bool {
		closesNear := func(s *codecs.Summary) bool {
			return slices.ContainsFunc(before, func(d referencemodel.Reported) bool {
				return sc.settings.Lifecycle.Name(d.Status) == s.Outcome && s.ClosedAt.Sub(time.Unix(0, d.ClosedAt)).Abs() <= lateness
			})
		}
		return closesNear(was) && !closesNear(is)
	}
	lastEvent := func(s *codecs.Summary) time.Time {
		return slices.MaxFunc(s.Timeline, func(a, b codecs.Stay) int { return a.Last.Compare(b.Last) }).Last
	}
	for _, f := range r.stages {
		for id, all := range f.decodedSummaries() {
			for i, is := range all {
				for _, was := range processorstest.Standing(all[:i], lateness) {
					same := is.Outcome == was.Outcome && is.ClosedAt.Sub(was.ClosedAt).Abs() <= lateness
					if !same || is.OpenedAt.After(was.OpenedAt) || lastEvent(&is).Before(lastEvent(&was)) || hasMovedAway(closedBefore[id][i], &was, &is) {
						continue
					}
					reached.count("summary with values is replaced", was.OrderID != "" && len(was.Attributes) > 0)
					require.False(t, was.OrderID != "" && is.OrderID == "", "summary %d of %s has lost the order ID", i, id)
					require.GreaterOrEqual(t, len(is.Attributes), len(was.Attributes), "attributes in summary %d of %s", i, id)
				}
			}
		}
	}
}
