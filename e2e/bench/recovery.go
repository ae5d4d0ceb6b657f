package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
)

// recovery kills a system in the middle of its input, starts it again and measures the
// time from that start until its counts are exact.
type recovery struct {
	what string
	wipe bool // it loses its disk
}

// outcome is the result of a recovery.
type outcome struct {
	took time.Duration // until the counts were exact
	off  int64         // the remaining error, in deliveries, if they never were
}

func (o outcome) String() string {
	if o.off > 0 {
		return fmt.Sprintf("never: off by %d", o.off)
	}
	return fmt.Sprintf("%.2f", o.took.Seconds())
}

// giveUpAfter is how long wrong counts must stay unchanged to be final. It exceeds the time for which the
// killed process's open transactions can delay the counts.
const giveUpAfter = 30 * time.Second

// settledAfter replaces giveUpAfter for a peer that has nothing left to process.
const settledAfter = 5 * time.Second

func (s *stage) recoveries(ctx context.Context, o options, r *results) error {
	timed, err := r.available(ctx, o.timed)
	if err != nil {
		return err
	}
	o.timed = slices.DeleteFunc(timed, func(c contestant) bool { return c.shape != direct })
	const topic = "killed"
	in, err := s.load(ctx, topic, direct, o.killEvents, o.killEvents/eventsEach, 0)
	if err != nil {
		return err
	}
	for _, what := range []recovery{
		{fmt.Sprintf("kill -9 in the middle of %d events, same disk", o.killEvents), false},
		{fmt.Sprintf("kill -9 in the middle of %d events, empty disk", o.killEvents), true},
	} {
		if err := s.recoverAll(ctx, o, topic, what, in, r); err != nil {
			return err
		}
	}
	return nil
}

func (s *stage) recoverAll(ctx context.Context, o options, topic string, what recovery, in *workload, r *results) error {
	all := recovered{what: what.what}
	for _, c := range o.timed {
		system := series[outcome]{name: c.name}
		for range o.kills {
			out, err := try(ctx, c, func() (outcome, error) { return s.recover(ctx, c, topic, what.wipe, in) })
			if err != nil {
				return fmt.Errorf("%s, %s: %w", c.name, what.what, err)
			}
			system.runs = append(system.runs, out)
			fmt.Printf("%s: %-40s exact after s: %s\n", what.what, c.name, out)
		}
		all.systems = append(all.systems, system)
	}
	r.recoveries = append(r.recoveries, all)
	return nil
}

func (s *stage) recover(ctx context.Context, c contestant, topic string, wipe bool, in *workload) (out outcome, err error) {
	sut, err := c.install(ctx, s, topic)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, sut.close()) }()
	if err := sut.start(ctx); err != nil {
		return out, err
	}
	if err := s.awaitCommitted(ctx, sut.process(), sut.group(), topic, 0.45); err != nil {
		return out, err
	}
	if err := sut.process().Kill(); err != nil {
		return out, err
	}
	if wipe {
		if err := sut.wipeDisk(); err != nil {
			return out, err
		}
	}
	// The counts are exact only after the restarted system has read these.
	if err := s.produce(ctx, topic, in, 100); err != nil {
		return out, err
	}
	want := in.truth()
	finish := s.startProfile(ctx, sut)
	began := time.Now()
	if err := sut.start(ctx); err != nil {
		return out, err
	}
	var last map[string]int64
	changed := began
	err = until(ctx, sut.process(), "exact counts", func() (bool, error) {
		got, err := sut.counts(ctx)
		if err != nil {
			return false, err
		}
		if out.off = off(got, want); out.off > 0 && !maps.Equal(got, last) {
			last, changed = got, time.Now()
		}
		unchanged := time.Since(changed)
		if out.off == 0 || unchanged > giveUpAfter {
			return true, nil
		}
		if p, ok := sut.(*peer); ok && unchanged > settledAfter {
			return p.drained(ctx)
		}
		return false, nil
	})
	out.took = time.Since(began)
	return out, errors.Join(err, finish())
}

// awaitCommitted waits until a group has committed a share of the input.
func (s *stage) awaitCommitted(ctx context.Context, p *process.Process, group, topic string, share float64) error {
	ends, err := s.client.Ends(ctx, topic, kafka.Committed)
	if err != nil {
		return err
	}
	want := int64(share * float64(sum(ends)))
	return until(ctx, p, "committed offsets", func() (bool, error) {
		offsets, err := s.client.Offsets(ctx, group, topic, partitions)
		if err != nil {
			return false, err
		}
		return sum(offsets) >= want, nil
	})
}

func sum(offsets []int64) (total int64) {
	for _, o := range offsets {
		total += max(0, o) // -1 is none
	}
	return total
}
