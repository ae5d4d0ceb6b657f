package processors_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// corrected returns the record with a mark. closedAt is a second, or negative if the mark has none.
func (r fakeRecord) corrected(kind string, closedAt float64) fakeRecord {
	mark := `{"deliverystat_correction":{"kind":"` + kind + `","by":"desk","reason":"test","as_of":"2026-11-30T01:00:00Z"`
	if closedAt >= 0 {
		mark += `,"closed_at":"` + epochStart.Add(time.Duration(closedAt*float64(time.Second))).Format(time.RFC3339Nano) + `"`
	}
	r.value = append([]byte(mark+"},"), r.value[1:]...)
	return r
}

func removal(status string, at float64) fakeRecord {
	return wire("a", status, at).corrected(model.CorrectionRemove, -1)
}

// The allowed lateness is 5 seconds, and endings are remembered for 100.
func TestRemoval(t *testing.T) {
	later := func(at float64) fakeRecord { return wire("Z", "CREATED", at) }
	for name, tt := range map[string]struct {
		records  []fakeRecord
		status   string // of a; "" if it is in no count
		outcomes []string
	}{
		"a live delivery leaves the counts without a summary": {
			records: []fakeRecord{wire("a", "CREATED", 1), removal("CREATED", 2)},
		},
		"the summary of a closed one is retracted": {
			records:  []fakeRecord{wire("a", "DELIVERED", 1), removal("DELIVERED", 2)},
			outcomes: []string{"DELIVERED", "REOPENED"},
		},
		"so is that of an evicted one": {
			records:  []fakeRecord{wire("a", "DELIVERED", 1), later(50), removal("DELIVERED", 50)},
			outcomes: []string{"DELIVERED", "REOPENED"},
		},
		"a second removal retracts nothing": {
			records:  []fakeRecord{wire("a", "DELIVERED", 1), removal("DELIVERED", 2), removal("DELIVERED", 3)},
			outcomes: []string{"DELIVERED", "REOPENED"},
		},
		"older events do not revive it while endings are remembered": {
			records: []fakeRecord{
				wire("a", "CREATED", 1), removal("CREATED", 3), later(90),
				wire("a", "CREATED", 1).arriving(90), wire("a", "DELIVERED", 2).arriving(90),
			},
		},
		"nor afterwards": {
			records: []fakeRecord{wire("a", "CREATED", 1), removal("CREATED", 3), later(200), wire("a", "CREATED", 1).arriving(200)},
		},
		"a newer event revives it": {
			records: []fakeRecord{wire("a", "CREATED", 1), removal("CREATED", 2), later(90), wire("a", "ASSIGNED", 90)},
			status:  "ASSIGNED",
		},
		"a newer closing has its summary again": {
			records:  []fakeRecord{wire("a", "DELIVERED", 1), removal("DELIVERED", 2), wire("a", "DELIVERED", 3)},
			status:   "DELIVERED",
			outcomes: []string{"DELIVERED", "REOPENED", "DELIVERED"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := run(t, rememberingSettings(), tt.records...)

			for range 2 {
				require.Equal(t, tt.status, f.statuses()["a"])
				require.Equal(t, tt.outcomes, f.outcomesOfA())
				f.runAudit()
				f.crash()
				f.drain()
			}
		})
	}
}

// The second removal sets the status only until the last scan arrives. Then the first removal does, by its final status.
func TestARemovalWithAFinalStatusHoldsInAnyOrder(t *testing.T) {
	for _, order := range permutations([]fakeRecord{
		removal("DELIVERED", 1),
		removal("RETURNING", 2),
		wire("a", "RETURNING", 3),
	}) {
		s := rememberingSettings()
		s.Lifecycle = processorstest.Lifecycles()[1] // DELIVERED is final

		f := run(t, s, order...)

		require.Empty(t, f.reasons())
		require.Empty(t, f.statuses())
		require.Empty(t, f.outcomesOfA())
	}
}

func TestAnEventThatWinsATieIsNotTakenForTheRemoval(t *testing.T) {
	sequenced := wire("a", "DELIVERED", 1)
	sequenced.value = append([]byte(`{"sequence":5,`), sequenced.value[1:]...)
	s := rememberingSettings()
	s.Lifecycle = processorstest.Lifecycles()[1] // DELIVERED is final

	f := run(t, s, removal("DELIVERED", 1), sequenced, removal("RETURNING", 2), wire("a", "RETURNING", 3))

	require.Equal(t, map[string]string{"a": "DELIVERED"}, f.statuses())
}

func TestACorrectionStatesTheClosingTime(t *testing.T) {
	stating := func(at, closedAt float64) fakeRecord {
		return wire("a", "DELIVERED", at).corrected(model.CorrectionReconcile, closedAt)
	}
	for name, tt := range map[string]struct {
		records  []fakeRecord
		closedAt int // second
	}{
		"before all events":         {[]fakeRecord{wire("a", "CREATED", 9), wire("a", "DELIVERED", 10), stating(11, 2)}, 2},
		"after the closing":         {[]fakeRecord{wire("a", "DELIVERED", 10), stating(12, 12)}, 12},
		"of an evicted delivery":    {[]fakeRecord{wire("a", "DELIVERED", 10), wire("Z", "CREATED", 50), stating(49, 49)}, 49},
		"and a repeat leaves it":    {[]fakeRecord{wire("a", "DELIVERED", 10), stating(11, 2), wire("a", "DELIVERED", 12)}, 2},
		"until the next one closes": {[]fakeRecord{stating(11, 2), wire("a", "RETURNING", 12), wire("a", "DELIVERED", 13)}, 13},
	} {
		t.Run(name, func(t *testing.T) {
			f := run(t, rememberingSettings(), tt.records...)

			want := epochStart.Add(time.Duration(tt.closedAt) * time.Second)
			require.Equal(t, want.UnixNano(), f.deliveries()["a"].ClosedAt)
			var last codecs.Summary
			summaries := f.summaries()["a"]
			require.NoError(t, codecs.ReadSummary([]byte(summaries[len(summaries)-1]), &last))
			require.True(t, want.Equal(last.ClosedAt), "closed_at of the summary is %v", last.ClosedAt)
			require.False(t, last.OpenedAt.After(want), "opened_at is %v", last.OpenedAt)
		})
	}
}

func TestAClosingTimeAfterItsCorrectionIsRejected(t *testing.T) {
	f := run(t, rememberingSettings(), wire("a", "DELIVERED", 1).corrected(model.CorrectionReconcile, 2))

	require.Equal(t, []model.Reason{model.InvalidTime}, f.reasons())
}

// Removals and stated closing times count as in the unbounded model, in any order of arrival and through crashes.
func TestCorrectedCountsEqualThoseOfTheUnboundedModel(t *testing.T) {
	t.Parallel()
	reached := paths{}
	for seed := range testtier.Seeds(t, scenarios/2) {
		g := newGenerator(seed)
		sc := g.scenario()
		for range 8 {
			sc.steps = append(sc.steps, g.correction(sc))
		}
		requireScenario(t, seed, g.withActions(sc), reached, checkCorrected)
	}
	reached.requireEach(t, 20, "removed at the end", "revived", "stated closing time")
}

// correction draws a correction that repeats the status which a delivery has at some time.
func (g generator) correction(sc scenario) step {
	s, of := sc.settings, oneOf(g, sc.steps...).event
	hour := hourOf(of.OccurredAt) + oneOf(g, 0, 0, 5, 30, week)
	var earlier []*model.Event
	for _, st := range sc.steps {
		if st.event.DeliveryID == of.DeliveryID && hourOf(st.event.OccurredAt) <= hour {
			earlier = append(earlier, st.event)
		}
	}
	latest := slices.MaxFunc(earlier, func(a, b *model.Event) int {
		return cmp.Or(cmp.Compare(a.OccurredAt, b.OccurredAt), s.Compare(new(counting.KeyOf(a)), new(counting.KeyOf(b))))
	})
	e := &model.Event{
		DeliveryID: of.DeliveryID, Status: latest.Status, RawStatus: latest.RawStatus, OccurredAt: max(atHour(hour), latest.OccurredAt) + 1,
		Sequence: latest.Sequence, Sequenced: latest.Sequenced,
		Correction: &model.Correction{Kind: model.CorrectionRemove, By: "desk", Reason: "test", AsOf: epochStart},
	}
	if s.OrderBy == counting.BySequence { // as the commands do, so that the correction follows the known events
		e.Sequence = slices.MaxFunc(earlier, func(a, b *model.Event) int { return cmp.Compare(a.Sequence, b.Sequence) }).Sequence
	}
	if s.Lifecycle.Terminal(e.Status) && g.percent(50) {
		e.Correction.Kind, e.Correction.ClosedAt = model.CorrectionReconcile, time.Unix(0, atHour(hour-oneOf(g, 0, 3, 60))).UTC()
	}
	e.Hash = s.Lifecycle.HashEvent(e)
	return step{event: e, arrives: hour + 1 + oneOf(g, 0, 0, 0, 30)}
}

func checkCorrected(t failer, sc scenario, reached paths) {
	r := newRehearsal(t, sc, paths{})
	r.play()
	for _, st := range sc.steps {
		c, id := st.event.Correction, st.event.DeliveryID
		if c == nil {
			continue
		}
		d, counted := r.reference.Delivery(id)
		reached.count("removed at the end", !counted)
		reached.count("revived", counted && c.Kind == model.CorrectionRemove)
		reached.count("stated closing time", !c.ClosedAt.IsZero() && d.ClosedAt == c.ClosedAt.UnixNano())
		summaries := r.stageOf(id).summaries()[id]
		if len(summaries) == 0 || len(r.reference.Rules.Starts(r.reference.Events(id))) > 0 {
			continue // the last one may be that of an earlier delivery
		}
		var last codecs.Summary
		require.NoError(t, codecs.ReadSummary([]byte(summaries[len(summaries)-1]), &last))
		want := model.ReopenedName
		if d.Closed {
			want = sc.settings.Lifecycle.Name(d.Status)
		}
		require.Equal(t, want, last.Outcome, "last summary of %s", id)
	}
}
