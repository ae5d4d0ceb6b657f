package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/base/exit"
	"deliverystat/processors/kafka"
)

// Margin is how long after its end a day counts as finished. Records are stamped
// by who writes them, a moment before they are in the log.
const Margin = 15 * time.Minute

// Archive writes the days that are missing.
type Archive struct {
	Log   *Log
	Store Store
	Now   time.Time
	// Since, if not nil, is the first day that matters: what is missing before it
	// is not looked for.
	Since *Day
	// AcceptOtherTopic goes on with objects that were written from another topic.
	AcceptOtherTopic bool
	// Say is told what was done, a line each.
	Say func(format string, args ...any)
	// Progress is told how far the object of a day is, in offsets.
	Progress func(d Day, done, of int64)

	kept    []Day           // when the run began
	extents map[Day]*Extent // that were read or written
}

// Run writes the days that are missing, the oldest first. It returns an error if a
// day can not be written whole any more, or if objects do not join, after it has
// written all others.
func (a *Archive) Run(ctx context.Context) error {
	a.extents = map[Day]*Extent{}
	var err error
	if a.kept, err = a.Store.Days(ctx); err != nil {
		return err
	}
	if err := a.checkTopic(ctx); err != nil {
		return err
	}
	begin, err := a.Log.beginnings(ctx)
	if err != nil {
		return err
	}
	whole, err := a.firstWhole(begin)
	if err != nil {
		return err
	}
	first, ever := firstDay(begin)
	if !ever {
		a.Say("%s has no records", a.Log.Topic)
		return nil
	}
	last := DayOf(a.Now.Add(-Margin)) - 1
	if first = a.first(max(first, whole)); first > last {
		a.Say("nothing to do: the first day is %s, which is complete at %s",
			first, (first + 1).Start().Add(Margin).Format("2006-01-02 15:04 UTC"))
		return nil
	}
	if len(a.kept) == 0 {
		a.Say("nothing is archived yet: starting with %s, the first full day of %s", first, a.Log.Topic)
	}
	var cut []Day
	written := 0
	for d := first; d <= last; d++ {
		if slices.Contains(a.kept, d) {
			continue
		}
		err := a.write(ctx, d, begin, whole)
		if errors.Is(err, sarama.ErrOffsetOutOfRange) {
			cut = append(cut, d)
			continue
		}
		if err != nil {
			return fmt.Errorf("writing %s: %w", a.Store.Name(d), err)
		}
		written++
	}
	if written+len(cut) == 0 {
		a.Say("nothing to do: the last complete day is %s", last)
	}
	return errors.Join(a.lost(cut), a.joined(ctx, begin, last))
}

// firstWhole returns the first day of which no record was deleted. If the retention is hidden, an
// emptied partition may have lost records until now, and a new archive would never begin.
func (a *Archive) firstWhole(begin []beginning) (Day, error) {
	emptied := func(b beginning) bool { return b.oldest > 0 && b.first.IsZero() }
	partition := slices.IndexFunc(begin, emptied)
	switch {
	case !a.Log.ageHidden || partition < 0 || len(a.kept) > 0:
		return firstWhole(begin, a.Log.age, a.Now), nil
	case a.Since == nil:
		return 0, exit.With(exit.Usage, fmt.Errorf("partition %d of %s is empty and the cluster does not report retention.ms, so the first complete day is unknown: "+
			"set --since to a day within the retention", partition, a.Log.Topic))
	default:
		return max(*a.Since, firstWhole(slices.DeleteFunc(slices.Clone(begin), emptied), 0, a.Now)), nil
	}
}

// first returns the first day that has to have an object, if the log could begin with
// the given one.
func (a *Archive) first(first Day) Day {
	if len(a.kept) > 0 {
		first = a.kept[0]
	}
	if a.Since != nil {
		first = max(first, *a.Since)
	}
	return first
}

// checkTopic makes sure that the objects are ours: two deployments that share a
// folder would each take the days of the other for their own.
func (a *Archive) checkTopic(ctx context.Context) error {
	if len(a.kept) == 0 || a.AcceptOtherTopic {
		return nil
	}
	newest := a.kept[len(a.kept)-1]
	e, err := a.extent(ctx, newest)
	ours := &Extent{Topic: a.Log.Topic, TopicID: a.Log.id}
	if err != nil || e == nil || ours.sameLog(e) {
		return err
	}
	was := "the topic " + e.Topic + ", not from " + ours.Topic
	if e.Topic == ours.Topic {
		was = "a different topic named " + e.Topic + ", in another cluster or since deleted"
	}
	return exit.With(exit.Usage, fmt.Errorf(
		"%s was written from %s: use a separate directory or prefix for each deployment, or pass --accept-other-topic to continue in this one", a.Store.Name(newest), was))
}

// extent returns what the object of a day holds, nil if there is none or it does
// not say.
func (a *Archive) extent(ctx context.Context, d Day) (*Extent, error) {
	if e, known := a.extents[d]; known || !slices.Contains(a.kept, d) {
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
func (a *Archive) write(ctx context.Context, d Day, begin []beginning, whole Day) error {
	extent, err := a.cutOut(ctx, d, begin, whole)
	if err != nil {
		return err
	}
	draft, err := a.Store.Create(d)
	if err != nil {
		return err
	}
	defer draft.Discard()
	object := newObject(draft, extent)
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
	strange := ""
	if object.strange > 0 {
		strange = fmt.Sprintf(", %d of them not summaries and stored unparsed", object.strange)
	}
	a.Say("%s: %d records%s, %.1f MB", a.Store.Name(d), object.records, strange, float64(size)/1e6)
	return nil
}

// cutOut returns what of the log belongs to a day. It begins where the day before
// ends, which is the first record that is stamped that day or later: unless one came
// to a quiet partition when the day before was written already.
func (a *Archive) cutOut(ctx context.Context, d Day, begin []beginning, whole Day) (*Extent, error) {
	extent := &Extent{Topic: a.Log.Topic, TopicID: a.Log.id, Spans: make([]Span, len(begin))}
	before, err := a.extent(ctx, d-1)
	if err != nil {
		return nil, err
	}
	if !extent.sameLog(before) && d < whole { // nothing but the times of records tells whether it is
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
		default: // no object has anything of it
			span.From = begin[p].oldest
		}
		if err != nil {
			return nil, err
		}
		if span.From < begin[p].oldest {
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

// lost says which days can not be written any more.
func (a *Archive) lost(cut []Day) error {
	if len(cut) == 0 {
		return nil
	}
	slices.Sort(cut)
	return fmt.Errorf("%s no longer has all records of %s, which are not archived: to continue without them, pass --since=%s",
		a.Log.Topic, ranges(cut), cut[len(cut)-1]+1)
}

// joined checks that each day up to last begins where the one before it ends, as far
// back as the log could still mend it.
func (a *Archive) joined(ctx context.Context, begin []beginning, last Day) error {
	var errs []error
	for d := last; ; d-- {
		second, err := a.extent(ctx, d)
		if err != nil {
			return err
		}
		if second == nil || !reaches(begin, second) {
			return errors.Join(errs...)
		}
		first, err := a.extent(ctx, d-1)
		if err != nil {
			return err
		}
		if found := faults(first, second); len(found) > 0 {
			errs = append(errs, fmt.Errorf("%s does not start where the previous day ends: %s; remove it and run again",
				a.Store.Name(d), strings.Join(found, ", ")))
		}
	}
}
