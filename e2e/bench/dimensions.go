package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/replica"
)

const (
	trickleRate    = 5 // events per second
	scrapeInterval = 15 * time.Second

	// chartMemoryLimit is what the Helm chart sets by default.
	chartMemoryLimit = "GOMEMLIMIT=1400MiB"
)

// trickle is what a replica costs at a few events per second, with one dimension.
type trickle struct {
	dimension string
	values    int
	cpu       time.Duration
	rss, heap float64         // bytes, before and after a forced garbage collection
	polls     []time.Duration // latencies of /v1/counts
	warnings  []string        // the types of those in a page of groups

	countsHeap float64 // the live heap of the role counts
}

// dimensions compares a replica that counts by region with replicas that count by store. They use little CPU
// time, so they run at the same time, and a change of the machine's speed affects all alike.
func (s *stage) dimensions(ctx context.Context, o options, r *results) (err error) {
	all := []trickle{{dimension: "region", values: regions}}
	for _, stores := range o.stores {
		all = append(all, trickle{dimension: "store_id", values: stores})
	}
	inputs, replicas := make([]*population, len(all)), make([]*service, len(all))
	for i, t := range all {
		if inputs[i], err = s.populate(ctx, fmt.Sprintf("dimensions-%d", i), o.live, t.values); err != nil {
			return err
		}
		if replicas[i], err = s.installAsChart(ctx, inputs[i].topic, "--dimensions="+t.dimension); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, replicas[i].close()) }()
		if err := replicas[i].start(ctx); err != nil {
			return err
		}
	}
	for i, one := range replicas {
		if err := errors.Join(inputs[i].awaitExact(ctx, one), awaitAudited(ctx, one.Replica), awaitIdle(ctx, one.Replica)); err != nil {
			return err
		}
	}
	var running errgroup.Group
	for i := range all {
		running.Go(func() error {
			// Staggered, so that the replicas do not compete for a core at each event.
			if err := pause(ctx, time.Duration(i)*time.Second/time.Duration(trickleRate*len(all))); err != nil {
				return err
			}
			return s.trickle(ctx, replicas[i], inputs[i], o.trickle, &all[i])
		})
	}
	if err := running.Wait(); err != nil {
		return err
	}
	for i := range all {
		t := &all[i]
		if err := t.inspect(ctx, replicas[i], inputs[i]); err != nil {
			return fmt.Errorf("%d values of %s: %w", t.values, t.dimension, err)
		}
		fmt.Printf("%6d values of %-8s %5.2f s CPU, %4.0f MiB live heap, %4.0f MiB RSS\n", t.values, t.dimension, t.cpu.Seconds(), t.heap/(1<<20), t.rss/(1<<20))
	}
	r.trickles = all
	return nil
}

// awaitAudited waits for the audits that follow a start. They are hourly, so a short interval with one in it is not typical.
func awaitAudited(ctx context.Context, r *replica.Replica) error {
	return await(ctx, r.Process(), "the first audits", 5*time.Second, func() (bool, error) {
		metrics, err := r.GetAdmin(ctx, "/metrics")
		return err == nil && bytes.Contains(metrics.Body, []byte("\ndeliverystat_audit_last_success_timestamp_seconds ")), err
	})
}

// installAsChart installs a replica with both roles and the memory limit of the Helm chart.
func (s *stage) installAsChart(ctx context.Context, topic string, flags ...string) (*service, error) {
	defer func(env []string) { s.env = env }(s.env)
	s.env = []string{chartMemoryLimit}
	return s.install(ctx, topic, flags...)
}

// trickle measures a replica that counts a few events per second, is polled every second, and is scraped.
func (s *stage) trickle(ctx context.Context, r *service, in *population, lasts time.Duration, t *trickle) error {
	finish := s.startProfileAs(ctx, r, fmt.Sprintf("dimensions-%d", t.values))
	done, err := s.startMeasuring(r.usage)
	if err != nil {
		return err
	}
	window, cancel := context.WithTimeout(ctx, lasts-pollInterval) // ends before the ticks that are due at its end
	defer cancel()
	var clients errgroup.Group
	clients.Go(func() error { return in.flow(ctx, s.client, trickleRate, window.Done()) })
	clients.Go(func() error {
		return every(scrapeInterval, window.Done(), func() error { return scrape(ctx, r.Replica) })
	})
	clients.Go(func() error {
		return every(time.Second, window.Done(), func() error {
			began := time.Now()
			_, err := r.Counts(ctx, "")
			t.polls = append(t.polls, time.Since(began))
			return err
		})
	})
	if err := clients.Wait(); err != nil {
		return err
	}
	m, err := done()
	t.cpu = m.CPU
	return errors.Join(err, finish())
}

// inspect checks the counts after the trickle, and records the memory and the warnings.
func (t *trickle) inspect(ctx context.Context, r *service, in *population) error {
	if err := in.awaitExact(ctx, r); err != nil {
		return err
	}
	rss, err := r.Process().RSS()
	if err != nil {
		return err
	}
	t.rss = float64(rss)
	if t.heap, err = r.LiveHeap(ctx); err != nil {
		return err
	}
	if r.stage.profiles != "" { // the heap profile of the trickle is as old as its last garbage collection
		if err := r.stage.saveProfile(ctx, r, fmt.Sprintf("dimensions-%d", t.values), "heap", "heap"); err != nil {
			return err
		}
	}
	counts, err := r.Counts(ctx, "limit=1&by="+t.dimension)
	if err != nil {
		return err
	}
	for _, w := range counts.Warnings {
		t.warnings = append(t.warnings, "`"+w.Type+"`")
	}
	return t.inspectCountsRole(ctx, r, in)
}

// inspectCountsRole records the memory of a replica with the role counts beside r.
func (t *trickle) inspectCountsRole(ctx context.Context, r *service, in *population) error {
	one, err := r.stage.replica("counts", r.prefix, in.topic, "--roles=counts", "--dimensions="+t.dimension)
	if err != nil {
		return err
	}
	if err := one.Start(); err != nil {
		return err
	}
	if err = in.awaitExact(ctx, &service{Replica: one, stage: r.stage, prefix: r.prefix}); err == nil {
		t.countsHeap, err = one.LiveHeap(ctx)
	}
	return errors.Join(err, one.Kill())
}

// scrape requests the metrics, and does not parse them.
func scrape(ctx context.Context, r *replica.Replica) error {
	a, err := r.GetAdmin(ctx, "/metrics")
	if err == nil && a.Status != http.StatusOK {
		err = fmt.Errorf("scraping replica %s: %d %s", r.Name, a.Status, a.Body)
	}
	return err
}

func (r *results) writeDimensions(b *strings.Builder) {
	if len(r.trickles) == 0 {
		return
	}
	o, first := r.options, r.trickles[0]
	fmt.Fprintf(b, "\n## Values of a dimension\n\nOne replica with both roles and `%s` has %d live and %d closed deliveries. For %.0f s between two audits, it counts %d events/s, "+
		"`/v1/counts` is polled every second, and `/metrics` is scraped every %.0f s. Memory per value is relative to the first row:\n\n",
		chartMemoryLimit, o.live, o.live/2, o.trickle.Seconds(), trickleRate, scrapeInterval.Seconds())
	b.WriteString("| values | CPU s | ÷ the first | live heap MiB | bytes per value | RSS MiB | bytes per value | `/v1/counts` p50, ms | maximum | warnings of `by` | role `counts`: live heap MiB |\n" +
		"|---|---|---|---|---|---|---|---|---|---|---|\n")
	for _, t := range r.trickles {
		perValue := func(bytes, ofFirst float64) string {
			if t.values == first.values {
				return ""
			}
			return fmt.Sprintf("%.0f", (bytes-ofFirst)/float64(t.values-first.values))
		}
		fmt.Fprintf(b, "| %d of `%s` | %.2f | %.2f | %.0f | %s | %.0f | %s | %.1f | %.1f | %s | %.0f |\n", t.values, t.dimension, t.cpu.Seconds(), t.cpu.Seconds()/first.cpu.Seconds(),
			t.heap/(1<<20), perValue(t.heap, first.heap), t.rss/(1<<20), perValue(t.rss, first.rss), milliseconds(t.polls, 0.5), milliseconds(t.polls, 1),
			cmp.Or(strings.Join(slices.Compact(t.warnings), ", "), "none"), t.countsHeap/(1<<20))
	}
}
