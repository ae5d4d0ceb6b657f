package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"deliverystat/e2e/replica"
)

// takeoverKind is one kind of takeover.
type takeoverKind struct {
	name  string
	flags []string // of the replicas
	// warm reports whether a replica that owns half of a group's partitions has finished preparing for a
	// takeover.
	warm func(ctx context.Context, r *replica.Replica, group string) bool
}

var takeoverKinds = []takeoverKind{
	{"`--roles processors`", []string{"--roles=processors"}, func(context.Context, *replica.Replica, string) bool { return true }},
	{"`--roles processors --standby`", []string{"--roles=processors", "--standby"}, func(ctx context.Context, r *replica.Replica, group string) bool {
		n, err := r.StandbyPartitions(ctx, group)
		return err == nil && n == partitions/2
	}},
	{"both roles", nil, func(ctx context.Context, r *replica.Replica, _ string) bool {
		ready, _ := r.Ready(ctx)
		return ready
	}},
}

// takeovers kills one of two replicas that share a table of many rows. The table is
// filled once, for all kinds.
func (s *stage) takeovers(ctx context.Context, o options, r *results) (err error) {
	const topic = "takeover"
	in, err := s.loadRows(ctx, topic, o.takeoverRows)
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
	for _, kind := range takeoverKinds {
		r.takeovers = append(r.takeovers, series[readiness]{name: kind.name})
	}
	for range o.takeovers {
		for i, kind := range takeoverKinds {
			took, err := s.takeover(ctx, topic, first.prefix, kind, in)
			if err != nil {
				return fmt.Errorf("takeover with %s: %w", kind.name, err)
			}
			r.takeovers[i].runs = append(r.takeovers[i].runs, took)
			fmt.Printf("takeover with %-32s %.2f s; the other had used %.2f s CPU, %d MiB, %d MiB on disk\n", kind.name,
				took.Wall.Seconds(), took.Usage.CPU.Seconds(), took.Usage.PeakRSS>>20, took.Disk>>20)
		}
	}
	return s.command(ctx, "verify", "--topic-prefix="+first.prefix, "--events-topic="+topic)
}

// takeover starts replica one on its previous disk and replica two on an empty one, and kills one when two
// owns half of the partitions and is warm. Usage and disk are those of two before the kill. The wall time is
// from the kill until every partition has advanced.
func (s *stage) takeover(ctx context.Context, topic, prefix string, kind takeoverKind, in *workload) (t readiness, err error) {
	flags := append([]string{"--session-timeout=60s"}, kind.flags...)
	var both [2]*replica.Replica
	for i, name := range []string{"one", "two"} {
		if both[i], err = s.replica(name, prefix, topic, flags...); err != nil {
			return t, err
		}
	}
	one, two := both[0], both[1]
	group := prefix + "latest-delivery"
	if err := one.Start(); err != nil {
		return t, err
	}
	defer func() { err = errors.Join(err, one.Kill()) }()
	owns := func(r *replica.Replica, want int) error {
		return until(ctx, r.Process(), fmt.Sprintf("%d partitions of replica %s", want, r.Name), func() (bool, error) {
			n, err := r.Owned(ctx, group)
			return err == nil && n == want, nil
		})
	}
	if err := owns(one, partitions); err != nil {
		return t, err
	}
	if err := two.WipeDisk(); err != nil {
		return t, err
	}
	if err := two.Start(); err != nil {
		return t, err
	}
	defer func() { err = errors.Join(err, two.Kill(), s.leave(ctx, prefix, topic, "two")) }()
	if err := owns(two, partitions/2); err != nil {
		return t, err
	}
	if err := until(ctx, two.Process(), "a warm replica", func() (bool, error) { return kind.warm(ctx, two, group), nil }); err != nil {
		return t, err
	}
	if t.Usage, err = two.Process().Usage(); err != nil {
		return t, err
	}
	if t.Disk, err = two.DiskBytes(); err != nil {
		return t, err
	}

	began := time.Now()
	if err := one.Kill(); err != nil {
		return t, err
	}
	if err := s.leave(ctx, prefix, topic, "one"); err != nil {
		return t, err
	}
	if err := s.produce(ctx, topic, in, 100); err != nil { // some for each partition
		return t, err
	}
	err = s.awaitCommitted(ctx, two.Process(), group, topic, 1)
	t.Wall = time.Since(began)
	return t, err
}

// leave removes a killed replica from its groups, as its session timeout would.
func (s *stage) leave(ctx context.Context, prefix, topic, name string) error {
	return s.command(ctx, "leave", "--topic-prefix="+prefix, "--events-topic="+topic, "--instance-id="+name)
}
