package report

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/humanize"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/archive"
	"deliverystat/operations/exit"
)

// maxGroups bounds the memory for a field such as a tracking number, of which each delivery has its own value.
const maxGroups = 10_000

// margin is read before the first summary that the period should have, because a producer's clock can be ahead.
const margin = 24 * time.Hour

// Result has the figures of a [Query].
type Result struct {
	Total Figures
	// Groups are in the order of their days, or else the largest come first. They are nil without Query.By.
	Groups []Group
	// Outcomes are the keys of each Figures.Closed, in the order of the lifecycle.
	Outcomes []string

	// FirstWritten is when the oldest summary in Kafka was written. It is zero if there is none.
	FirstWritten time.Time
	// The other members describe all records that were read, whether or not they count.
	OldestClosing time.Time // zero if there is none
	Attributes    []string  // their names, sorted
	Unreadable    int64     // the records that are no summaries
}

// Read computes the figures from an open log. Its error has the code [exit.Usage] if Kafka has deleted summaries of the
// period, or if there are too many groups.
func Read(ctx context.Context, log *archive.Log, q *Query, now time.Time) (*Result, error) {
	retained, err := q.checkRetained(ctx, log, now)
	if err != nil {
		return nil, err
	}
	r := newReading(q)
	for partition := range log.Partitions() {
		if err := r.addPartition(ctx, log, partition); err != nil {
			return nil, err
		}
	}
	// Retention may have cut a partition before its turn.
	if _, err := q.checkRetained(ctx, log, now); err != nil {
		return nil, err
	}
	result := r.result()
	result.FirstWritten = retained.First
	return result, nil
}

// earliestWrite returns the earliest time at which a summary of the period can have been written.
func (q *Query) earliestWrite() time.Time { return q.Period.From.Add(-q.Settings.MaxFuture) }

// checkRetained returns an error if Kafka may have deleted a summary of the period.
func (q *Query) checkRetained(ctx context.Context, log *archive.Log, now time.Time) (archive.Retained, error) {
	retained, err := log.Retained(ctx, now)
	if err != nil || retained.DeletedUntil.IsZero() || retained.DeletedUntil.Before(q.earliestWrite()) {
		return retained, err
	}
	year, month, day := retained.DeletedUntil.Add(q.Settings.MaxFuture).In(q.Period.zone()).Date()
	earliest := model.StartOfDay(time.Date(year, month, day+1, 0, 0, 0, 0, time.UTC), q.Period.zone())
	advice := "the earliest possible date is --since=" + earliest.Format(time.DateOnly) + "; for earlier days, query the archive"
	if earliest.After(now) {
		advice = "a partition has lost records, and has none from before today; query the archive"
	}
	return retained, exit.With(exit.Usage,
		fmt.Errorf("%s no longer has all summaries of the period: %s, as in docs/how-to/monthly-reports.md", log.Topic, advice))
}

// reading is one pass over the topic.
type reading struct {
	fold    *fold
	decoder decoder

	oldestClosing time.Time
	attributes    map[string]bool
	unreadable    int64
}

func newReading(q *Query) *reading { return &reading{fold: newFold(q), attributes: map[string]bool{}} }

// addPartition reads on to the end, because a second attempt in January cancels a failure of December.
func (r *reading) addPartition(ctx context.Context, log *archive.Log, partition int32) error {
	var values [][]byte
	err := log.ReadSince(ctx, partition, r.fold.query.earliestWrite().Add(-margin), func(record *kafka.Record) error {
		if values = append(values, bytes.Clone(record.Value)); len(values) < decodedAtOnce {
			return nil
		}
		full := values
		values = values[:0]
		return r.add(full...)
	})
	if err != nil {
		return err
	}
	if err := r.add(values...); err != nil {
		return err
	}
	r.fold.endPartition()
	return nil
}

// add counts the values of consecutive records.
func (r *reading) add(values ...[]byte) error {
	all := r.decoder.decode(values)
	for i := range all {
		if all[i].err != nil { // as in the archive, such a record is no delivery, and stops nothing
			r.unreadable++
		} else if err := r.addSummary(&all[i].summary); err != nil {
			return err
		}
	}
	return nil
}

func (r *reading) addSummary(s *codecs.Summary) error {
	if !s.ClosedAt.IsZero() && (r.oldestClosing.IsZero() || s.ClosedAt.Before(r.oldestClosing)) {
		r.oldestClosing = s.ClosedAt
	}
	for name := range s.Attributes {
		if !r.attributes[name] {
			r.attributes[strings.Clone(name)] = true
		}
	}
	r.fold.add(s)
	if len(r.fold.groups) > maxGroups {
		return exit.With(exit.Usage, fmt.Errorf("%s has over %s values: choose another field, a shorter period, or --where",
			r.fold.query.By, humanize.Thousands(maxGroups)))
	}
	return nil
}

func (r *reading) result() *Result {
	f := r.fold
	result := &Result{
		Outcomes:      f.outcomes(),
		OldestClosing: r.oldestClosing, Attributes: slices.Sorted(maps.Keys(r.attributes)), Unreadable: r.unreadable,
	}
	result.Total = withOutcomes(f.total, result.Outcomes)
	if f.query.By == "" {
		return result
	}
	result.Groups = make([]Group, 0, len(f.groups))
	for _, g := range f.groups {
		result.Groups = append(result.Groups, Group{withOutcomes(g.Figures, result.Outcomes), g.Value})
	}
	slices.SortFunc(result.Groups, func(a, b Group) int { return cmp.Compare(a.Value, b.Value) })
	if f.query.By != Day {
		slices.SortStableFunc(result.Groups, func(a, b Group) int { return cmp.Compare(b.Deliveries, a.Deliveries) })
	}
	return result
}

// withOutcomes returns figures that have exactly these outcomes, with 0 for those without deliveries.
func withOutcomes(f Figures, outcomes []string) Figures {
	closed := make(map[string]int64, len(outcomes))
	for _, name := range outcomes {
		closed[name] = f.Closed[name]
	}
	f.Closed = closed
	return f
}
