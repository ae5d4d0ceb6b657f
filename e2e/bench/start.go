package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
)

// standing is what it took a replica to stand where it has to.
type standing struct {
	Wall  time.Duration
	Usage process.Usage // of the replica
	Disk  int64         // bytes of its state directory
}

// starts has replicas without a disk begin with a table of many rows, which one has
// filled before: in turn with the role processors alone, and with both.
func (s *stage) starts(ctx context.Context, o options, r *results) (err error) {
	const topic = "rows"
	in, err := s.loadRows(ctx, topic, o.rows)
	if err != nil {
		return err
	}
	first, err := s.install(ctx, topic, "--roles=processors")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, first.close()) }()
	if err := first.start(ctx); err != nil {
		return err
	}
	if err := s.awaitCommitted(ctx, first.process(), first.group(), topic, 1); err != nil {
		return err
	}
	if err := first.Kill(); err != nil {
		return err
	}
	r.started = []series[standing]{{name: "`--roles processors`"}, {name: "both roles"}, {name: "both roles, until lists answer too"}}
	for range o.starts {
		alone, err := s.begin(ctx, topic, first.prefix, true, in)
		if err != nil {
			return fmt.Errorf("start of processors alone: %w", err)
		}
		both, err := s.begin(ctx, topic, first.prefix, false, in)
		if err != nil {
			return fmt.Errorf("start of both roles: %w", err)
		}
		for i, took := range append(alone, both...) {
			r.started[i].runs = append(r.started[i].runs, took)
			fmt.Printf("start with %d rows, %-34s %6.2f s, %6.2f s CPU, %5d MiB, %5d MiB on disk\n", o.rows, r.started[i].name,
				took.Wall.Seconds(), took.Usage.CPU.Seconds(), took.Usage.PeakRSS>>20, took.Disk>>20)
		}
	}
	r.tableRead, err = s.readTable(ctx, first.prefix+"latest-delivery-table")
	return err
}

// loadRows makes an input topic with one event for each of n deliveries. Its markets
// are small: nobody has to remember millions of deliveries to tell the truth.
func (s *stage) loadRows(ctx context.Context, topic string, n int) (*input, error) {
	const most = 500_000
	in, err := s.load(ctx, topic, direct, min(n, most), min(n, most), 0)
	for left := n - most; left > 0 && err == nil; left -= most {
		if err = in.open(min(left, most), min(left, most), 0); err == nil {
			err = s.produce(ctx, topic, in, min(left, most))
		}
	}
	return in, err
}

// begin starts a replica of an installation on an empty disk, and returns what it took until its
// counts were exact, a few new events included; with both roles, also until it answered a list.
func (s *stage) begin(ctx context.Context, topic, prefix string, processorsOnly bool, in *input) (took []standing, err error) {
	var flags []string
	if processorsOnly {
		flags = append(flags, "--roles=processors")
	}
	one, err := s.replica("one", prefix, topic, flags...)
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
	finish := s.startProfile(ctx, sut)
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
		took = append(took, standing{wall, usage, disk})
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
