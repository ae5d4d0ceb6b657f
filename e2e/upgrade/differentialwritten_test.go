//go:build e2e

package upgrade_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/scenario"
)

// writtenStream is a case whose records a tool writes from the changes of a table.
type writtenStream struct {
	name          string
	tool          changeTool
	example       string   // the name of the manual's profile, if it is not "table"
	settings      []string // of its profile, as for TableProfile
	changes       func(l *loggedTable)
	transactional bool
	alsoAsInput   bool // its profile must be the manual's

	want     figures
	warnings []string
	earlier  []difference
}

func (w *writtenStream) compared(t *testing.T, now time.Time) comparedStream {
	t.Helper()
	l := newLoggedTable(w.name, now)
	w.changes(l)
	return comparedStream{
		name: w.name, mapping: scenario.ExampleProfile(t, cmp.Or(w.example, "table"), w.settings), records: w.tool.recordsOf(l.log),
		export: l.export(), transactional: w.transactional, want: w.want, warnings: w.warnings, earlier: w.earlier,
	}
}

// writtenComparisons returns the streams that are written for the test. All their changes are within the last 12 hours.
func writtenComparisons(t *testing.T) []comparison {
	t.Helper()
	now, profile := time.Now().UTC().Truncate(time.Second), scenario.TableProfile(t)
	sources := comparison{name: "sources", profile: profile}
	input := comparison{name: "the input", profile: profile, direct: true}
	for _, w := range slices.Concat(streamsOfEachTool(), streamsOfOrder(), streamsOfDeletes(), streamsOfMarks(), streamsOfValues()) {
		s := w.compared(t, now)
		sources.streams = append(sources.streams, s)
		if w.alsoAsInput {
			require.Equal(t, profile, s.mapping, w.name)
			input.streams = append(input.streams, keyedForInput(s))
		}
	}
	reconciled := comparison{name: "reconciled", profile: profile, reconciled: true}
	for _, w := range streamsOfCleanups() {
		reconciled.streams = append(reconciled.streams, w.compared(t, now))
	}
	return append([]comparison{sources, input, reconciled, comparisonOfTies(t, now)}, comparisonsOfReports(now)...)
}

// keyedForInput gives a stream the bare delivery IDs as its keys. Only the keys of Debezium's envelopes need no change.
func keyedForInput(s comparedStream) comparedStream {
	if gjson.GetBytes(s.records[0].Value, "source").Exists() {
		return s
	}
	s.records = slices.Clone(s.records)
	for i := range s.records {
		s.records[i].Key = []byte(gjson.GetBytes(s.records[i].Key, "delivery_id").String())
	}
	return s
}

func in040(counts figures, why string) difference {
	return difference{[]string{release040}, counts, why}
}

func in050(counts figures, why string) difference {
	return difference{[]string{release050}, counts, why}
}

func inBoth(counts figures, why string) difference {
	return difference{[]string{release040, release050}, counts, why}
}
