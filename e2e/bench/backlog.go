package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// backlog is the cost of processing a number of events.
type backlog struct {
	events int
	measurement
}

// backlogs compares the memory for a short and a long backlog of the same deliveries in a source.
// GOMEMLIMIT is not set, so nothing but the replica's own bounds limits it.
func (s *stage) backlogs(ctx context.Context, o options, r *results) error {
	c := throughSource("source", "native events with a profile", flatShape)
	for _, events := range []int{o.events, o.backlog} {
		topic := fmt.Sprintf("backlog-%d", len(r.backlogs))
		in, err := s.load(ctx, topic, c.shape, events, o.deliveries, o.repeats)
		if err != nil {
			return err
		}
		m, err := s.full(ctx, c, topic, in)
		if err = errors.Join(err, s.client.DeleteTopic(ctx, topic)); err != nil {
			return fmt.Errorf("a backlog of %d events: %w", events, err)
		}
		r.backlogs = append(r.backlogs, backlog{events, m})
	}
	return nil
}

func (r *results) writeBacklogs(b *strings.Builder) {
	if len(r.backlogs) == 0 {
		return
	}
	fmt.Fprintf(b, "\n## Memory and the length of a backlog\n\nNative events of %d deliveries in a source:\n\n", r.options.deliveries)
	b.WriteString("| waiting events | s | peak RSS MiB | ÷ the first |\n|---|---|---|---|\n")
	for _, l := range r.backlogs {
		fmt.Fprintf(b, "| %d | %.1f | %d | %.2f |\n", l.events, l.Wall.Seconds(), l.PeakRSS>>20, float64(l.PeakRSS)/float64(r.backlogs[0].PeakRSS))
	}
}
