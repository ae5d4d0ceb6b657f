package processors_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// An exemption that is no longer needed fails this test, or TestEachExemptionOfRecordsIsStillNeeded.
func TestEachExemptionOfEventsIsStillNeeded(t *testing.T) {
	t.Parallel()
	all := processorstest.Exemptions()
	for i, x := range all {
		if x.Example.Records != "" {
			continue
		}
		t.Run(x.Name, func(t *testing.T) {
			t.Parallel()
			sc, others := scenarioOf(&x), slices.Delete(slices.Clone(all), i, i+1)
			failure := func(sc scenario, exemptions []processorstest.Exemption) string {
				sc.exemptions = exemptions
				sc, _ = sc.covered()
				return attempt(func(t failer) { checkAspects(t, sc) })
			}

			require.Empty(t, failure(sc, all), "the exemption covers its example")
			require.NotEmpty(t, failure(sc, others), "the example fails without the exemption")
			for n := range sc.steps {
				smaller := sc
				smaller.steps = slices.Delete(slices.Clone(sc.steps), n, n+1)
				require.Empty(t, failure(smaller, others), "the example needs its event %d", n)
			}
		})
	}
}

func scenarioOf(x *processorstest.Exemption) scenario {
	s := counting.DefaultSettings()
	s.TerminalSkew = x.Example.TerminalSkew
	if x.Example.Profile != "" {
		s.Lifecycle = processorstest.LifecycleOf(x.Example.Profile)
	}
	s.Dimensions = []model.Dimension{model.Region, model.Service}
	if x.Example.BySequence {
		s.OrderBy = counting.BySequence
	}
	sc, arrives := scenario{settings: s, partitions: 1, limit: 1000, aspects: processorstest.Counts | x.Aspects}, 0
	for _, e := range x.Example.Events {
		e.OccurredAt += epochStart.Sub(processorstest.Start).Nanoseconds()
		e.Hash, arrives = s.Lifecycle.HashEvent(&e), max(arrives, hourOf(e.OccurredAt))
		sc.steps = append(sc.steps, step{event: &e, arrives: arrives, then: []action{commit}})
	}
	return sc
}

// checkAspects compares the aspects of a scenario with the unbounded model, as the properties do.
func checkAspects(t failer, sc scenario) {
	if sc.aspects&processorstest.Report != 0 {
		checkReport(t, sc, paths{})
		return
	}
	r := newRehearsal(t, sc, paths{})
	r.play()
	for id, got := range r.stages[0].deliveries() {
		want, _ := r.reference.Delivery(id)
		require.Equal(t, want.ScheduleTimes, got.ScheduleTimes, id)
	}
	if sc.aspects&processorstest.Stays == 0 {
		return
	}
	for id, d := range r.reference.Deliveries() {
		if d.Closed && processorstest.ExemptionOfSet(&r.reference.Rules, r.reference.Events(id), processorstest.Stays, sc.exemptions) == "" {
			summaries := r.stages[0].decodedSummaries()[id]
			require.Equal(t, summaryOf(r.reference, d), summaries[len(summaries)-1])
		}
	}
}
