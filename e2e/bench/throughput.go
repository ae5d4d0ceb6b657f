package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"deliverystat/e2e/process"
)

// measurement is the cost of processing an input, from the first read.
type measurement struct {
	Wall      time.Duration
	CPU       time.Duration // of the process
	BrokerCPU time.Duration
	PeakRSS   int64 // of the process since its start, bytes
	ToKafka   int64 // bytes that the brokers have written to disk
	ToDisk    int64 // bytes that the process has written to disk
}

// entrant is a participant in the throughput runs: a system or a floor.
type entrant struct {
	name  string
	ours  bool
	shape *shape
	run   func() (measurement, error)
}

// throughput lets each entrant in turn process the preloaded topic of its shape.
func (s *stage) throughput(ctx context.Context, o options, r *results) error {
	systems, err := r.available(ctx, o.systems)
	if err != nil {
		return err
	}
	inputs := map[*shape]*workload{}
	topicOf := func(of *shape) (string, error) {
		topic := "throughput-" + of.key
		var err error
		if inputs[of] == nil {
			inputs[of], err = s.load(ctx, topic, of, o.events, o.deliveries, o.repeats)
		}
		return topic, err
	}
	var entrants []entrant
	for _, f := range o.floors {
		topic, err := topicOf(direct)
		if err != nil {
			return err
		}
		entrants = append(entrants, entrant{f.name, false, direct, func() (measurement, error) { return s.floor(ctx, f, topic) }})
	}
	for _, c := range systems {
		topic, err := topicOf(c.shape)
		if err != nil {
			return err
		}
		entrants = append(entrants, entrant{c.name, c.ours(), c.shape, func() (measurement, error) {
			return try(ctx, c, func() (measurement, error) { return s.full(ctx, c, topic, inputs[c.shape]) })
		}})
	}
	// The broker's JIT compiler would take a core from the first entrants. To the broker, all sources are alike.
	warm := map[bool]bool{}
	for _, e := range entrants {
		source := e.shape.isSource()
		if !e.ours || warm[source] {
			continue
		}
		warm[source] = true
		if _, err := e.run(); err != nil {
			return fmt.Errorf("warming up the broker with %s: %w", e.name, err)
		}
	}
	all := make([]series[measurement], len(entrants))
	for round := range o.rounds + o.moreRounds {
		for i, e := range inTurn(round, entrants) {
			if round >= o.rounds && e.shape != ordinaryShape && e.shape != keyedShape && e.shape != companyShape {
				continue
			}
			m, err := e.run()
			if err != nil {
				return fmt.Errorf("round %d: %s: %w", round+1, e.name, err)
			}
			all[i] = series[measurement]{name: e.name, ours: e.ours, runs: append(all[i].runs, m), shape: e.shape}
			fmt.Printf("round %d: %-40s %6.2f s wall, %6.2f s CPU, %7.0f events/s, %7.0f events per CPU-second, %4d MiB\n", round+1, e.name,
				m.Wall.Seconds(), m.CPU.Seconds(), float64(o.events)/m.Wall.Seconds(), float64(o.events)/m.CPU.Seconds(), m.PeakRSS>>20)
		}
		r.throughput = slices.Clone(all) // whole rounds only
	}
	return nil
}

// evicting is a system that evicts closed deliveries.
type evicting interface {
	checkEndings(ctx context.Context, due int64) error
}

// full runs a system until its counts are exact.
func (s *stage) full(ctx context.Context, c contestant, topic string, in *workload) (m measurement, err error) {
	sut, err := c.install(ctx, s, topic)
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, sut.close()) }()
	want := in.truth()
	if _, evictsNothing := sut.(*peer); evictsNothing {
		want = in.latestStatuses()
	}
	finish := s.startProfile(ctx, sut)
	if err := sut.start(ctx); err != nil {
		return m, err
	}
	done, err := s.startMeasuring(sut.usage)
	if err != nil {
		return m, err
	}
	// Each poll of deliverystat is an HTTP request on the measured cores, and a run takes seconds.
	if err := await(ctx, sut.process(), "exact counts", 5*pollInterval, func() (bool, error) { return exact(ctx, sut, want) }); err != nil {
		return m, err
	}
	if m, err = done(); err != nil {
		return m, err
	}
	if r, ok := sut.(evicting); ok && in.shape.days > 0 {
		if err := r.checkEndings(ctx, off(in.latestStatuses(), want)); err != nil {
			return m, err
		}
	}
	return m, finish()
}

// startMeasuring starts to measure a process and the brokers.
func (s *stage) startMeasuring(usage func() (process.Usage, error)) (done func() (measurement, error), err error) {
	process0, err := usage()
	if err != nil {
		return nil, err
	}
	brokers0, err := s.brokerUsage()
	if err != nil {
		return nil, err
	}
	began := time.Now()
	return func() (measurement, error) {
		wall := time.Since(began)
		process1, err := usage()
		if err != nil {
			return measurement{}, err
		}
		brokers1, err := s.brokerUsage()
		return measurement{
			Wall: wall, CPU: process1.CPU - process0.CPU, BrokerCPU: brokers1.CPU - brokers0.CPU,
			PeakRSS: process1.PeakRSS, ToKafka: brokers1.Written - brokers0.Written, ToDisk: process1.Written - process0.Written,
		}, err
	}, nil
}

// floor runs a bare consumer to its end.
func (s *stage) floor(ctx context.Context, f floor, topic string) (m measurement, err error) {
	self, err := os.Executable()
	if err != nil {
		return m, fmt.Errorf("finding this program: %w", err)
	}
	log := filepath.Join(s.dir, "floor.log")
	var used process.Usage
	done, err := s.startMeasuring(func() (process.Usage, error) { return used, nil })
	if err != nil {
		return m, err
	}
	p, err := process.Start(log, nil, append([]string{self, "floor", s.cluster.Addresses(), topic}, f.args...)...)
	if err != nil {
		return m, err
	}
	defer func() { _ = p.Kill() }()
	if used.PeakRSS, err = p.AwaitPeakRSS(ctx); err != nil {
		return m, err
	}
	used.CPU = p.CPU()
	if p.ExitCode() != 0 {
		b, _ := os.ReadFile(log)
		return m, fmt.Errorf("running the floor: exit code %d\n%s", p.ExitCode(), b)
	}
	return done()
}
