package notify_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/health/healthtest"
	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/notify"
)

const (
	raisedInDoubt = "D-1 stuck raised time_in_status unsafe"
	raisedAsSafe  = "D-1 stuck raised time_in_status"
	doubtEnded    = "D-1 stuck cleared doubt_ended unsafe"
)

func acknowledged(health warnings.Facts, now time.Time, types ...string) warnings.Facts {
	health.Now = now
	chosen := warnings.IncidentsOf(&health, types...)
	health.Acknowledged = func(in *model.Incident) bool { return slices.Contains(chosen, *in) }
	return health
}

func compared(health warnings.Facts, exported time.Time, differing ...string) warnings.Facts {
	causes := map[string]int64{"missed_event": int64(len(differing))}
	result := comparison.Result{ComparedAt: exported, Live: 1000, Causes: causes}
	run := &comparison.Run{Result: result, Contradicted: differing}
	for _, id := range differing {
		run.ContradictedLive = append(run.ContradictedLive, comparison.LiveDelivery{ID: id, Status: "CREATED"})
	}
	health.Comparison = comparison.Next(health.Comparison, run)
	return health
}

func withIncident(in model.Incident) warnings.Facts {
	return warnings.Facts{Counts: &model.Counts{Incidents: []model.Incident{in}}}
}

// inDoubt returns a world at 15:00, in which D-1 has had no event since noon and was just raised.
func inDoubt(t *testing.T, health warnings.Facts) *world {
	t.Helper()
	w := newWorld(t)
	w.expect(0)
	w.event("D-1", "CREATED", 0)
	w.follow(health)
	w.expect(3*time.Hour, raisedInDoubt)
	return w
}

// expectRaisedAgain requires that D-1 is raised again exactly once, after the delay, or that it is not.
func (w *world) expectRaisedAgain(want bool) {
	w.expect(time.Second)
	w.expect(delay - time.Second)
	if want {
		w.expect(time.Second, doubtEnded, raisedAsSafe)
	}
	w.expect(2 * delay)
	w.restart()
	w.expect(2 * delay)
	w.expect(2 * delay)
}

// The events from 12:10 to 14:10 are missing.
func TestAfterALossOfTwoHoursOnlyEvidenceRaisesAgain(t *testing.T) {
	t.Parallel()
	outage := func(backlog bool) warnings.Facts {
		d := healthtest.New(t, "orders")
		d.Steady("orders", noon.Add(-threeDays), minute(10))
		d.Steady("orders", minute(130), minute(200))
		for n := 11; backlog && n < 130; n++ {
			d.Send("orders", minute(180), minute(180).Sub(minute(n)), 3)
		}
		return warnings.Facts{Counts: d.Commit(minute(200))}
	}
	gap, retired := outage(false), outage(false)
	retired.Counts.Sources = []string{"partner"}
	loss := withIncident(model.Incident{Cause: model.CauseRetention, Count: 2, At: minute(130).UnixNano()})
	now := minute(180)
	for name, c := range map[string]struct {
		before, after warnings.Facts
		again         bool
	}{
		"nothing":                       {gap, gap, false},
		"an acknowledged gap":           {gap, acknowledged(gap, now, "source_gap"), false},
		"an acknowledged loss":          {loss, acknowledged(loss, now, "events_lost"), false},
		"the source is retired":         {gap, retired, false},
		"retired and compared":          {gap, compared(retired, minute(205)), true},
		"the backlog":                   {gap, outage(true), true},
		"reread":                        {loss, warnings.Facts{Counts: &model.Counts{}}, true},
		"a comparison after a gap":      {gap, compared(gap, now), true},
		"a comparison after a loss":     {loss, compared(loss, now), true},
		"acknowledged, then compared":   {gap, compared(acknowledged(gap, now, "source_gap"), now), true},
		"a comparison that differs":     {gap, compared(gap, now, "D-1"), false},
		"only another delivery differs": {gap, compared(gap, now, "D-2"), true},
		"the same, during the loss":     {loss, compared(loss, minute(130), "D-2"), false},
		"a comparison during the loss":  {loss, compared(loss, minute(130)), false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := inDoubt(t, c.before)

			w.follow(c.after)

			w.expectRaisedAgain(c.again)
		})
	}
}

// junk returns the facts after so many unreadable records at 12:10.
func junk(t *testing.T, records int) warnings.Facts {
	t.Helper()
	d := healthtest.New(t, "orders")
	d.Steady("orders", noon.Add(-threeDays), minute(10))
	d.Reject("orders", minute(10), model.Unreadable, records)
	d.Commit(minute(100)) // the processors are behind
	d.Steady("orders", minute(11), minute(200))
	return warnings.Facts{Counts: d.Commit(minute(200))}
}

func TestJunkRecordsConcernOnlyDeliveriesWithoutALaterEvent(t *testing.T) {
	w := enabled(t)
	w.event("D-1", "CREATED", -10*time.Minute)
	w.event("D-2", "CREATED", -10*time.Minute-time.Second)
	w.follow(junk(t, 3))

	records := w.expect(time.Hour, raisedInDoubt, "D-2 stuck raised time_in_status")

	require.Equal(t, []model.Warning{{
		Type: "events_refused", Source: "orders", Reason: "unreadable",
		Finding: "notifications about deliveries without an event since 2026-12-17T12:10:00Z are not safe, because of the warning events_refused",
		Detail: "notifications about deliveries without an event since 2026-12-17T12:10:00Z are not safe, " +
			"because of the warning events_refused: repair the rejected records, or, if they do not matter, " +
			"run deliverystat warnings acknowledge events_refused orders",
	}}, records[0].Doubts)
	require.Empty(t, records[1].Doubts)
	require.Len(t, records[1].Warnings, 1)
}

func TestAnAcknowledgmentRaisesAgainOnlyAfterAFewRejectedRecords(t *testing.T) {
	for records, again := range map[int]bool{3: true, 10: true, 11: false} {
		t.Run(strconv.Itoa(records), func(t *testing.T) {
			health := junk(t, records)
			w := inDoubt(t, health)

			w.follow(acknowledged(health, w.now, "events_refused"))

			w.expectRaisedAgain(again)
		})
	}
}

func TestAnAcknowledgedCauseWithoutAnEndHoldsOnlyItsOwnNotifications(t *testing.T) {
	shift := withIncident(model.Incident{Cause: model.CauseZone, At: minute(-600).UnixNano()})
	accepted := acknowledged(shift, noon, "event_time_shifted")

	other := inDoubt(t, junk(t, 3))
	other.follow(accepted)
	other.expectRaisedAgain(true)

	own := inDoubt(t, shift)
	own.follow(compared(accepted, minute(29))) // before it was due
	own.expectRaisedAgain(false)
	own.follow(compared(accepted, own.now))
	own.expectRaisedAgain(true)
}

func TestAnAcknowledgedStopHoldsTheDeliveriesWithoutALaterEvent(t *testing.T) {
	w := inDoubt(t, junk(t, 3))
	d := healthtest.New(t, "orders")
	d.Steady("orders", noon.Add(-threeDays), minute(60))

	w.follow(acknowledged(warnings.Facts{Counts: d.Commit(w.now)}, w.now, "source_silent"))

	w.expectRaisedAgain(false)
}

func TestALaterEventOrACorrectionRaisesItsDeliveryAgain(t *testing.T) {
	w := inDoubt(t, junk(t, 50))
	w.event("D-1", "CREATED", 0)
	w.expectRaisedAgain(true)
	require.NotEqual(t, w.written[0].ID, w.written[2].ID)
	require.Equal(t, w.written[0].DueAt, w.written[2].DueAt)

	w = inDoubt(t, junk(t, 50))
	w.rows["D-1"].Correction = &model.Correction{Kind: model.CorrectionReconcile, AsOf: w.now}
	w.expectRaisedAgain(true)
}

func TestNothingIsRaisedAgainBeforeTheRowsHaveTheRepair(t *testing.T) {
	w := inDoubt(t, junk(t, 50))
	w.facts = nil
	w.staleness = time.Hour
	w.expect(time.Second)
	w.expect(30 * time.Minute)

	w.event("D-1", "DELIVERED", 3*time.Hour)
	w.staleness = 0
	w.expect(time.Second, "D-1 stuck cleared closed unsafe")
}

func TestADoubtThatReturnsRestartsTheWait(t *testing.T) {
	health := junk(t, 50)
	w := inDoubt(t, health)
	w.facts = nil
	w.expect(time.Second)
	w.follow(health)
	w.expect(2 * delay)

	w.facts = nil

	w.expectRaisedAgain(true)
}

func TestABackdatedOrForgottenDoubtIsNotRaisedAgain(t *testing.T) {
	w := enabled(t)
	w.event("D-1", "CREATED", 5*time.Hour)
	w.follow(junk(t, 3))
	w.expect(time.Second, "D-1 stuck raised time_in_status backdated")
	w.facts = nil
	w.expectRaisedAgain(false)

	w = inDoubt(t, junk(t, 3))
	w.now = noon.AddDate(0, 0, 14)
	w.facts = nil
	w.expectRaisedAgain(false)
	w.follow(compared(warnings.Facts{Counts: &model.Counts{}}, w.now))
	w.expectRaisedAgain(true)
}

func TestAnUnknownStatusConcernsOnlyItsOwnDeliveries(t *testing.T) {
	w := enabled(t)
	w.promise(w.event("D-1", "UNKNOWN", 0), time.Minute)
	w.promise(w.event("D-2", "CREATED", 0), time.Minute)
	counts := &model.Counts{All: model.ScopeCounts{Counts: []model.StatusCount{{Status: "UNKNOWN", Live: 5}}}}
	w.follow(warnings.Facts{Counts: counts})
	w.expect(5*time.Minute, "D-1 overdue raised promise_passed unsafe", "D-2 overdue raised promise_passed")

	w.facts = nil // as when their share has fallen
	w.expectRaisedAgain(false)
}

func TestAMissingFieldConcernsOnlyTheConditionsThatDependOnIt(t *testing.T) {
	for name, c := range map[string]struct {
		field, cause, region string
		hour                 int // of the incident, counted from noon
		ruleForSeoul, starts bool
		unsafe               []string
	}{
		"a region without a rule":   {field: "region", cause: "absent"},
		"a region with a rule":      {field: "region", cause: "absent", ruleForSeoul: true, unsafe: []string{"stuck"}},
		"a row that has its region": {field: "region", cause: "absent", ruleForSeoul: true, region: "busan"},
		"another dimension":         {field: "service", cause: "absent", ruleForSeoul: true},
		"no promise":                {field: "promised_by", cause: "absent"},
		"an unreadable promise":     {field: "promised_by", cause: "unreadable", unsafe: []string{"overdue"}},
		"no start":                  {field: "starts_at", cause: "absent", unsafe: []string{"stuck"}},
		"a row that has its start":  {field: "starts_at", cause: "absent", starts: true},
		"an unreadable start":       {field: "starts_at", cause: "unreadable", starts: true, unsafe: []string{"stuck"}},
		"before the last event":     {field: "starts_at", cause: "absent", hour: -1},
		"after the last event":      {field: "starts_at", cause: "absent", hour: 1},
		"a closing time":            {field: "closed_at", cause: "unreadable"},
	} {
		w := newWorld(t)
		if c.ruleForSeoul {
			w.rules.stuckInSeoul = 5 * time.Hour
		}
		w.expect(0)
		d := w.event("D-1", "CREATED", 0)
		d.Dimensions[model.Region] = c.region
		if c.starts {
			d.StartsAt = d.Since
		}
		w.promise(d, time.Hour)
		w.follow(withIncident(model.Incident{
			Cause: model.Cause(c.cause), Field: c.field,
			At: minute(60 * c.hour).UnixNano(), StreamTime: minute(60*c.hour + 60).UnixNano(),
		}))

		records, err := w.round(3 * time.Hour)

		require.NoError(t, err)
		require.Len(t, records, 2, name)
		for _, r := range records {
			require.Equal(t, !slices.Contains(c.unsafe, r.Kind), r.Safe, "%s: %s", name, r.Kind)
		}
	}
}

// The delivery may be in Seoul, where it may be silent for longer.
func TestAMissingDimensionConcernsASilenceRuleForThatDimension(t *testing.T) {
	for region, want := range map[string]string{"": "D-1 stuck raised silence unsafe", "busan": "D-1 stuck raised silence"} {
		w := newWorld(t)
		w.rules = rules{silence: 15 * time.Minute, silenceInSeoul: 5 * time.Hour}
		w.expect(0)
		w.event("D-1", "CREATED", 0).Dimensions[model.Region] = region
		w.follow(withIncident(model.Incident{Cause: "absent", Field: "region", At: minute(0).UnixNano(), StreamTime: minute(60).UnixNano()}))

		w.expect(3*time.Hour, want)
	}
}

func TestWhatANewSourceHasPutInDoubtIsRaisedAgainOnceItIsRead(t *testing.T) {
	w := enabled(t)
	w.event("D-1", "CREATED", 0)
	w.facts = func(f *notify.Facts) { f.UnreadSources = []string{"partner"} }
	w.expect(time.Minute)
	require.Equal(t, "new_source", w.expect(time.Hour, raisedInDoubt)[0].Doubts[0].Type)
	w.expectRaisedAgain(false)

	w.facts = nil

	w.expectRaisedAgain(true)
}

func TestADoubtDoesNotEndWhileItsSourceIsUnread(t *testing.T) {
	w := inDoubt(t, junk(t, 50))
	read := func(f *notify.Facts) { f.ReadSources = []string{"orders"} }
	w.facts = read
	w.expect(time.Second)
	w.facts = func(f *notify.Facts) { f.UnreadSources = []string{"orders"} }
	w.expect(2 * delay)

	w.facts = read

	w.expectRaisedAgain(true)
}
