package status

import (
	"context"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/deployment"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/kafka"
	"deliverystat/kafka/sourceprogress"
	"deliverystat/model"
)

// catchUpTime is far longer than healthy processors need for a record, apart from their commit intervals and a backlog.
const catchUpTime = 5 * time.Second

// watch follows how the records are processed that a topic had when the command began. A single reading cannot tell
// a backlog from the records that are always on their way.
type watch struct {
	source   string              // "" for the input
	backlog  *deployment.Backlog // nil if the topic cannot be read
	firstLag int64
	lag      int64
	consumed bool // a running processor has all partitions
}

// update measures the lag. Only the input needs counted, the partitions in the checkpoint row of the counts.
func (w *watch) update(counted []model.PartitionCounts) error {
	next, err := w.backlog.Next(counted)
	if err != nil {
		return err
	}
	w.lag = sourceprogress.Lag(w.backlog.Ranges, next)
	w.firstLag = max(w.firstLag, w.lag)
	return nil
}

// watchProgress watches the sources and the input until they have caught up, or for a few seconds. The input is last.
func (in *inspection) watchProgress(ctx context.Context) (all []*watch, err error) {
	sources, err := in.reader.ReadSources(ctx)
	if err != nil {
		return nil, err
	}
	for _, source := range sources {
		consumed := !in.stopped() && source.Status.State != model.SourceUnassigned
		all = append(all, &watch{source: source.Status.Topic, backlog: source.Backlog, consumed: consumed})
	}
	waiter := &waiter{commitInterval: in.settings.CommitInterval, poll: in.poll}
	if err := waiter.awaitCaughtUp(ctx, all...); err != nil {
		return nil, err
	}
	// The end of the input is read only now, because the records that have left a source may still wait in the input.
	input := &watch{consumed: !in.stopped()}
	input.backlog, err = in.reader.ReadBacklog(ctx, "")
	if err != nil {
		return nil, fmt.Errorf("reading the offsets of %s: %w", in.topics.Events, err)
	}
	return append(all, input), waiter.awaitInput(ctx, input)
}

// pending reports whether the topic has records that a running processor should have processed by now.
func (w *watch) pending() bool { return w.consumed && w.lag > 0 }

// standsStill reports whether none of the pending records has been processed while the command waited.
func (w *watch) standsStill() bool { return w.pending() && w.lag == w.firstLag }

// waiter gives the processors time to catch up.
type waiter struct {
	commitInterval time.Duration
	poll           func(context.Context, *watch) error // updates the watch
}

// awaitInput waits a second time if nothing has advanced. In a backlog, one epoch and its commit take longer than catchUpTime.
func (r *waiter) awaitInput(ctx context.Context, input *watch) error {
	if err := r.awaitCaughtUp(ctx, input); err != nil || !input.standsStill() {
		return err
	}
	return r.awaitCaughtUp(ctx, input)
}

func (r *waiter) awaitCaughtUp(ctx context.Context, all ...*watch) error {
	awaited := slices.DeleteFunc(slices.Clone(all), func(w *watch) bool { return w.backlog == nil })
	wait := sourceprogress.Wait{Timeout: catchUpTime + 2*r.commitInterval}
	_, err := wait.Until(ctx, func() (int64, error) {
		for _, w := range awaited {
			if err := r.poll(ctx, w); err != nil {
				return 0, fmt.Errorf("reading the progress of %s: %w", w.backlog.Reader.Topic, err)
			}
		}
		awaited = slices.DeleteFunc(awaited, func(w *watch) bool { return !w.pending() && len(w.backlog.Open) == 0 })
		return int64(len(awaited)), nil
	})
	return err
}

func (in *inspection) poll(ctx context.Context, w *watch) (err error) {
	w.backlog.Open, err = w.backlog.Reader.StillOpen(ctx, w.backlog.Open)
	if err != nil {
		return err
	}
	if w.source != "" {
		return w.update(nil)
	}
	counted, err := in.reader.CountedPartitions(ctx)
	if err != nil {
		return err
	}
	if err := in.findExcess(counted, w.backlog.Ranges); err != nil {
		return err
	}
	return w.update(counted)
}

// findExcess corrects the partitions that are counted beyond the end of the input, whose new records would look processed.
// No processor has noticed that loss yet.
func (in *inspection) findExcess(counted []model.PartitionCounts, ranges []sourceprogress.Range) error {
	for i := range counted[:min(len(counted), len(ranges))] {
		c := &counted[i]
		if c.Position-c.Excess <= ranges[i].End {
			continue
		}
		// A range ends before transaction markers, and before the records that have arrived since.
		end, err := (&kafka.Log{Client: in.cluster.Client, Topic: in.topics.Events, Partition: c.Partition}).End()
		if err != nil {
			return err
		}
		if c.Position-c.Excess <= end {
			continue
		}
		c.Excess = c.Position // the partition will be read from the beginning
	}
	return nil
}

// checkProgress reports each topic.
func (in *inspection) checkProgress(all []*watch, facts *warnings.Facts) {
	for _, w := range all {
		progress, newest := topicProgress{Topic: in.topics.Events}, facts.Counts.EventTime
		if w.source != "" {
			progress.Topic, newest = w.source, facts.Counts.EventTimes[w.source]
		}
		if w.backlog != nil {
			progress.Lag = &w.lag
		}
		if w.backlog != nil && (w.source != "" || !in.blocked) {
			in.checkTransactions(w.backlog)
		}
		if newest != 0 && newest != model.None {
			progress.NewestEvent = new(time.Unix(0, newest).UTC())
		}
		if w.source == "" {
			in.report.Input = &progress
		} else {
			in.report.Sources = append(in.report.Sources, progress)
		}
		if w.pending() && !in.blocked {
			in.checkBacklog(w, progress.Topic, facts)
		}
	}
}

// checkTransactions names a transaction that has stayed open while the command waited. Some producers commit only once a
// minute, so only a hanging transaction is a problem. One line suffices, because a transaction spans many partitions.
func (in *inspection) checkTransactions(b *deployment.Backlog) {
	for _, t := range b.Open {
		if slices.Contains(b.Hanging, t) {
			in.addProblem(openTransaction, (&sourceprogress.BlockedError{Transaction: t}).Error(), in.describeProducers(t))
			return
		}
	}
	if len(b.Open) > 0 {
		in.addNotes(b.Open[0].String() + ", so the counts and the lag do not include those records yet")
	}
}

// checkBacklog accepts a backlog that shrinks, as long as responses are not stale.
func (in *inspection) checkBacklog(w *watch, topic string, facts *warnings.Facts) {
	const advice = ": check that the replicas are running and ready; the partitions of a stopped replica move after --session-timeout"
	unread := "topic " + topic + " has " + humanize.Count(w.lag, "unprocessed record")
	switch {
	case w.lag == w.firstLag:
		in.addProblem(behind, unread+", and the processors do not advance"+advice, in.readiness())
	case facts.ReadUntil == nil || facts.Now.Sub(facts.ReadUntil(w.source)) > in.settings.StaleAfter:
		in.addProblem(behind, unread+", so the counts are stale: let the processors catch up", in.parsed.NextCommand("status"))
	}
}
