package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// firstBacklogs measures new installations on four days of input, so that three quarters of its deliveries are evicted.
// Then it measures as many deliveries in four weeks, in which each ID is used four times.
func (b *endingsBench) firstBacklogs(ctx context.Context) error {
	for _, backlog := range []struct {
		name string
		of   deliveryKind
		days int
	}{{"four days", meals, 4}, {"four weeks with weekly reuse", weeklyMeals, 28}} {
		perDay := b.perDay / 3 / backlog.days
		if err := b.newInput(ctx, fmt.Sprint("first-", backlog.days), backlog.of, perDay, backlog.days); err != nil {
			return err
		}
		events, err := b.in.advance(ctx, b.client, backlog.days*perDay)
		if err != nil {
			return err
		}
		// An ending that one epoch writes and takes back leaves a single record, so only the last ones are certain.
		evictions := min(backlog.days-1, 6) * perDay
		err = b.throughputs(ctx, "a backlog of "+backlog.name+", from empty tables", evictions, func() (int, error) { return events, b.install(ctx) })
		if err != nil {
			return err
		}
	}
	return nil
}

// lateEvents measures a backlog with one further event for each delivery of a day that was evicted long ago.
func (b *endingsBench) lateEvents(ctx context.Context) error {
	days := b.rounds + 2
	if err := b.newInput(ctx, "late", meals, b.perDay, days); err != nil {
		return err
	}
	if _, err := b.in.advance(ctx, b.client, days*b.perDay); err != nil {
		return err
	}
	if err := b.install(ctx); err != nil {
		return err
	}
	for _, r := range b.both {
		if _, err := b.startAndCatchUp(ctx, r.Replica); err != nil {
			return err
		}
		if err := errors.Join(awaitIdle(ctx, r.Replica), stopReplica(r.Replica)); err != nil {
			return err
		}
	}
	return b.throughputs(ctx, "late events of evicted deliveries", b.perDay, func() (int, error) {
		return b.perDay, b.in.sendLate(ctx, b.client, b.perDay)
	})
}

// backlogs measures the six hours of input that follow a restart. They evict only rows that were restored.
func (b *endingsBench) backlogs(ctx context.Context) error {
	deliveries := b.perDay / 4
	return b.throughputs(ctx, "a backlog of six hours, after a restart", deliveries, func() (int, error) { return b.in.advance(ctx, b.client, deliveries) })
}

// throughputs measures from the recovery of the partitions until the counts reflect the events that prepare
// returns. It fails unless both installations have the same counts, and about so many rows were evicted.
func (b *endingsBench) throughputs(ctx context.Context, name string, evictions int, prepare func() (events int, err error)) error {
	var events int
	var first *replica.Counts // of the pair
	var before []int64        // end offsets of the endings
	return b.pairs(b.rounds, func() (err error) {
		first = nil
		if events, err = prepare(); err == nil {
			before, err = b.client.Ends(ctx, b.endingsTopic(), kafka.Committed)
		}
		return err
	}, func(r *service) ([]float64, error) {
		if err := r.start(ctx); err != nil {
			return nil, err
		}
		finish, began := r.stage.startProfileAs(ctx, r, r.prefix+time.Now().Format("150405")), time.Now()
		from, err1 := r.usage()
		counts, err2 := b.caughtUp(ctx, r.Replica)
		took := time.Since(began)
		err3 := awaitIdle(ctx, r.Replica) // the CPU time includes the compactions that the backlog has begun
		to, err4 := r.usage()
		if err := errors.Join(err1, err2, err3, err4, finish(), stopReplica(r.Replica)); err != nil {
			return nil, err
		}
		if first != nil && (!maps.Equal(first.Counts, counts.Counts) || !maps.Equal(first.Closed, counts.Closed)) {
			return nil, fmt.Errorf("the counts differ: %v and %v, closed %v and %v", first.Counts, counts.Counts, first.Closed, counts.Closed)
		}
		first = &counts
		after, err := b.client.Ends(ctx, b.endingsTopic(), kafka.Committed)
		if written := sum(after) - sum(before); err == nil && r == b.both[1] && written < int64(evictions/2) {
			err = fmt.Errorf("%d endings were written, want about %d", written, evictions)
		}
		return []float64{float64(events) / 1000 / took.Seconds(), (to.CPU - from.CPU).Seconds()}, err
	}, "1,000 events/s of "+name, "its CPU time, s")
}
