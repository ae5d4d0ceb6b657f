package demo

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/cmd/internal/demo/mirror"
	"deliverystat/cmd/internal/service"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
	"deliverystat/operations/inspect/brokers"
)

// Topic has the topics of a real cluster, which the demo only reads.
type Topic struct {
	Names    []string
	Coverage mirror.Coverage
	Cluster  *brokers.Cluster
	Limit    mirror.Size
	Progress *terminal.Progress // nil without a terminal
	Repair   string             // says how to correct the profile
}

func (t *Topic) name() string { return strings.Join(t.Names, ", ") }

// follow copies the topic until ctx ends, and reports when the counts have caught up.
func (o *Options) follow(ctx context.Context, s *service.Service, cluster *brokers.Cluster, copied *mirror.Mirror) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return o.Topic.explain(copied.Run(ctx)) })
	group.Go(func() error {
		if err := o.awaitBacklog(ctx, s, copied); err != nil {
			return err
		}
		reading := s.Read()
		deliveries, err := o.account(ctx, cluster, reading.Counts)
		if err != nil {
			return err
		}
		o.loading.Store(false)
		if _, err := fmt.Fprint(o.Out, o.Topic.summary(copied.Backlog(), reading, deliveries)); err != nil {
			return fmt.Errorf("printing the counts: %w", err)
		}
		return nil
	})
	return group.Wait()
}

// explain adds the next step to the error that has ended the copying.
func (t *Topic) explain(err error) error {
	switch {
	case errors.Is(err, mirror.ErrFull):
		return fmt.Errorf("%w of %s records or %d MB, because it keeps all records in memory: start the demo again to count "+
			"the newest records, or count the whole topic with deliverystat serve (docs/start/first-day.md)",
			err, humanize.Thousands(t.Limit.Records), t.Limit.Bytes/1e6)
	case errors.Is(err, mirror.ErrChanged):
		return fmt.Errorf("%w: start the demo again", err)
	default:
		return err
	}
}

// progressLineInterval is the time between two lines of progress, if there is no terminal.
const progressLineInterval = 5 * time.Second

// awaitBacklog shows the progress until the counts reflect the backlog.
func (o *Options) awaitBacklog(ctx context.Context, s *service.Service, copied *mirror.Mirror) error {
	defer o.Topic.Progress.Clear()
	var printed time.Time
	return await(ctx, func() bool {
		age := s.Read().Age
		if age.Known && age.Staleness <= o.StaleAfter {
			return true
		}
		line := o.Topic.progress(copied.Backlog(), age.Lag)
		o.Topic.Progress.Show("%s", line)
		if o.Topic.Progress == nil && time.Since(printed) >= progressLineInterval {
			printed = time.Now()
			_, _ = fmt.Fprintln(o.Out, line) // progress is not worth failing for
		}
		return false
	})
}

func (t *Topic) progress(backlog mirror.Backlog, lag int64) string {
	if !backlog.Selected || lag < 0 {
		return fmt.Sprintf("Reading %s: %s records so far", t.name(), humanize.Thousands(backlog.Records))
	}
	counted := max(0, backlog.Records-lag)
	return fmt.Sprintf("Counting %s: %s of %s records", t.name(), humanize.Thousands(counted), humanize.Thousands(backlog.Records))
}

// summary says what has been counted, and what is missing.
func (t *Topic) summary(backlog mirror.Backlog, r service.Reading, deliveries string) string {
	var live int64
	for _, status := range r.Counts.All.Counts {
		live += status.Live
	}
	var b strings.Builder
	fmt.Fprintf(&b, "Caught up with %s after %s: %s. The demo keeps following new records.\n",
		t.name(), humanize.Count(backlog.Records, "record"), humanize.Count(live, "live delivery"))
	b.WriteString(deliveries)
	b.WriteString(t.starts(backlog))
	misread := len(r.Counts.Rejected) > 0
	for _, rejected := range r.Counts.Rejected {
		fmt.Fprintf(&b, "Rejected as %s: %s.\n", rejected.Reason, humanize.Count(rejected.Count, "event"))
	}
	for _, w := range r.Warnings {
		if w.Type == warnings.EventsRefused {
			continue // reported above, and its advice is for a deployment
		}
		misread = misread || w.Type == warnings.UnknownStatuses || w.Type == warnings.EventsIgnored
		fmt.Fprintf(&b, "Warning (%s): %s.\n", w.Type, w.Detail)
	}
	if misread {
		b.WriteString(t.Repair)
	}
	return b.String()
}

// starts says since when the topics have records.
func (t *Topic) starts(backlog mirror.Backlog) string {
	if len(backlog.Topics) == 1 {
		if backlog.Partial || t.Coverage.LacksDeliveries(&backlog) || backlog.Since.IsZero() { // a warning has the time, if there is one
			return ""
		}
		return "The topic starts at " + backlog.Since.UTC().Format(time.RFC3339) + ". Deliveries without a record since then are missing.\n"
	}
	var b strings.Builder
	for _, topic := range backlog.Topics {
		fmt.Fprintf(&b, "Topic %s: %s", topic.Name, humanize.Count(topic.Records, "record"))
		if !topic.Since.IsZero() {
			b.WriteString(" since " + topic.Since.UTC().Format(time.RFC3339))
		}
		b.WriteString(".\n")
	}
	b.WriteString("Deliveries without a record since then are missing.\n")
	return b.String()
}
