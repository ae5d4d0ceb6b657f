package processors_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/inspect/audit"
)

// deleted is the delete of a change stream under deleted: remove, or with the status of the profile.
func deleted(status, row string, at float64, fields ...string) fakeRecord {
	kind := model.CorrectionDelete
	if status == "" {
		kind, status = model.CorrectionRemove, "CREATED"
	}
	r := wire("a", status, at, fields...)
	r.value = append([]byte(`{"deliverystat_correction":{"kind":"`+kind+`","by":"Debezium","reason":"the row was deleted","as_of":"2026-11-30T01:00:00Z","deleted_row":"`+row+`"},`), r.value[1:]...)
	return r
}

func (r fakeRecord) sequenced(n int) fakeRecord {
	r.value = fmt.Appendf(slices.Clone(r.value[:len(r.value)-1]), `,"sequence":%d}`, n)
	return r
}

// guessed is a closing by reconcile at the time of the last known event, by an export of a later second.
func guessed(status string, at, asOf float64, fields ...string) fakeRecord {
	r := wire("a", status, at, fields...)
	r.value = append([]byte(`{"deliverystat_correction":{"kind":"reconcile","by":"desk","reason":"test","as_of":"`+stamp(asOf)+
		`","closed_at":"`+stamp(at)+`","estimated":true},`), r.value[1:]...)
	return r
}

// stamped returns the record with another event time.
func (r fakeRecord) stamped(at float64) fakeRecord {
	r.value = regexp.MustCompile(`"occurred_at":"[^"]*"`).ReplaceAll(r.value, []byte(`"occurred_at":"`+stamp(at)+`"`))
	return r
}

func permutations(records []fakeRecord) (all [][]fakeRecord) {
	if len(records) == 1 {
		return [][]fakeRecord{records}
	}
	for i := range records {
		for _, rest := range permutations(slices.Delete(slices.Clone(records), i, i+1)) {
			all = append(all, append(rest, records[i]))
		}
	}
	return all
}

// The allowed lateness is 5 seconds.
func TestDeletesRemovalsAndGuessesInAnyOrderOfArrival(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const key, complete = model.DeletedKey, model.DeletedComplete
	created, delivered := wire("a", "CREATED", 1, "region", "seoul"), wire("a", "DELIVERED", 2)
	for name, tt := range map[string]struct {
		records []fakeRecord
		final   bool
		want    string // the status, the second of the closing, and the region; "" if it is in no count
	}{
		"a live row is removed":          {records: []fakeRecord{created, deleted("", key, 3)}},
		"a live row gets the status":     {records: []fakeRecord{created, deleted("CANCELLED", key, 3)}, want: "CANCELLED 3 seoul"},
		"a cleanup":                      {records: []fakeRecord{created, delivered, deleted("", key, 3)}, want: "DELIVERED 2 seoul"},
		"a cleanup is no cancellation":   {records: []fakeRecord{created, delivered, deleted("CANCELLED", key, 3)}, want: "DELIVERED 2 seoul"},
		"a cleanup that is sent again":   {records: []fakeRecord{created, delivered, deleted("", key, 3), deleted("", key, 4)}, want: "DELIVERED 2 seoul"},
		"a reopened row is removed":      {records: []fakeRecord{created, delivered, wire("a", "RETURNING", 3), deleted("", key, 4)}},
		"a key that was never counted":   {records: []fakeRecord{deleted("CANCELLED", key, 3), deleted("CANCELLED", key, 4)}},
		"a complete row counts alone":    {records: []fakeRecord{deleted("CANCELLED", complete, 3, "region", "seoul")}, want: "CANCELLED 3 seoul"},
		"a removed test order":           {records: []fakeRecord{created, removal("CREATED", 2), deleted("CANCELLED", key, 3)}},
		"moved and closed":               {records: []fakeRecord{created, deleted("CANCELLED", complete, 3), delivered}, want: "DELIVERED 2 seoul"},
		"moved":                          {records: []fakeRecord{created, deleted("", key, 3).sequenced(1), wire("a", "CREATED", 3).sequenced(2)}, want: "CREATED seoul"},
		"reopened and deleted at a time": {records: []fakeRecord{delivered, wire("a", "CREATED", 3).sequenced(1), deleted("", key, 3).sequenced(2)}},
		"deleted, inserted and deleted": {records: []fakeRecord{
			created, deleted("", key, 3).sequenced(1), wire("a", "CREATED", 3).sequenced(2), deleted("", key, 3).sequenced(3),
		}},
		"two removals at one time": {records: []fakeRecord{
			removal("CREATED", 3).sequenced(1), removal("CREATED", 3).sequenced(2), removal("CREATED", 3).sequenced(3), removal("CREATED", 3).sequenced(4),
		}},

		"a final status for a moved row":         {final: true, records: []fakeRecord{created, deleted("DELIVERED", key, 3).sequenced(1), wire("a", "ASSIGNED", 3).sequenced(2)}, want: "ASSIGNED seoul"},
		"or for a key that comes into use":       {final: true, records: []fakeRecord{deleted("DELIVERED", key, 0.5), created}, want: "CREATED seoul"},
		"a removal holds against a final status": {final: true, records: []fakeRecord{created, delivered, removal("CREATED", 3)}},
		"but not against a later event":          {final: true, records: []fakeRecord{created, delivered, removal("CREATED", 3), wire("a", "ASSIGNED", 4)}, want: "DELIVERED 2 seoul"},

		"a guess at the last change of the row":        {records: []fakeRecord{created, guessed("DELIVERED", 1, 30).stamped(29), wire("a", "DELIVERED", 28)}, want: "DELIVERED 28 seoul"},
		"which is the closing":                         {records: []fakeRecord{created, guessed("DELIVERED", 1, 30).stamped(28), wire("a", "DELIVERED", 28)}, want: "DELIVERED 28 seoul"},
		"or follows a scan":                            {final: true, records: []fakeRecord{created, guessed("DELIVERED", 1, 30).stamped(29), wire("a", "DELIVERED", 27), wire("a", "ASSIGNED", 28)}, want: "DELIVERED 27 seoul"},
		"a guess corrects an earlier outcome":          {records: []fakeRecord{created, wire("a", "CANCELLED", 2), guessed("DELIVERED", 2, 30).stamped(4)}, want: "DELIVERED 2 seoul"},
		"a rating just after the export of an old row": {records: []fakeRecord{guessed("DELIVERED", -5000, 20).stamped(-4000), wire("a", "DELIVERED", 28)}, want: "DELIVERED -5000 "},
		"a delete beats a guess":                       {records: []fakeRecord{created, guessed("CANCELLED", 1, 30), deleted("CANCELLED", key, 28)}, want: "CANCELLED 28 seoul"},
		"and removes":                                  {records: []fakeRecord{created, guessed("CANCELLED", 1, 30), deleted("", key, 28)}},
		"but not after the export":                     {records: []fakeRecord{created, guessed("DELIVERED", 1, 20), deleted("", key, 28)}, want: "DELIVERED 1 seoul"},
		"a closing at the time of the guess":           {records: []fakeRecord{created, guessed("CANCELLED", 2, 30), delivered}, want: "DELIVERED 2 seoul"},
		"the real closing beats a guess":               {records: []fakeRecord{created, guessed("DELIVERED", 1, 30), wire("a", "DELIVERED", 28)}, want: "DELIVERED 28 seoul"},
		"with the events before it":                    {records: []fakeRecord{created, guessed("DELIVERED", 1, 30), wire("a", "DELIVERING", 27), wire("a", "DELIVERED", 28)}, want: "DELIVERED 28 seoul"},
		"with another outcome":                         {final: true, records: []fakeRecord{created, guessed("DELIVERED", 1, 30), wire("a", "CANCELLED", 28)}, want: "CANCELLED 28 seoul"},
		"and beats two guesses":                        {records: []fakeRecord{guessed("DELIVERED", 1, 30), guessed("DELIVERED", 1.5, 31, "region", "busan"), wire("a", "DELIVERED", 4)}, want: "DELIVERED 4 busan"},
		"an earlier real closing":                      {records: []fakeRecord{created, delivered, guessed("DELIVERED", 4, 30)}, want: "DELIVERED 2 seoul"},
		"a rating long after the export":               {records: []fakeRecord{created, guessed("DELIVERED", 1, -4000), wire("a", "DELIVERED", 4)}, want: "DELIVERED 1 seoul"},
		"a later closing follows a guess":              {records: []fakeRecord{created, wire("a", "FAILED", 2), guessed("DELIVERED", 6, 8), wire("a", "RETURNED", 9)}, want: "RETURNED 9 seoul"},
		"as it follows the lost event":                 {records: []fakeRecord{created, wire("a", "FAILED", 2), wire("a", "DELIVERED", 6), wire("a", "RETURNED", 9)}, want: "RETURNED 9 seoul"},
		"a reuse of the ID is another delivery":        {records: []fakeRecord{created, guessed("DELIVERED", 1, 30), wire("a", "CREATED", 27), wire("a", "DELIVERED", 28)}, want: "DELIVERED 28 "},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := rememberingSettings()
			if tt.final {
				p, err := input.ParseProfile([]byte("name: p\nfinal: [DELIVERED]"))
				require.NoError(t, err)
				s.Lifecycle = p.Lifecycle()
			}
			for _, records := range permutations(tt.records) {
				var order string
				for i := range records {
					records[i] = records[i].arriving(30) // which evicts nothing
					order += string(records[i].value) + "\n"
				}
				f := run(t, s, slices.Concat(records, records)...)
				for range 2 {
					got := f.statuses()["a"]
					if d := f.deliveries()["a"]; got != "" && d.Closed {
						got += fmt.Sprint(" ", time.Unix(0, d.ClosedAt).Sub(epochStart).Seconds(), " ", d.Dimensions[model.Region])
					} else if got != "" {
						got += " " + d.Dimensions[model.Region]
					}
					require.Equal(t, tt.want, got, order)
					f.runAudit()
					f.crash()
					f.drain()
				}
			}
		})
	}
}

func TestDeletesAndGuessesAfterAnEviction(t *testing.T) {
	t.Parallel()
	later := wire("Z", "CREATED", 50)
	for name, tt := range map[string]struct {
		records  []fakeRecord
		status   string // of a; "" if it has no row
		outcomes []string
	}{
		"a cleanup sends no summary":  {[]fakeRecord{wire("a", "DELIVERED", 1), deleted("", model.DeletedKey, 2)}, "DELIVERED", []string{"DELIVERED"}},
		"nor after the eviction":      {[]fakeRecord{wire("a", "DELIVERED", 1), later, deleted("CANCELLED", model.DeletedKey, 50)}, "", []string{"DELIVERED"}},
		"the ending remembers it":     {[]fakeRecord{wire("a", "DELIVERED", 1), later, deleted("", model.DeletedKey, 50), wire("a", "CREATED", 40).arriving(50)}, "", []string{"DELIVERED"}},
		"a later reuse is not hidden": {[]fakeRecord{wire("a", "DELIVERED", 1), later, deleted("", model.DeletedKey, 50), wire("a", "CREATED", 51)}, "CREATED", []string{"DELIVERED"}},
		"a delete of 0.4.0 that is read again": {
			[]fakeRecord{wire("a", "DELIVERED", 1), removal("CREATED", 2), deleted("", model.DeletedKey, 2)}, "DELIVERED", []string{"DELIVERED", "REOPENED", "DELIVERED"},
		},
		"and one with a status": {
			[]fakeRecord{wire("a", "DELIVERED", 1), wire("a", "CANCELLED", 2), deleted("CANCELLED", model.DeletedKey, 2)}, "DELIVERED", []string{"DELIVERED", "CANCELLED", "DELIVERED"},
		},
		"a refuted guess is retracted": {[]fakeRecord{guessed("DELIVERED", 10, 30), wire("a", "DELIVERING", 20)}, "DELIVERING", []string{"DELIVERED", "REOPENED"}},
		"the real closing counts":      {[]fakeRecord{wire("a", "CREATED", 1), guessed("DELIVERED", 1, 50), later, wire("a", "DELIVERED", 48).arriving(50)}, "DELIVERED", []string{"DELIVERED", "DELIVERED"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := run(t, rememberingSettings(), tt.records...)
			require.Equal(t, tt.status, f.statuses()["a"])
			require.Equal(t, tt.outcomes, f.outcomesOfA())
		})
	}
}

// The terminal skew orders a delete or an estimated closing after the first event of the next delivery of the ID.
// By event time, that correction belongs to the evicted delivery, and yields to its closing.
func TestACorrectionJustBeforeAReuseYieldsToTheEvictedClosing(t *testing.T) {
	t.Parallel()
	for name, correction := range map[string]fakeRecord{
		"a delete":             deleted("CANCELLED", model.DeletedComplete, 59),
		"an estimated closing": guessed("DELIVERED", 59, 59.5),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := rememberingSettings()
			s.TerminalSkew = 2 * time.Second
			evicted := []fakeRecord{wire("a", "DELIVERED", 1), wire("Z", "CREATED", 50)}
			for _, records := range permutations([]fakeRecord{wire("a", "CREATED", 60), correction.arriving(60)}) {
				f := run(t, s, slices.Concat(evicted, records)...)
				require.Equal(t, "CREATED", f.statuses()["a"])
				require.Equal(t, []string{"DELIVERED"}, f.outcomesOfA())
			}
		})
	}
}

func TestAGuessThatYieldsLeavesNoTrace(t *testing.T) {
	t.Parallel()
	events := []fakeRecord{wire("a", "CREATED", 1, "promised_by", stamp(3)), wire("a", "DELIVERING", 2), wire("a", "DELIVERED", 4)}
	without, with := run(t, rememberingSettings(), events...), run(t, rememberingSettings(), slices.Insert(slices.Clone(events), 1, guessed("DELIVERED", 1.5, 5))...)

	want, got := without.summaries()["a"], with.summaries()["a"]
	require.Contains(t, want[0], `"delay_seconds":1`)
	require.Equal(t, want[0], got[len(got)-1])
}

func TestEventsThatYieldMoveNeitherTheOpeningNorTheTimeInStatus(t *testing.T) {
	t.Parallel()
	created, assigned := wire("a", "CREATED", 1), wire("a", "ASSIGNED", 2)
	long := []fakeRecord{created, guessed("DELIVERED", 1, 90), assigned}
	for i := range 70 {
		long = append(long, wire("a", "ASSIGNED", 10+float64(i)/10))
	}
	for name, records := range map[string][]fakeRecord{
		"a moved row":               {created, assigned, deleted("", model.DeletedKey, 20).sequenced(1), wire("a", "ASSIGNED", 20).sequenced(2)},
		"a cleanup before a reuse":  {deleted("", model.DeletedKey, 0.5), created, assigned},
		"a guess in a long history": long,
	} {
		d := run(t, rememberingSettings(), records...).deliveries()["a"]
		require.Equal(t, model.StatusTimes{Status: status("CREATED"), First: sec(1), Last: sec(1)}, d.Timeline[0], name)
		require.Equal(t, sec(2), d.Since, name)
	}
}

func TestExplainSaysWhatYields(t *testing.T) {
	t.Parallel()
	const yields = "CANCELLED at 2026-11-30T10:00:04Z is the latest event, because a removal holds against older events, and deletes and guessed closings yield"
	s := rememberingSettings()
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	for why, records := range map[string][]fakeRecord{
		"the delete yields, because the delivery was not live before it, or its row has only moved": {wire("a", "DELIVERED", 2), deleted("", model.DeletedKey, 3)},
		"the correction yields to a real event, or belongs to an earlier delivery of the ID":        {wire("a", "DELIVERED", 4), guessed("DELIVERED", 2, 30)},
		"it follows DELIVERED at 2026-11-30T10:00:02Z by event time":                                {guessed("DELIVERED", 2, 30), wire("a", "DELIVERED", 4)},
		yields: {guessed("FAILED", 4, 30), wire("a", "CANCELLED", 4)},
	} {
		x := audit.NewExplanation(s, decoder, "a")
		for i, r := range records {
			x.Record(int64(i), &input.Record{Key: "a", Value: r.value, Timestamp: counting.RecordTime(r.timestamp)}, false)
		}
		last := slices.IndexFunc(x.Steps, func(step audit.Step) bool { return step.Offset == 1 })
		require.Equal(t, why, x.Steps[last].Why)
	}
}

// Deletes, removals at equal times and guessed closings count as in the unbounded model, in any order of arrival and through crashes.
func TestYieldingEventsCountAsInTheUnboundedModel(t *testing.T) {
	t.Parallel()
	reached := paths{}
	for seed := range testtier.Seeds(t, scenarios/2) {
		g := newGenerator(seed)
		sc := g.scenario()
		var added []step
		for range 6 {
			added = append(added, g.yielding(sc)...)
		}
		sc.steps = append(sc.steps, added...)
		requireScenario(t, seed, g.withActions(sc), reached, checkYielding)
	}
	t.Logf("paths: %v", reached)
	reached.requireEach(t, 20, "remove counts", "remove yields", "delete counts", "delete yields", "reconcile counts", "reconcile yields")
}

// Corrections of one ID affect each other, and a wrong count may last only until the next event.
func TestSeveralYieldingEventsOfOneIDCountAsInTheUnboundedModel(t *testing.T) {
	t.Parallel()
	reached := paths{}
	for seed := range testtier.Seeds(t, scenarios) {
		requireScenario(t, seed, newGenerator(seed).denseScenario(), reached, checkYielding)
	}
	t.Logf("paths: %v", reached)
	reached.requireEach(t, 10, "remove counts", "remove yields", "delete counts", "delete yields", "reconcile counts", "reconcile yields")
}

func checkYielding(t failer, sc scenario, reached paths) {
	r := newRehearsal(t, sc, paths{})
	r.play()
	for _, st := range sc.steps {
		if e := st.event; e.Correction != nil {
			counts := slices.ContainsFunc(r.reference.Events(e.DeliveryID), func(other model.Event) bool { return other.Hash == e.Hash })
			reached.count(e.Correction.Kind+" counts", counts)
			reached.count(e.Correction.Kind+" yields", !counts)
		}
	}
}

// denseScenario draws one ID with three to five corrections. A commit, and so a check, follows each event.
func (g generator) denseScenario() scenario {
	sc := g.deployment()
	sc.partitions = 1
	delayed := oneOf(g, 0, 30, 70)
	for _, e := range g.story(sc.settings, "d", week) {
		st := step{event: e, arrives: hourOf(e.OccurredAt)}
		if g.percent(delayed) {
			st.arrives += g.delay()
		}
		sc.steps = append(sc.steps, st)
	}
	var added []step
	for range 3 + g.IntN(3) {
		added = append(added, g.yielding(sc)...)
	}
	for i := range 4 { // other deliveries advance stream time, so that the row is evicted
		hour := week + g.IntN(3*week)
		tick := g.numbered(sc.settings, []*model.Event{g.event(fmt.Sprint("tick", i), "DELIVERED", hour)})[0]
		added = append(added, step{event: tick, arrives: hour})
	}
	sc.steps = append(sc.steps, added...)
	slices.SortStableFunc(sc.steps, func(a, b step) int { return cmp.Compare(a.arrives, b.arrives) })
	for i := range sc.steps {
		sc.steps[i].then = []action{commit}
	}
	return sc
}

// yielding draws a delete, two at one time, or a guessed closing, after some event.
func (g generator) yielding(sc scenario) (all []step) {
	st := g.correction(sc)
	e := st.event
	e.RawStatus, e.Status = "", status("CREATED")
	e.Correction = &model.Correction{Kind: model.CorrectionRemove, By: "Debezium", Reason: "the row was deleted", AsOf: epochStart, DeletedRow: model.DeletedKey}
	switch g.IntN(4) {
	case 0:
		e.Status, e.Correction.Kind = status("CANCELLED"), model.CorrectionDelete
		if hourOf(e.OccurredAt)%2 == 0 { // not drawn, because no connector sends one delete both with and without its row
			e.Correction.DeletedRow = model.DeletedComplete
		}
	case 1:
		e.Status, e.OccurredAt = status("DELIVERED"), e.OccurredAt+1
		e.Correction = &model.Correction{
			Kind: model.CorrectionReconcile, By: "desk", Reason: "test", AsOf: time.Unix(0, e.OccurredAt).Add(oneOf(g, 0, 40*time.Hour, week*time.Hour)).UTC(),
			ClosedAt: time.Unix(0, e.OccurredAt).Add(-oneOf(g, 0, 30*time.Hour)).UTC(), Estimated: true,
		}
	case 2:
		if again := *e; sc.settings.OrderBy != counting.BySequence { // where sequences must agree with the times
			again.Sequence, again.Sequenced = e.Sequence+1, true
			again.Hash = sc.settings.Lifecycle.HashEvent(&again)
			all = append(all, step{event: &again, arrives: st.arrives + g.IntN(3) - 1})
		}
	}
	e.Hash = sc.settings.Lifecycle.HashEvent(e)
	return append(all, st)
}

// By their sequences, the first delivery was delivered and then cancelled. So it has not given the second its outcome.
func TestAnEstimateDoesNotYieldToAnOutcomeThatAnEarlierDeliveryHasReplaced(t *testing.T) {
	s := daySettings()
	s.OrderBy = counting.BySequence

	f := run(t, s,
		wire("a", "CANCELLED", 0).sequenced(5), wire("a", "DELIVERED", 8*hour).sequenced(3),
		guessed("DELIVERED", 38*hour, 200*hour).sequenced(5), guessed("DELIVERED", 130*hour, 130*hour).sequenced(5),
	)

	require.Equal(t, sec(130*hour), f.deliveries()["a"].ClosedAt)
}
