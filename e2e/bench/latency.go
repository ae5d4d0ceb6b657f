package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/kafka"
	"deliverystat/model"
)

const (
	warmUp       = 3 * time.Second       // of the steady load, before the first probe
	jvmWarmUp    = 10 * time.Second      // the same for a peer that needs a JIT compiler
	probePause   = 20 * time.Millisecond // between two probes
	probeTick    = time.Millisecond      // poll interval, and so the resolution of the latencies
	loadInterval = 5 * time.Millisecond
)

// probe is an event whose latency is measured. Its delivery and its status are unique, and deliverystat counts
// the status as UNKNOWN.
type probe struct {
	status    string
	partition int32
	offset    int64
}

func (p probe) deliveryID() string { return "D-" + p.status }

func (s *stage) latencies(ctx context.Context, o options, r *results) (err error) {
	if o.timed, err = r.available(ctx, o.timed); err != nil || len(o.timed) == 0 {
		return err
	}
	// Otherwise only the first system would pay for the broker's JIT compilation.
	if _, err := s.steady(ctx, o.timed[0], o.rates[0], o.probes); err != nil {
		return fmt.Errorf("warming up the broker: %w", err)
	}
	for _, rate := range o.rates {
		if err := s.latency(ctx, o, rate, r); err != nil {
			return err
		}
	}
	return nil
}

// latency measures each system in turn under a steady load: how long it takes from
// producing an event until the counts reflect it.
func (s *stage) latency(ctx context.Context, o options, rate int, r *results) error {
	first := len(r.latencies)
	for round := range o.rounds {
		for i, c := range inTurn(round, o.timed) {
			took, err := try(ctx, c, func() ([]time.Duration, error) { return s.steady(ctx, c, rate, o.probes) })
			if err != nil {
				return fmt.Errorf("latency of %s at %d events/s: %w", c.name, rate, err)
			}
			if round == 0 {
				r.latencies = append(r.latencies, latency{series[[]time.Duration]{name: c.name}, rate})
			}
			l := &r.latencies[first+i]
			l.runs = append(l.runs, took)
			fmt.Printf("round %d: %5d events/s: %-40s p50 %.0f ms, p99 %.0f ms\n", round+1, rate, c.name, l.quantiles(0.5)[round], l.quantiles(0.99)[round])
		}
	}
	return nil
}

func (s *stage) steady(ctx context.Context, c contestant, rate, probes int) (took []time.Duration, err error) {
	topic := fmt.Sprintf("steady-%d", s.runs)
	if err := s.create(ctx, kafka.Topic{Name: topic}); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.client.DeleteTopic(context.WithoutCancel(ctx), topic)) }()
	sut, err := c.install(ctx, s, topic)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, sut.close()) }()
	if err := sut.start(ctx); err != nil {
		return nil, err
	}
	if through, ok := sut.(*sourced); ok {
		if err := through.prepareProbes(); err != nil {
			return nil, err
		}
	}
	warm := warmUp
	if p, ok := sut.(*peer); ok && p.jvm {
		warm = jvmWarmUp
	}
	lasts := warm + time.Duration(probes)*probePause + time.Second
	n := rate * int(lasts/time.Second)
	in, err := newInput(c.shape, n, n/eventsEach, 0)
	if err != nil {
		return nil, err
	}
	load, ctx := errgroup.WithContext(ctx)
	load.Go(func() error { return s.produceSteadily(ctx, topic, in, rate, n) })
	load.Go(func() (err error) {
		if err := pause(ctx, warm); err != nil {
			return err
		}
		took, err = s.probe(ctx, sut, c.shape, topic, probes, probePause)
		return err
	})
	if err := load.Wait(); err != nil {
		return nil, err
	}
	want := in.truth()
	return took, until(context.WithoutCancel(ctx), sut.process(), "exact counts", func() (bool, error) { return exact(context.WithoutCancel(ctx), sut, want) })
}

// produceSteadily sends n events at a rate.
func (s *stage) produceSteadily(ctx context.Context, topic string, in *workload, rate, n int) error {
	tick := time.NewTicker(loadInterval)
	defer tick.Stop()
	began := time.Now()
	for sent := 0; sent < n; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		due := min(n, int(time.Since(began).Seconds()*float64(rate))) - sent
		if err := s.produce(ctx, topic, in, due); err != nil {
			return err
		}
		sent += due
	}
	return nil
}

// probe produces n events of their own beside the load, and times each until the counts reflect it.
func (s *stage) probe(ctx context.Context, sut system, of *shape, topic string, n int, every time.Duration) ([]time.Duration, error) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	var (
		mu   sync.Mutex
		took []time.Duration
	)
	probes, ctx := errgroup.WithContext(ctx)
	for range n {
		<-tick.C
		s.probes++
		p := probe{status: "PROBE_" + strconv.Itoa(s.probes)}
		probes.Go(func() error {
			e := model.Event{DeliveryID: p.deliveryID(), EventID: p.status, OccurredAt: time.Now().UnixNano()}
			r := of.record(&e, p.status)
			r.Topic = topic
			began := time.Now()
			offsets, err := s.client.Produce(ctx, r)
			if err != nil {
				return err
			}
			p.partition, p.offset = r.Partition, offsets[0]
			if err := sut.reflects(ctx, p); err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			took = append(took, time.Since(began))
			return nil
		})
	}
	err := probes.Wait()
	return took, err
}
