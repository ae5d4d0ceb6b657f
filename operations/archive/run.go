package archive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/operations/exit"
)

// Margin is how long after its end a day counts as complete. Producers set a record's timestamp shortly before
// it reaches the log.
const Margin = 15 * time.Minute

// Archive writes the days that are missing.
type Archive struct {
	Log   *Log
	Store Store
	Now   time.Time
	// Since, if not nil, is the first day to archive. Earlier missing days are not reported.
	Since *Day
	// AcceptOtherTopic continues an archive that was written from another topic.
	AcceptOtherTopic bool
	// Say logs one line for each result.
	Say func(format string, args ...any)
	// Progress, if not nil, receives the progress of a day, in offsets.
	Progress func(d Day, done, of int64)

	archived []Day           // at the start of the run
	extents  map[Day]*Extent // cache of those read or written
}

// Run writes the missing days, oldest first. It then returns an error if retention has truncated a missing
// day, or if consecutive objects are not contiguous.
func (a *Archive) Run(ctx context.Context) error {
	a.extents = map[Day]*Extent{}
	writtenAt, err := a.Store.Days(ctx)
	if err != nil {
		return err
	}
	a.archived = slices.Sorted(maps.Keys(writtenAt))
	if err := a.checkTopic(ctx); err != nil {
		return err
	}
	starts, err := a.Log.logStarts(ctx)
	if err != nil {
		return err
	}
	firstComplete, err := a.firstCompleteDay(starts)
	if err != nil {
		return err
	}
	first, hasRecords := firstDay(starts)
	if !hasRecords {
		a.Say("%s has no records", a.Log.Topic)
		return nil
	}
	last := DayOf(a.Now.Add(-Margin)) - 1
	first = a.first(max(first, firstComplete), writtenAt)
	a.sayExpired(first)
	if first > last {
		a.Say("nothing to do: the first day is %s, which is complete at %s",
			first, (first + 1).Start().Add(Margin).Format("2006-01-02 15:04 UTC"))
		return nil
	}
	if len(a.archived) == 0 {
		a.Say("nothing is archived yet: starting with %s, the first full day of %s", first, a.Log.Topic)
	}
	var truncated []Day
	written := 0
	for d := first; d <= last; d++ {
		if slices.Contains(a.archived, d) {
			continue
		}
		switch err := a.write(ctx, d, starts, firstComplete); {
		case errors.Is(err, sarama.ErrOffsetOutOfRange):
			truncated = append(truncated, d)
		case err != nil:
			return fmt.Errorf("writing %s: %w", a.Store.Name(d), err)
		default:
			written++
		}
	}
	if written+len(truncated) == 0 {
		a.Say("nothing to do: the last complete day is %s", last)
	}
	return errors.Join(a.truncatedError(truncated), a.checkContinuity(ctx, starts, last))
}

// firstCompleteDay returns the first day of which no record was deleted. If the retention is hidden, an
// emptied partition may have lost records until now, and a new archive would never begin.
func (a *Archive) firstCompleteDay(starts []logStart) (Day, error) {
	emptied := func(b logStart) bool { return b.oldest > 0 && b.first.IsZero() }
	partition := slices.IndexFunc(starts, emptied)
	switch {
	case !a.Log.retentionHidden || partition < 0 || len(a.archived) > 0:
		return firstCompleteDay(starts, a.Log.retention, a.Now), nil
	case a.Since == nil:
		return 0, exit.With(exit.Usage, fmt.Errorf("partition %d of %s is empty and the cluster does not report retention.ms, so the first complete day is unknown: "+
			"set --since to a day within the retention", partition, a.Log.Topic))
	default:
		return max(*a.Since, firstCompleteDay(slices.DeleteFunc(slices.Clone(starts), emptied), 0, a.Now)), nil
	}
}

// first returns the first day that must have an object. first is the first complete day of the log, with which a new
// archive begins.
//
// A lifecycle rule deletes objects in the order in which they were written. So a day that was rewritten, as for an
// erasure, outlives the next days. Days that are missing before the object that was written first have expired.
func (a *Archive) first(first Day, writtenAt map[Day]time.Time) Day {
	if len(a.archived) > 0 {
		writtenFirst := slices.MinFunc(a.archived, func(x, y Day) int { return writtenAt[x].Compare(writtenAt[y]) })
		first = max(a.archived[0], min(first, writtenFirst))
	}
	if a.Since != nil {
		first = max(first, *a.Since)
	}
	return first
}

// sayExpired names the missing days that [Archive.first] has passed over, because the cause may also be a loss.
func (a *Archive) sayExpired(first Day) {
	if len(a.archived) == 0 {
		return
	}
	var expired []Day
	for d := a.archived[0]; d < first; d++ {
		if !slices.Contains(a.archived, d) && (a.Since == nil || d >= *a.Since) {
			expired = append(expired, d)
		}
	}
	if len(expired) > 0 {
		a.Say("treating as expired, because they are missing before the file that was written first: %s", ranges(expired))
	}
}

// checkTopic rejects an archive of another topic: two deployments that share a folder would each skip the days
// that the other has written.
func (a *Archive) checkTopic(ctx context.Context) error {
	if len(a.archived) == 0 || a.AcceptOtherTopic {
		return nil
	}
	newest := a.archived[len(a.archived)-1]
	e, err := a.extent(ctx, newest)
	current := &Extent{Topic: a.Log.Topic, TopicID: a.Log.id}
	if err != nil || e == nil || current.sameLog(e) {
		return err
	}
	was := "the topic " + e.Topic + ", not from " + current.Topic
	if e.Topic == current.Topic {
		was = "a different topic named " + e.Topic + ", in another cluster or since deleted"
	}
	return exit.With(exit.Usage, fmt.Errorf(
		"%s was written from %s: use a separate directory or prefix for each deployment, or pass --accept-other-topic to continue in this one", a.Store.Name(newest), was))
}

// extent returns the stored extent of a day, or nil if the object or its metadata is missing.
func (a *Archive) extent(ctx context.Context, d Day) (*Extent, error) {
	if e, known := a.extents[d]; known || !slices.Contains(a.archived, d) {
		return e, nil
	}
	e, err := a.Store.Extent(ctx, d)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", a.Store.Name(d), err)
	}
	a.extents[d] = e
	return e, nil
}

// write writes the object of a day. It returns [sarama.ErrOffsetOutOfRange] if the log
// no longer has all of it.
func (a *Archive) write(ctx context.Context, d Day, starts []logStart, firstComplete Day) error {
	extent, err := a.extentOf(ctx, d, starts, firstComplete)
	if err != nil {
		return err
	}
	for has := ofRow; ; {
		err = a.writeObject(ctx, d, extent, has)
		lacked, again := errors.AsType[*lackedColumnsError](err) // usually at one of the first records
		if !again {
			return err
		}
		has = lacked.needed
	}
}

func (a *Archive) writeObject(ctx context.Context, d Day, extent *Extent, has columns) error {
	draft, err := a.Store.Create(d)
	if err != nil {
		return err
	}
	defer draft.Discard()
	object := newObject(draft, extent, has)
	done, of := int64(0), extent.records()
	for p, span := range extent.Spans {
		err := a.Log.read(ctx, int32(p), span, func(r *kafka.Record) error {
			if a.Progress != nil && object.records%1024 == 0 {
				a.Progress(d, done+r.Offset-span.From, of)
			}
			return object.add(r, int32(p))
		})
		if err != nil {
			return err
		}
		done += span.Till - span.From
	}
	if err := object.close(); err != nil {
		return err
	}
	size, err := draft.Publish(ctx)
	if err != nil {
		return err
	}
	a.extents[d] = extent
	unparsed := ""
	if object.unparsed > 0 {
		unparsed = fmt.Sprintf(", %d of them not summaries and stored unparsed", object.unparsed)
	}
	a.Say("%s: %d records%s, %.1f MB", a.Store.Name(d), object.records, unparsed, float64(size)/1e6)
	return nil
}

// extentOf computes the offsets of a day. A day begins where the previous day's object ends. That is the first
// record with a timestamp of that day or later, unless a record reached an idle partition after the previous
// day was written.
func (a *Archive) extentOf(ctx context.Context, d Day, starts []logStart, firstComplete Day) (*Extent, error) {
	extent := &Extent{Topic: a.Log.Topic, TopicID: a.Log.id, Spans: make([]Span, len(starts))}
	before, err := a.extent(ctx, d-1)
	if err != nil {
		return nil, err
	}
	if !extent.sameLog(before) && d < firstComplete { // without the previous object, only timestamps show whether the day is complete
		return nil, sarama.ErrOffsetOutOfRange
	}
	after, err := a.extent(ctx, d+1)
	if err != nil {
		return nil, err
	}
	for p := range extent.Spans {
		span := &extent.Spans[p]
		switch {
		case before == nil:
			span.From, err = a.Log.since(ctx, int32(p), d.Start())
		case extent.sameLog(before) && p < len(before.Spans):
			span.From = before.Spans[p].Till
		default: // no object has records of this partition
			span.From = starts[p].oldest
		}
		if err != nil {
			return nil, err
		}
		if span.From < starts[p].oldest {
			return nil, sarama.ErrOffsetOutOfRange
		}
		if extent.sameLog(after) && p < len(after.Spans) {
			span.Till = after.Spans[p].From
		} else if span.Till, err = a.Log.since(ctx, int32(p), (d + 1).Start()); err != nil {
			return nil, err
		}
		span.Till = max(span.From, span.Till)
	}
	return extent, nil
}

// truncatedError reports the days that retention has truncated. Every run fails with it until --since accepts
// the loss, because a single report is easily missed.
func (a *Archive) truncatedError(truncated []Day) error {
	if len(truncated) == 0 {
		return nil
	}
	return fmt.Errorf("%s no longer has all records of %s, which are not archived: to continue without them, pass --since=%s",
		a.Log.Topic, ranges(truncated), truncated[len(truncated)-1]+1)
}

// checkContinuity checks that each day up to last begins where the previous one ends, as far back as the log
// could still repair it.
func (a *Archive) checkContinuity(ctx context.Context, starts []logStart, last Day) error {
	var errs []error
	for d := last; ; d-- {
		second, err := a.extent(ctx, d)
		if err != nil {
			return err
		}
		if second == nil || !stillInLog(starts, second) {
			return errors.Join(errs...)
		}
		first, err := a.extent(ctx, d-1)
		if err != nil {
			return err
		}
		if found := discontinuities(first, second); len(found) > 0 {
			errs = append(errs, fmt.Errorf("%s does not start where the previous day ends: %s; remove it and run again",
				a.Store.Name(d), strings.Join(found, ", ")))
		}
	}
}
