package processors

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/processors/processorstest"
)

// knownResult is a set of records whose status follows from the manual.
type knownResult struct {
	records string // names of records of the family knownRecords
	final   bool   // CANCELLED is final
	status  any    // nil if the delivery is in no count
}

var knownRecords = family{final: "CANCELLED", records: func(a *alphabet) {
	a.softDeletes([]string{"PICKED_UP", "FAILED", "DELIVERING"}, 0, 10, 20, 30)
	a.commits("CANCELLED", []string{"CREATED", "PICKED_UP", "DELIVERING"}, 0, 10, 20, nextDay)
	a.updates(oneStatus, 10, 0)
	a.events([]string{"DELIVERING"}, 30)
	a.corrections(10)
}}

const softDeleted = "unmarked PICKED_UP 0, marked PICKED_UP 0, "

var knownResults = map[string]knownResult{
	"a removed delivery is soft-deleted": {records: softDeleted + "remove PICKED_UP 10"},
	"a scan follows both":                {records: softDeleted + "remove PICKED_UP 10, DELIVERING 30"},
	"a scan follows a later soft delete": {records: "remove PICKED_UP 10, marked PICKED_UP 20, DELIVERING 30"},
	"a keep-alive and a soft delete":     {records: softDeleted + "keep-alive PICKED_UP 10"},
	"the mark is taken back": {
		records: softDeleted + "remove PICKED_UP 10, unmarked DELIVERING 30", status: "DELIVERING",
	},
	"a closing by hand and a soft delete": {records: softDeleted + "close CANCELLED 10", status: "CANCELLED"},
	"a reopened delivery is soft-deleted": {records: "unmarked FAILED 10, unmarked DELIVERING 20, marked DELIVERING 20"},
	"a moved row": {
		records: "row CREATED 0 #2, delete of the key 10 #11, row PICKED_UP 10 #12, row DELIVERING 20 #22",
		final:   true, status: "DELIVERING",
	},
	"a scan follows an update and a delete of one commit": {
		records: "row PICKED_UP 10 #10, delete of the key 10 #11, DELIVERING 30", final: true, status: "CANCELLED",
	},
}

// samplesNamed returns some records of the family.
func (f *family) samplesNamed(t *testing.T, s *counting.Settings, names string) (set []*sample) {
	a := &alphabet{t: t, lifecycle: s.Lifecycle}
	f.records(a)
	for name := range strings.SplitSeq(names, ", ") {
		i := slices.IndexFunc(a.samples, func(e *sample) bool { return e.name == name })
		require.NotEqual(t, -1, i, name)
		set = append(set, a.samples[i])
	}
	return set
}

func TestDeletesAndCorrectionsHaveTheRightResultInEveryOrder(t *testing.T) {
	t.Parallel()
	for name, c := range knownResults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := knownRecords.settings(t, c.final)
			x := newExplorer(t, s, false)

			states := x.reachedStates(knownRecords.samplesNamed(t, s, c.records))

			require.NotEmpty(t, states)
			for _, a := range states {
				require.Equal(t, c.status, x.result(a.state)[processorstest.Status], "after %s", a)
			}
		})
	}
}

// An exemption that is no longer needed fails this test, or TestEachExemptionOfEventsIsStillNeeded.
func TestEachExemptionOfRecordsIsStillNeeded(t *testing.T) {
	t.Parallel()
	all := processorstest.Exemptions()
	for i, exemption := range all {
		example := exemption.Example
		if example.Records == "" {
			continue
		}
		t.Run(exemption.Name, func(t *testing.T) {
			t.Parallel()
			f := &families[slices.IndexFunc(families, func(f family) bool { return f.name == example.Family })]
			s := f.settings(t, example.Final)
			set, others := f.samplesNamed(t, s, example.Records), slices.Delete(slices.Clone(all), i, i+1)
			fails := func(set []*sample, exemptions []processorstest.Exemption) bool {
				x := newExplorer(t, s, false)
				x.exemptions = exemptions
				aspect, _ := x.disagreement(set)
				return aspect != 0 && x.exemptionOf(set, aspect) == ""
			}

			require.False(t, fails(set, all), "the exemption covers its example")
			require.True(t, fails(set, others), "the example fails without the exemption")
			for n := range set {
				require.False(t, fails(slices.Delete(slices.Clone(set), n, n+1), others), "the example needs its record %d", n)
			}
		})
	}
}

// The file has rows as release 0.6.0 has stored them, each with the order of arrival that made the row wrong.
// With an unchanged profile, the replacement of reread retracts nothing, and adds the records of the sources.
func TestAReplacementRepairsTheWrongRowsOfRelease060(t *testing.T) {
	t.Parallel()
	file, err := os.ReadFile("testdata/wrong-rows-0.6.0.json")
	require.NoError(t, err)
	var saved map[string]struct {
		Order string `json:"Arrival"`
		Row   []byte
	}
	require.NoError(t, json.Unmarshal(file, &saved))
	require.NotEmpty(t, saved)
	for name, wrong := range saved {
		c := knownResults[name]
		s := knownRecords.settings(t, c.final)
		x := newExplorer(t, s, false)
		statusOf := func(row []byte) any {
			return x.result(storedState{row: string(row), stream: counting.NewStreamTime()})[processorstest.Status]
		}
		replacement := &counting.Replacement{DeliveryID: sampleID}
		for _, e := range knownRecords.samplesNamed(t, s, c.records) {
			if e.Correction == nil || e.Correction.FromStream() {
				replacement.Add = append(replacement.Add, e.Event)
			}
		}
		require.NotEqual(t, c.status, statusOf(wrong.Row), wrong.Order)
		row, err := x.partition.decode(wrong.Row)
		require.NoError(t, err)

		repaired, changed := s.Replace(row, nil, replacement, counting.NewStreamTime())

		require.True(t, changed, wrong.Order)
		require.Equal(t, c.status, statusOf(stored.AppendRow(s.Lifecycle, nil, repaired)), wrong.Order)
	}
}
