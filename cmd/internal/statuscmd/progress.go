package statuscmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/warningscmd"
	"deliverystat/codecs"
	"deliverystat/internal/health/ledger"
	"deliverystat/internal/health/warnings"
	"deliverystat/internal/kafkaio/kafkaapi"
	"deliverystat/internal/plural"
	"deliverystat/processors/audit"
	"deliverystat/processors/kafka"
)

const (
	// catchUpTime is far longer than healthy processors need for a record, apart from their commit intervals.
	catchUpTime  = 5 * time.Second
	pollInterval = 100 * time.Millisecond
)

// watch follows how the records are processed that a topic had when the command began. A single reading cannot tell
// a backlog from the records that are always on their way.
type watch struct {
	source   string               // "" for the input
	backlog  *warningscmd.Backlog // nil if the topic cannot be read
	firstLag int64
	lag      int64
	status   codecs.SourceStatus // only of a source
}

// update measures the lag. Only the input needs counted, the partitions in the checkpoint row of the counts.
func (w *watch) update(counted []codecs.PartitionCounts) error {
	next, err := w.backlog.Next(counted)
	if err != nil {
		return err
	}
	w.lag = 0
	for p, r := range w.backlog.Ranges {
		w.lag += r.Lag(next[p])
	}
	w.firstLag = max(w.firstLag, w.lag)
	return nil
}

// watchProgress watches the sources and the input until they have caught up, or for a few seconds. The input is last.
func (in *inspection) watchProgress(ctx context.Context) (all []*watch, err error) {
	counted, err := in.countedPartitions(ctx)
	if err != nil {
		return nil, err
	}
	sources := slices.Concat(in.settings.Names(), ledger.Sources(counted))
	slices.Sort(sources)
	for _, source := range slices.Compact(sources) {
		w, err := in.watchSource(ctx, source)
		if err != nil {
			return nil, fmt.Errorf("reading the progress of source %s: %w", source, err)
		}
		all = append(all, w)
	}
	if err := in.awaitCaughtUp(ctx, all...); err != nil {
		return nil, err
	}
	// The end of the input is read only now, because the records that have left a source may still wait in the input.
	input := &watch{}
	input.backlog, err = warningscmd.ReadBacklog(ctx, in.cluster.Client, in.topics, "")
	if err != nil {
		return nil, fmt.Errorf("reading the offsets of %s: %w", in.topics.Events, err)
	}
	if err := in.poll(ctx, input); err != nil {
		return nil, err
	}
	return append(all, input), in.awaitCaughtUp(ctx, input)
}

func (in *inspection) countedPartitions(ctx context.Context) ([]codecs.PartitionCounts, error) {
	return (&audit.Source{Client: in.cluster.Client, Topics: in.topics}).CountedPartitions(ctx)
}

func (in *inspection) watchSource(ctx context.Context, source string) (w *watch, err error) {
	w = &watch{source: source, status: codecs.SourceStatus{Topic: source, State: codecs.SourceConsuming}}
	w.backlog, err = warningscmd.ReadBacklog(ctx, in.cluster.Client, in.topics, source)
	if err == nil {
		err = w.update(nil)
	}
	var unassigned []int32
	var settled bool
	if err == nil {
		unassigned, settled, err = w.backlog.Reader.Unassigned(len(w.backlog.Ranges))
	}
	switch {
	case kafkaapi.Forbidden(err):
		w.status.State, w.backlog = codecs.SourceUnauthorized, nil
	case errors.As(err, new(*kafka.TopicError)):
		w.status.State, w.backlog = codecs.SourceNotFound, nil
	case err != nil:
		return nil, err
	case settled && len(unassigned) > 0 && !in.stopped():
		w.status.State, w.status.Partitions = codecs.SourceUnassigned, unassigned
	}
	return w, nil
}

// pending reports whether the topic has records that a running processor should have processed by now.
func (w *watch) pending() bool {
	return w.backlog != nil && w.lag > 0 && w.status.State != codecs.SourceUnassigned
}

func (in *inspection) awaitCaughtUp(ctx context.Context, all ...*watch) error {
	if in.stopped() {
		return nil
	}
	deadline := time.Now().Add(catchUpTime + 2*in.settings.CommitInterval)
	for slices.ContainsFunc(all, (*watch).pending) && time.Now().Before(deadline) {
		if err := kafka.Pause(ctx, pollInterval); err != nil {
			return err
		}
		for _, w := range all {
			if !w.pending() {
				continue
			}
			if err := in.poll(ctx, w); err != nil {
				return err
			}
		}
	}
	return nil
}

func (in *inspection) poll(ctx context.Context, w *watch) error {
	if w.source != "" {
		return w.update(nil)
	}
	counted, err := in.countedPartitions(ctx)
	if err != nil {
		return err
	}
	return w.update(counted)
}

// checkProgress reports each topic, and adds the states of the sources to the facts, from which their warnings follow.
func (in *inspection) checkProgress(all []*watch, facts *warnings.Facts) {
	for _, w := range all {
		progress, newest := topicProgress{Topic: in.topics.Events}, facts.Counts.EventTime
		if w.source != "" {
			progress.Topic, newest = w.source, facts.Counts.EventTimes[w.source]
		}
		if w.backlog != nil {
			progress.Lag = &w.lag
		}
		if newest != 0 && newest != codecs.None {
			progress.NewestEvent = new(time.Unix(0, newest).UTC())
		}
		if w.source == "" {
			in.report.Input = &progress
		} else {
			in.report.Sources = append(in.report.Sources, progress)
			facts.Sources = append(facts.Sources, w.status)
		}
		if w.pending() && !in.stopped() {
			in.checkBacklog(w, progress.Topic, facts)
		}
	}
}

// checkBacklog accepts a backlog that shrinks, as long as responses are not stale.
func (in *inspection) checkBacklog(w *watch, topic string, facts *warnings.Facts) {
	const advice = ": check that the replicas are running and ready; the partitions of a stopped replica move after --session-timeout"
	unread := "topic " + topic + " has " + plural.Count(w.lag, "unprocessed record")
	switch {
	case w.lag == w.firstLag:
		in.addProblem(behind, unread+", and the processors do not advance"+advice, in.readiness())
	case facts.ReadUntil == nil || facts.Now.Sub(facts.ReadUntil(w.source)) > in.settings.StaleAfter:
		in.addProblem(behind, unread+", so the counts are stale: let the processors catch up", in.parsed.NextCommand("status"))
	}
}
