package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

// scaled is the cost of a backlog for some processors. CPU time and bytes are sums; PeakRSS is that of the
// largest replica.
type scaled struct {
	measurement
	rowShare, diskShare float64 // of the replica that has the most
}

// scaling lets ever more processors count the same backlog of company JSON. Further rounds repeat only the
// fewest and the most processors, in alternating order.
func (s *stage) scaling(ctx context.Context, o options, r *results) (err error) {
	const topic = "scaling"
	in, err := s.load(ctx, topic, companyShape, o.scalingEvents, o.scalingEvents/eventsEach, o.repeats)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.client.DeleteTopic(context.WithoutCancel(ctx), topic)) }()
	want := in.truth()
	all := make([]series[scaled], len(o.processors))
	for round := range o.scalingRounds {
		for turn := range all {
			i := turn
			if round%2 == 1 {
				i = len(all) - 1 - turn
			}
			if round > 0 && i > 0 && i < len(all)-1 {
				continue
			}
			n := o.processors[i]
			m, err := s.share(ctx, topic, n, want)
			if err != nil {
				return fmt.Errorf("%d processors: %w", n, err)
			}
			all[i] = series[scaled]{name: strconv.Itoa(n), runs: append(all[i].runs, m)}
			fmt.Printf("round %d: %d processors: %6.2f s wall, %6.2f s CPU, %6.2f s of the brokers; the largest has %d MiB and %.3f of the rows\n",
				round+1, n, m.Wall.Seconds(), m.CPU.Seconds(), m.BrokerCPU.Seconds(), m.PeakRSS>>20, m.rowShare)
		}
		r.scaling = slices.Clone(all)
	}
	return nil
}

// share measures n new processors from the first assignment of the source until the counts are exact.
func (s *stage) share(ctx context.Context, topic string, n int, want map[string]int64) (m scaled, err error) {
	first, err := s.installSourced(ctx, topic, companyShape, "--roles=processors")
	if err != nil {
		return m, err
	}
	sut, err := newProcessors(first.service)
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, sut.close()) }()
	// Otherwise the first member would start on all partitions of the source.
	gate, err := s.client.HoldRebalance(ctx, first.sourceGroup(), "copartition") // Goka's assignor
	if err != nil {
		return m, err
	}
	all := fleet{first.Replica}
	for len(all) < n {
		another, err := s.replica(fmt.Sprintf("processor-%d", len(all)+1), first.prefix, inputOf(first.prefix), first.flags...)
		if err != nil {
			return m, err
		}
		all = append(all, another)
	}
	for _, one := range all {
		if err := one.Start(); err != nil {
			return m, err
		}
		defer func() { err = errors.Join(err, one.Kill()) }()
	}
	err = all.await(ctx, "all members", func() (bool, error) {
		waiting, err := gate.Waiting(ctx)
		return waiting == n && all.divides(ctx, first.group()), err
	})
	if err != nil {
		return m, err
	}

	finish := make([]func() error, n)
	for i, one := range all {
		finish[i] = s.startProfileAs(ctx, one, fmt.Sprintf("processors-%d-%s%d", n, first.prefix, i+1))
	}
	done, err := s.startMeasuring(all.usage)
	if err != nil {
		return m, err
	}
	if err := gate.Release(ctx); err != nil {
		return m, err
	}
	if err := all.await(ctx, "exact counts", func() (bool, error) { return exact(ctx, sut, want) }); err != nil {
		return m, err
	}
	if m.measurement, err = done(); err != nil {
		return m, err
	}
	for _, f := range finish {
		err = errors.Join(err, f())
	}
	if err != nil {
		return m, err
	}
	m.rowShare, m.diskShare, err = all.largestShares(ctx, want)
	return m, err
}

// fleet is the replicas of one installation.
type fleet []*replica.Replica

// await polls done until it returns true or a replica exits.
func (f fleet) await(ctx context.Context, what string, done func() (bool, error)) error {
	return await(ctx, f[0].Process(), what, 4*pollInterval, func() (bool, error) {
		if i := slices.IndexFunc(f, func(r *replica.Replica) bool { return !r.Process().Running() }); i >= 0 {
			return false, fmt.Errorf("replica %s has exited with code %d", f[i].Name, f[i].Process().ExitCode())
		}
		return done()
	})
}

// divides reports whether every replica processes some partitions of a group, and all partitions are processed.
func (f fleet) divides(ctx context.Context, group string) bool {
	total := 0
	for _, r := range f {
		n, err := r.Owned(ctx, group)
		if err != nil || n == 0 {
			return false
		}
		total += n
	}
	return total == partitions
}

func (f fleet) usage() (total process.Usage, err error) {
	for _, r := range f {
		u, err := r.Process().Usage()
		if err != nil {
			return total, err
		}
		total = process.Usage{CPU: total.CPU + u.CPU, PeakRSS: max(total.PeakRSS, u.PeakRSS), Written: total.Written + u.Written}
	}
	return total, nil
}

// largestShares returns the largest share of one replica in the rows, and in the bytes of the state
// directories.
func (f fleet) largestShares(ctx context.Context, want map[string]int64) (ofRows, ofDisk float64, err error) {
	deliveries := sum(slices.Collect(maps.Values(want)))
	var rows []int64
	// A replica updates the metric after the write to its state store. On a busy disk, the counts are exact before that.
	err = f.await(ctx, "the transitions of all deliveries", func() (complete bool, err error) {
		rows, err = f.createdRows(ctx)
		return sum(rows) >= deliveries, err
	})
	if err != nil {
		return 0, 0, fmt.Errorf("the replicas have created %v of %d rows: %w", rows, deliveries, err)
	}
	if sum(rows) != deliveries {
		return 0, 0, fmt.Errorf("the replicas have created %v rows, want %d in all", rows, deliveries)
	}
	disks := make([]int64, len(f))
	for i, r := range f {
		if disks[i], err = r.DiskBytes(); err != nil {
			return 0, 0, err
		}
	}
	return float64(slices.Max(rows)) / float64(sum(rows)), float64(slices.Max(disks)) / float64(sum(disks)), nil
}

// createdRows returns how many rows each replica has created. A row is created by the first transition of its delivery.
func (f fleet) createdRows(ctx context.Context) ([]int64, error) {
	rows := make([]int64, len(f))
	for i, r := range f {
		metrics, err := r.Metrics(ctx)
		if err != nil {
			return nil, err
		}
		for name, n := range metrics {
			if strings.HasPrefix(name, `deliverystat_transitions_total{from="none"`) {
				rows[i] += int64(n)
			}
		}
	}
	return rows, nil
}

func (r *results) writeScaling(b *strings.Builder) {
	if len(r.scaling) == 0 {
		return
	}
	events, first := float64(r.options.scalingEvents), r.scaling[0]
	fmt.Fprintf(b, "\n## Processors\n\nReplicas with `--roles processors` share a backlog of %d company JSON events in a source. "+
		"They also share the cores, so more replicas cannot be faster here. CPU time is their sum, in µs per event:\n\n", r.options.scalingEvents)
	b.WriteString("| replicas | 1,000 events/s | CPU time | ÷ the first | with the brokers' | ÷ the first | largest replica: peak RSS MiB | share of the rows | of the disk space |\n" +
		"|---|---|---|---|---|---|---|---|---|\n")
	own := func(m scaled) float64 { return 1e6 * m.CPU.Seconds() / events }
	withBrokers := func(m scaled) float64 { return 1e6 * (m.CPU + m.BrokerCPU).Seconds() / events }
	for _, t := range r.scaling {
		column := func(format string, f func(scaled) float64) string { return spread(format, each(t.runs, f)) }
		fmt.Fprintf(b, "| %s | %s | %s | %s | %s | %s | %s | %s | %s |\n", t.name,
			column("%.1f", func(m scaled) float64 { return events / 1000 / m.Wall.Seconds() }),
			column("%.1f", own), spread("%.2f", ratios(t.runs, first.runs, own)),
			column("%.1f", withBrokers), spread("%.2f", ratios(t.runs, first.runs, withBrokers)),
			column("%.0f", func(m scaled) float64 { return float64(m.PeakRSS) / (1 << 20) }),
			column("%.3f", func(m scaled) float64 { return m.rowShare }), column("%.3f", func(m scaled) float64 { return m.diskShare }))
	}
}
