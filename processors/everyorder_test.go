package processors

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

var maxRecords = flag.Int("records", 3, "the size of the largest sets of TestEveryOrderOfArrival")

// Each small set of records must have the same result in every order of arrival, with duplicates, unless the set has an
// exemption. Agreement does not prove that a result is right: the tests with the reference model check that.
func TestEveryOrderOfArrival(t *testing.T) {
	testtier.Slow(t)
	if testing.Short() {
		t.Skip("it computes for minutes with the race detector, and shares no data between goroutines")
	}
	t.Parallel()
	for _, f := range families {
		for _, final := range []bool{false, true} {
			for _, evicts := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/final=%t/eviction=%t", f.name, final, evicts), func(t *testing.T) {
					t.Parallel()
					f.check(t, f.settings(t, final), evicts)
				})
			}
		}
	}
}

func (f *family) settings(t *testing.T, final bool) *counting.Settings {
	s := counting.DefaultSettings()
	s.Dimensions = []model.Dimension{model.Region}
	s.TerminalSkew = f.skew
	s.OrderBy = cmp.Or(f.orderBy, s.OrderBy)
	if final {
		profile, err := input.ParseProfile([]byte("name: p\nfinal: [" + cmp.Or(f.final, "DELIVERED") + "]"))
		require.NoError(t, err)
		s.Lifecycle = profile.Lifecycle()
	}
	return s
}

// check tries all sets of the family. An eviction can happen at any place, and counts as one of the records.
func (f *family) check(t *testing.T, s *counting.Settings, evicts bool) {
	a := &alphabet{t: t, lifecycle: s.Lifecycle}
	f.records(a)
	x := newExplorer(t, s, evicts)
	var always []*sample
	if evicts {
		always = append(always, eviction)
	}
	var tried int
	var failures []string
	excepted := map[string]int{}
	forEachSet(always, a.samples, func(set []*sample) {
		tried++
		aspect, example := x.disagreement(set)
		if aspect == 0 {
			return
		}
		if name := x.exemptionOf(set, aspect); name != "" {
			excepted[name]++
		} else {
			failures = append(failures, example)
		}
	})
	t.Logf("%d sets, exemptions: %v", tried, excepted)
	require.Greater(t, tried, len(a.samples))

	slices.SortStableFunc(failures, func(a, b string) int { return len(a) - len(b) })
	for _, example := range failures[:min(len(failures), 3)] {
		t.Errorf("one of %d sets whose result depends on the order of arrival:\n%s", len(failures), example)
	}
}

// exemptionOf returns the name of the exemption that allows an aspect of a set to differ, or "".
func (x *explorer) exemptionOf(set []*sample, aspect processorstest.Aspects) string {
	var events []model.Event
	for _, e := range set {
		if e != eviction {
			events = append(events, e.Event)
		}
	}
	s := x.partition.settings
	rules := &referencemodel.Rules{Lifecycle: s.Lifecycle, BySequence: s.OrderBy == counting.BySequence}
	return processorstest.ExemptionOfSet(rules, events, aspect, x.exemptions)
}

// forEachSet visits each set of up to maxRecords records that consists of chosen and some of the candidates.
func forEachSet(chosen, candidates []*sample, visit func(set []*sample)) {
	if len(chosen) >= *maxRecords {
		return
	}
	for i, next := range candidates {
		samePosition := func(other *sample) bool { return other.position == next.position }
		if next.position != "" && slices.ContainsFunc(chosen, samePosition) {
			continue
		}
		set := append(slices.Clip(chosen), next)
		visit(set)
		forEachSet(set, candidates[i+1:], visit)
	}
}

// disagreement returns the first aspect in which two orders of a set differ, and those orders. The aspect is 0 if
// all orders agree.
func (x *explorer) disagreement(set []*sample) (aspect processorstest.Aspects, example string) {
	states := x.reachedStates(set)
	var results []map[processorstest.Aspects]any
	for _, a := range states {
		results = append(results, x.result(a.state))
	}
	for _, aspect := range aspects {
		for i := range results {
			if first, other := results[0][aspect], results[i][aspect]; first != other {
				return aspect, fmt.Sprintf("%v after: %s\n%v after: %s", first, states[0], other, states[i])
			}
		}
	}
	return 0, ""
}
