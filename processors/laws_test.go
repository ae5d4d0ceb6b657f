package processors_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/processorstest"
)

// The laws below are about the decisions alone: no epochs, no broker. A failure
// prints its records, and how to run it again:
//
//	go test ./processors -run NAME -rapid.seed=N

// settingsOf are rules as the processors know them.
func settingsOf(r referencemodel.Rules) *counting.Settings {
	s := &counting.Settings{
		Lifecycle: r.Lifecycle, OrderBy: counting.ByEventTime, Lateness: r.Lateness, AbandonAfter: r.AbandonAfter,
		MaxFuture: r.MaxFuture, TerminalSkew: r.TerminalSkew, Dimensions: r.Dimensions,
		RememberEndings: r.RememberEndings, KeepClosed: r.KeepClosed,
	}
	if r.BySequence {
		s.OrderBy = counting.BySequence
	}
	return s
}

// partitionState is all that one partition says after some records.
type partitionState struct {
	Rows   map[string]model.Row
	Counts map[string]map[string]int64 // by scope and status; closed ones have their terminal status
	Stream counting.StreamTime
}

// reader takes records through the decisions of one partition.
type reader struct {
	*processors.Replay
	settings *counting.Settings
	decoder  *input.Decoder
}

func newReader(s *counting.Settings) *reader {
	d, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	if err != nil {
		panic(err)
	}
	return &reader{processors.NewReplay(s), s, d}
}

func (r *reader) read(records ...processorstest.Record) []counting.Verdict {
	var verdicts []counting.Verdict
	for _, rec := range records {
		var d input.Decoded
		record := input.Record{Key: rec.Key, Value: rec.Value, Timestamp: rec.Timestamp.UnixNano()}
		r.decoder.Decode(&record, &d)
		verdicts = append(verdicts, r.Apply(&record, &d, false))
	}
	return verdicts
}

// readCovered reads and returns the records of which the reference model says that nothing is lost.
func (r *reader) readCovered(rules referencemodel.Rules, records []processorstest.Record) (read []processorstest.Record) {
	reference, coverage := referencemodel.New(rules), processorstest.ModelCoverage{}
	for i, e := range processorstest.Entries(r.decoder, records) {
		if coverage.Admit(reference, e) {
			reference.Apply(e)
			read = append(read, records[i])
		}
	}
	r.read(read...)
	return read
}

func (r *reader) state() partitionState {
	s := partitionState{map[string]model.Row{}, map[string]map[string]int64{}, r.StreamTime()}
	for id, row := range r.Rows() {
		s.Rows[id] = *row
	}
	for _, scope := range r.Counts() {
		for _, c := range scope.Counts {
			if s.Counts[scope.Scope] == nil {
				s.Counts[scope.Scope] = map[string]int64{}
			}
			s.Counts[scope.Scope][c.Status] = c.Live + c.Closed
		}
	}
	return s
}

// withoutValuesOf clears the dimensions of some deliveries. If there are any, only the counts of all deliveries remain.
func withoutValuesOf(ids map[string]bool, s partitionState) partitionState {
	for id := range ids {
		row := s.Rows[id]
		clear(row.Dimensions[:])
		s.Rows[id], s.Counts = row, map[string]map[string]int64{model.AllScope: s.Counts[model.AllScope]}
	}
	return s
}

// contributions are what the rows of s put into which count, one each per
// scope.
func (s *partitionState) contributions(settings *counting.Settings) map[string]map[string]string {
	all := map[string]map[string]string{}
	for id, row := range s.Rows {
		name := settings.Lifecycle.Name(settings.RowState(&row, s.Stream).Status)
		all[id] = map[string]string{"": name}
		for _, d := range settings.Dimensions {
			all[id][fmt.Sprintf("%s=%s", d, row.Dimensions[d].Value)] = name
		}
	}
	return all
}

func requireEqualStates(t *rapid.T, want, got partitionState, records []processorstest.Record, ignored ...cmp.Option) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmp.Options(ignored)); diff != "" {
		t.Fatalf("(-want +got):\n%s\n%s", diff, processorstest.Describe(records))
	}
}

// TestLawIdempotence: delivering any suffix again, as an at-least-once log does,
// changes nothing: no row, no count, neither clock nor eviction watermark.
func TestLawIdempotence(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		rules := processorstest.Rules().Draw(t, "rules")
		rules.RememberEndings = 24 * time.Hour // a row cannot tell an event whose ending has expired from its own
		r := newReader(settingsOf(rules))
		records := r.readCovered(rules, processorstest.Records(40).Draw(t, "records"))
		want := r.state()
		from := rapid.IntRange(0, len(records)).Draw(t, "from")
		for _, v := range r.read(records[from:]...) {
			if v.Result == counting.Applied {
				t.Fatalf("an event was applied again, from record %d on\n%s", from, processorstest.Describe(records))
			}
		}
		requireEqualStates(t, want, r.state(), records, countingtest.IgnoreRecordOrder())
	})
}

// TestLawLatestWinsInAnyOrder: as long as nothing may be evicted, the order in
// which records arrive decides nothing, not even about closings and abandonment:
// an initial snapshot may come as it likes.
func TestLawLatestWinsInAnyOrder(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		settings := settingsOf(processorstest.Rules().Draw(t, "rules"))
		records := processorstest.Records(30).Draw(t, "records")
		now := processorstest.Start.Add(time.Hour)
		for i := range records { // a snapshot: read within less than the lateness
			records[i].Timestamp = now
		}
		want, got := newReader(settings), newReader(settings)
		records = want.readCovered(versionOf(settings), records)
		permuted := rapid.Permutation(records).Draw(t, "permuted")
		got.read(permuted...)
		exempt := processorstest.ExemptRowValues(versionOf(settings), processorstest.EventsOf(processorstest.Entries(got.decoder, permuted)))
		requireEqualStates(t, withoutValuesOf(exempt, want.state()), withoutValuesOf(exempt, got.state()), records, countingtest.IgnoreRecordOrder())
	})
}

// TestLawRetractionBalance: with each record, every delivery takes back exactly
// what it had put into the counts and puts in what it stands for now. A first
// event only adds, evicting only takes back, and no count is ever negative.
func TestLawRetractionBalance(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		settings := settingsOf(processorstest.Rules().Draw(t, "rules"))
		records := processorstest.Records(40).Draw(t, "records")
		r := newReader(settings)
		before := r.state()
		for i, rec := range records {
			r.read(rec)
			after := r.state()
			want := map[string]map[string]int64{}
			add := func(scope, status string, n int64) {
				if want[scope] == nil {
					want[scope] = map[string]int64{}
				}
				want[scope][status] += n
			}
			for scope, counts := range before.Counts {
				for status, n := range counts {
					add(scope, status, n)
				}
			}
			for _, scopes := range before.contributions(settings) {
				for scope, status := range scopes {
					add(scope, status, -1)
				}
			}
			for _, scopes := range after.contributions(settings) {
				for scope, status := range scopes {
					add(scope, status, +1)
				}
			}
			ignoreZeros := cmpopts.IgnoreMapEntries(func(_ string, n int64) bool { return n == 0 })
			ignoreEmpty := cmpopts.IgnoreMapEntries(func(_ string, counts map[string]int64) bool {
				for _, n := range counts {
					if n != 0 {
						return false
					}
				}
				return true
			})
			if diff := cmp.Diff(want, after.Counts, ignoreZeros, ignoreEmpty); diff != "" {
				t.Fatalf("counts after record %d (-want +got):\n%s\n%s", i, diff, processorstest.Describe(records))
			}
			for scope, counts := range after.Counts {
				for status, n := range counts {
					if n < 0 {
						t.Fatalf("%d deliveries in %s of %q after record %d\n%s", n, status, scope, i, processorstest.Describe(records))
					}
				}
			}
			before = after
		}
	})
}

// TestLawRowsNeverGoBack: what a reader sees of a delivery never gets older
// until it is evicted, and what comes after that is newer than all before. The exception
// is a stray scan, which a protected outcome overrules even if the outcome arrives later.
func TestLawRowsNeverGoBack(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		version := processorstest.Rules().Draw(t, "rules")
		settings := settingsOf(version)
		records := processorstest.Records(60).Draw(t, "records")
		r := newReader(settings)
		newest := map[string]model.Row{}
		lastWatermark := int64(model.None)
		for i, rec := range records {
			wasRow := map[string]bool{}
			for id := range r.Rows() {
				wasRow[id] = true
			}
			r.read(rec)
			if r.StreamTime().Watermark < lastWatermark {
				t.Fatalf("the watermark went back at record %d\n%s", i, processorstest.Describe(records))
			}
			lastWatermark = r.StreamTime().Watermark
			for id, row := range r.Rows() {
				last, seen := newest[id]
				newest[id] = *row
				later := settings.GreatestOrderTime(row) > settings.OrderTime(last.Latest.OccurredAt, last.Latest.Status)
				if another := !wasRow[id] || later; another &&
					(version.BySequence || settings.Lifecycle.Final(last.Latest.Status)) {
					continue // neither the sequences nor the final status of an earlier delivery bind this one
				}
				if row.Latest.Hash == 0 { // it has come back from an ending, which keeps neither
					last.Latest.EventID, last.Latest.Hash = "", 0
				}
				if seen && settings.Compare(&row.Latest, &last.Latest) < 0 && !isStrayScan(settings.Lifecycle, row, &last.Latest) {
					t.Fatalf("delivery %s went back at record %d\n%s", id, i, processorstest.Describe(records))
				}
			}
		}
	})
}

// isStrayScan reports whether e is a live event within the protection of an outcome of row, or an unlisted one after its outcome.
func isStrayScan(l *model.Lifecycle, row *model.Row, e *model.OrderKey) bool {
	return !l.Terminal(e.Status) && slices.ContainsFunc(row.Timeline, func(outcome model.StatusTimes) bool {
		period := l.Protection(outcome.Status)
		return e.Status == model.Unknown && l.Terminal(outcome.Status) || period > 0 && outcome.First <= e.OccurredAt && e.OccurredAt <= outcome.Last+int64(period)
	})
}

// TestLawPartitionsDoNotMatter: where nothing depends on stream time, the number
// of partitions that the input is spread over changes no total.
func TestLawPartitionsDoNotMatter(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		version := processorstest.Rules().Draw(t, "rules")
		version.Lateness, version.AbandonAfter = 24*time.Hour, 0
		settings := settingsOf(version)
		records := processorstest.Records(40).Draw(t, "records")
		n := rapid.Int32Range(2, 5).Draw(t, "partitions")
		one := newReader(settings)
		one.read(records...)
		want := one.state()
		got := partitionState{Rows: map[string]model.Row{}, Counts: map[string]map[string]int64{}, Stream: want.Stream}
		many := make([]*reader, n)
		for i := range many {
			many[i] = newReader(settings)
		}
		for _, rec := range records {
			many[processorstest.Partition([]byte(rec.Key), n)].read(rec)
		}
		for _, r := range many {
			s := r.state()
			maps.Copy(got.Rows, s.Rows)
			for scope, counts := range s.Counts {
				if got.Counts[scope] == nil {
					got.Counts[scope] = map[string]int64{}
				}
				for status, count := range counts {
					got.Counts[scope][status] += count
				}
			}
		}
		requireEqualStates(t, want, got, records)
	})
}
