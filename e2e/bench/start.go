package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
)

// readiness is the time and resources that a replica needed to catch up.
type readiness struct {
	Wall  time.Duration
	Usage process.Usage // of the replica
	Disk  int64         // bytes of its state directory
}

// tableStarts are the starts with one table.
type tableStarts struct {
	rows                  int
	alone, counts, listed []readiness   // the role processors; both roles until counts are exact, and until lists respond
	read                  time.Duration // by a bare consumer; of the largest table only
}

// starts measures how replicas with an empty disk restore ever larger tables, alternating between the
// processors role and both roles. The role counts is measured with the same tables.
func (s *stage) starts(ctx context.Context, o options, r *results) (err error) {
	const topic = "rows"
	in, err := s.loadRows(ctx, topic, o.rows[0])
	if err != nil {
		return err
	}
	first, err := s.install(ctx, topic, "--roles=processors")
	if err != nil {
		return err
	}
	var countsErr error // does not prevent the other starts
	defer func() { err = errors.Join(err, countsErr, first.close()) }()
	for i, rows := range o.rows {
		if err := first.Start(); err != nil {
			return err
		}
		if err := s.addRows(ctx, topic, in, rows-o.rows[max(0, i-1)]); err != nil {
			return err
		}
		if err := s.awaitCommitted(ctx, first.process(), first.group(), topic, 1); err != nil {
			return err
		}
		if countsErr == nil {
			countsErr = s.countsStarts(ctx, o.starts, first, topic, rows, in, r)
		}
		if err := first.Kill(); err != nil {
			return err
		}
		t := tableStarts{rows: rows}
		for range o.starts {
			alone, err := s.begin(ctx, topic, first.prefix, true, in)
			if err != nil {
				return fmt.Errorf("start of processors alone: %w", err)
			}
			both, err := s.begin(ctx, topic, first.prefix, false, in)
			if err != nil {
				return fmt.Errorf("start of both roles: %w", err)
			}
			t.alone, t.counts, t.listed = append(t.alone, alone[0]), append(t.counts, both[0]), append(t.listed, both[1])
			fmt.Printf("start with %d rows: %.2f s for processors alone; %.2f s for both roles, and %.2f s until lists are served\n",
				rows, alone[0].wall(), both[0].wall(), both[1].wall())
		}
		r.started = append(r.started, t)
	}
	r.started[len(r.started)-1].read, err = s.readTable(ctx, first.prefix+"latest-delivery-table")
	return err
}

func (r *results) writeStarts(b *strings.Builder) {
	if len(r.started) == 0 {
		return
	}
	smallest, largest := r.started[0], r.started[len(r.started)-1]
	fmt.Fprintf(b, "\n## Start with an empty disk\n\nFrom the start of the process to exact counts; all rows are live. "+
		"A bare consumer reads the table of %d rows in %.1f s.\n\n", largest.rows, largest.read.Seconds())
	var all []series[readiness]
	for _, t := range r.started {
		all = append(all, series[readiness]{name: fmt.Sprintf("%d rows, `--roles processors`", t.rows), runs: t.alone},
			series[readiness]{name: fmt.Sprintf("%d rows, both roles", t.rows), runs: t.counts},
			series[readiness]{name: fmt.Sprintf("%d rows, both roles, until lists are served", t.rows), runs: t.listed})
	}
	writeReadiness(b, "s", all)
	ratio := func(of, to []readiness) string { return spread("%.2f", ratios(of, to, readiness.wall)) }
	fmt.Fprintf(b, "\n| rows | lists ÷ counts | lists ÷ processors alone | time to counts, relative to %d rows |\n|---|---|---|---|\n", smallest.rows)
	for _, t := range r.started {
		fmt.Fprintf(b, "| %d | %s | %s | %s |\n", t.rows, ratio(t.listed, t.counts), ratio(t.listed, t.alone), ratio(t.counts, smallest.counts))
	}
}

// loadRows makes an input topic with one event for each of n deliveries. It uses several small markets, so
// that the expected counts do not need millions of deliveries in memory.
func (s *stage) loadRows(ctx context.Context, topic string, n int) (*workload, error) {
	first := min(n, marketRows)
	in, err := s.load(ctx, topic, direct, first, first, 0)
	if err != nil {
		return nil, err
	}
	return in, s.addRows(ctx, topic, in, n-first)
}

const marketRows = 500_000

// addRows produces one event for each of n new deliveries.
func (s *stage) addRows(ctx context.Context, topic string, in *workload, n int) (err error) {
	for ; n > 0 && err == nil; n -= marketRows {
		if err = in.open(min(n, marketRows), min(n, marketRows), 0); err == nil {
			err = s.produce(ctx, topic, in, min(n, marketRows))
		}
	}
	return err
}

// begin starts a replica of an installation on an empty disk, and returns what it took until its counts were
// exact, a few new events included; with both roles, also until it served a list.
func (s *stage) begin(ctx context.Context, topic, prefix string, processorsOnly bool, in *workload) (took []readiness, err error) {
	roles := "processors,api"
	if processorsOnly {
		roles = "processors"
	}
	one, err := s.replica("one", prefix, topic, "--roles="+roles)
	if err != nil {
		return nil, err
	}
	var sut system = &service{Replica: one, stage: s, prefix: prefix}
	if processorsOnly {
		if sut, err = newProcessors(sut.(*service)); err != nil {
			return nil, err
		}
		defer sut.(*processors).table.Close()
	}
	if err := one.WipeDisk(); err != nil {
		return nil, err
	}
	if err := s.produce(ctx, topic, in, 100); err != nil {
		return nil, err
	}
	want := in.truth()
	finish := s.startProfileAs(ctx, one, fmt.Sprintf("start-%d-%s", in.began, roles))
	began := time.Now()
	if err := one.Start(); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, one.Kill()) }()
	reach := func(what string, done func() (bool, error)) error {
		if err := until(ctx, one.Process(), what, done); err != nil {
			return err
		}
		wall := time.Since(began)
		usage, err1 := one.Process().Usage()
		disk, err2 := one.DiskBytes()
		took = append(took, readiness{wall, usage, disk})
		return errors.Join(err1, err2)
	}
	err = reach("exact counts", func() (bool, error) { return exact(ctx, sut, want) })
	if err == nil && !processorsOnly {
		err = reach("a list", func() (bool, error) {
			a, err := one.Get(ctx, "/v1/deliveries?limit=1")
			return a.Status == http.StatusOK, err
		})
	}
	if err != nil {
		return nil, err
	}
	return took, finish()
}

// readTable returns how long a bare consumer takes for a table that nobody writes.
func (s *stage) readTable(ctx context.Context, table string) (time.Duration, error) {
	for p := range int32(partitions) { // the consumer ends with the last record, not with a marker
		if _, err := s.client.Produce(ctx, kafka.Record{Topic: table, Partition: p, Key: []byte("end")}); err != nil {
			return 0, err
		}
	}
	m, err := s.floor(ctx, floors[0], table)
	return m.Wall, err
}
