package parceltest

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
)

// Reread is a part of the report of reread.
type Reread struct {
	Corrected int
	Topics    []struct {
		Records int
		Older   int `json:"older_records"`
	}
}

// Reread runs reread, which has to succeed.
func (s *Shop) Reread(flags ...string) (report Reread) {
	s.T.Helper()
	result := s.Run([]string{"reread", "--output=json"}, flags...)
	require.Zero(s.T, result.ExitCode, "%s%s", result.Stdout, result.Stderr)
	require.NoError(s.T, json.Unmarshal([]byte(result.Stdout), &report))
	return report
}

// RollSegments makes the input begin a new segment whenever its record timestamps have advanced by some time.
func (s *Shop) RollSegments(after time.Duration) {
	s.T.Helper()
	require.NoError(s.T, s.Client.Configure(s.T.Context(), s.Events(), map[string]string{"segment.ms": fmt.Sprint(after.Milliseconds())}))
}

// Ends returns the end offset of each partition of the input.
func (s *Shop) Ends() []int64 {
	s.T.Helper()
	ends, err := s.Client.Ends(s.T.Context(), s.Events(), kafka.Uncommitted)
	require.NoError(s.T, err)
	return ends
}

// DeleteBefore deletes the records of the input before an offset of each partition, once the whole input is counted.
func (s *Shop) DeleteBefore(offsets []int64) {
	s.T.Helper()
	s.Counts()
	for p, offset := range offsets {
		require.NoError(s.T, s.Client.DeleteRecords(s.T.Context(), s.Events(), int32(p), offset))
	}
}

// Cut is a story whose deliveries have right summaries, and events on both sides of the limit of retention.
type Cut struct {
	shop    *Shop
	offsets []int64 // of the first records of the last nine days
	cases   []cutCase
}

type cutCase struct {
	name    string
	parcels Parcels
}

// PlayCut sends the events of a [Cut] to a shop that has had none, and requires that the summaries are right.
func (s *Shop) PlayCut() Cut {
	s.T.Helper()
	s.RollSegments(365 * Day) // so that the story does not depend on the broker's search in deleted segments
	s.PassFirstDay(13 * Day)
	first, firstOfCounted := InEachPartition("reused", Ago(12*Day)), InEachPartition("reused-lately", Ago(12*Day))
	s.Send(first.All(), firstOfCounted.All())
	s.AdvanceTo(10 * Day)
	s.AwaitEviction(first, firstOfCounted)

	// Only ASSIGNED has the courier. It overtakes CREATED, and is the only event that retention deletes.
	overtaken, withLate := InEachPartition("overtaken", Ago(9*Day)), InEachPartition("overtaken-and-late", Ago(9*Day))
	for _, p := range slices.Concat(overtaken, withLate) {
		created, assigned := &p.Events[0], &p.Events[1]
		created.Service, assigned.Service = assigned.Service, "" // a dimension would leave a trace of ASSIGNED in the ending
	}
	s.Send(slices.Concat(overtaken, withLate).Only("ASSIGNED"))
	offsets := s.Ends()
	s.Send(overtaken.Without("ASSIGNED"), withLate.Only("CREATED", "DELIVERED"))
	// This copy is all that remains of the first delivery of each reused ID.
	s.Send(slices.Concat(first, firstOfCounted).Only("PICKED_UP").SentAt(Ago(8 * Day)))
	s.AdvanceTo(7 * Day)
	s.AwaitEviction(overtaken, withLate)
	s.Send(withLate.Only("PICKED_UP").SentAt(Ago(7 * Day)))

	second, counted := first.Reused(7*Day), firstOfCounted.Reused(9*Day)
	s.Send(second.All(), counted.All())
	s.AdvanceTo(3*Day - Takes)
	s.AwaitEviction(second, withLate)
	s.RequireComplete(first, second, firstOfCounted, counted, overtaken, withLate)
	return Cut{s, offsets, []cutCase{
		{"a reused ID", slices.Concat(first, second)},
		{"a reused ID that is still counted", slices.Concat(firstOfCounted, counted)},
		{"a deleted courier", overtaken},
		{"a deleted courier and a late event", withLate},
	}}
}

// RequireHarmlessReread deletes the records older than nine days, and requires that reread then finds nothing to correct.
func (c Cut) RequireHarmlessReread() {
	s := c.shop
	s.T.Helper()
	s.DeleteBefore(c.offsets)

	report := s.Reread()

	require.Positive(s.T, report.Topics[0].Records)
	standing := s.Report()
	for _, each := range c.cases {
		s.T.Run(each.name, func(t *testing.T) {
			if wrong := standing.Wrong(each.parcels); len(wrong) > 0 {
				t.Fatalf("%d of %d deliveries are wrong, such as\n%s", len(wrong), len(each.parcels), wrong[0])
			}
		})
	}
	s.T.Run("no correction", func(t *testing.T) { require.Zero(t, report.Corrected) })
}
