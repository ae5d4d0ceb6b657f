package parceltest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/processors/processorstest"
)

// Line has the columns that a report shows of a closed delivery.
type Line struct {
	Outcome                       string
	OpenedAt, ClosedAt, ArrivedAt time.Time
	FirstPromisedBy, PromisedBy   time.Time
	OrderID, Region, Service      string
	Attributes                    map[string]string
}

// String returns the same text for equal lines.
func (l Line) String() string {
	at := func(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
	return fmt.Sprintf("%s from %s to %s, arrived at %s, promised by %s and then %s, order %q in %q by %q, %v", l.Outcome,
		at(l.OpenedAt), at(l.ClosedAt), at(l.ArrivedAt), at(l.FirstPromisedBy), at(l.PromisedBy), l.OrderID, l.Region, l.Service, l.Attributes)
}

// Report has the lines of each ID.
type Report map[string][]Line

// Has reports whether an ID has a line.
func (r Report) Has(id string, l Line) bool {
	return slices.ContainsFunc(r[id], func(other Line) bool { return other.String() == l.String() })
}

// Wrong describes each parcel whose line is wrong or missing, and each surplus line of their IDs.
func (r Report) Wrong(parcels ...Parcels) (wrong []string) {
	uses := map[string]int{}
	for _, p := range slices.Concat(parcels...) {
		uses[p.ID]++
		if !r.Has(p.ID, p.Line) {
			wrong = append(wrong, fmt.Sprintf("%s:\n  want %v\n  got  %v", p.ID, p.Line, r[p.ID]))
		}
	}
	for id, n := range uses {
		for range len(r[id]) - n {
			wrong = append(wrong, fmt.Sprintf("%s has a surplus line:\n  got  %v", id, r[id]))
		}
	}
	return wrong
}

// Summaries returns all summaries of each ID, once the whole input is counted.
func (s *Shop) Summaries() map[string][]codecs.Summary {
	s.T.Helper()
	s.Counts()
	all := map[string][]codecs.Summary{}
	for _, r := range s.Read("delivery-summaries") {
		var summary codecs.Summary
		require.NoError(s.T, json.Unmarshal(r.Value, &summary))
		all[string(r.Key)] = append(all[string(r.Key)], summary)
	}
	return all
}

// Report returns the summaries that stand by the consumers' rule, once the whole input is counted.
func (s *Shop) Report() Report {
	s.T.Helper()
	report := Report{}
	for id, all := range s.Summaries() {
		for _, x := range processorstest.Standing(all, Day) {
			report[id] = append(report[id], Line{
				x.Outcome, x.OpenedAt, x.ClosedAt, x.ArrivedAt, x.FirstPromisedBy, x.PromisedBy, x.OrderID, x.Region, x.Service, x.Attributes,
			})
		}
	}
	return report
}

// RequireComplete requires that the IDs of the parcels have exactly their lines, and that no event was rejected.
func (s *Shop) RequireComplete(parcels ...Parcels) {
	s.T.Helper()
	all := slices.Concat(parcels...)
	require.NotEmpty(s.T, all)
	wrong := s.Report().Wrong(all)
	require.Empty(s.T, s.DeadLetters())
	if len(wrong) > 0 {
		s.T.Fatalf("%d of %d deliveries are wrong, such as\n%s", len(wrong), len(all), strings.Join(wrong[:min(len(wrong), 3)], "\n"))
	}
}
