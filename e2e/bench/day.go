package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/kafka"
)

const (
	// dayWarmUp is a backlog that gives each system some state, and lets a JVM compile its code for records.
	dayWarmUp = 30_000
	// A steady load follows, so that a JVM also compiles its code for polls and commits.
	dayWarmUpRate, dayWarmUpLasts = 1000, 15 * time.Second
	// daySettle passes at each rate before its costs are measured. It outlasts the commits that need not wait after a pause.
	daySettle = 4 * time.Second
	// idleSettle does the same without events. It outlasts the commits that move each group past the last transaction markers.
	idleSettle = 32 * time.Second

	// The pauses between probes do not divide a second, so that the probes meet a periodic commit at all its phases.
	dayProbes, dayProbePause   = 80, 130 * time.Millisecond
	loneProbes, loneProbePause = 7, 1130 * time.Millisecond
)

// steadyCost is what a system costs at a steady rate of events, and how fast it is.
type steadyCost struct {
	cpu, brokerCPU float64 // share of a core
	rss            int64   // bytes
	requests       float64 // per second
	logs           float64 // growth of all logs except the source, in bytes per second
	source         float64 // the same of the source
	latencies      []time.Duration
}

// ordinaryDay has the costs of all systems at one rate.
type ordinaryDay struct {
	rate    int // events per second; 0 is idle
	systems []series[steadyCost]
}

// ordinaryDays lets each system in turn run at each rate, and then without events.
func (s *stage) ordinaryDays(ctx context.Context, o options, r *results) error {
	systems, err := r.available(ctx, o.daySystems)
	if err != nil || len(systems) == 0 {
		return err
	}
	// The broker would otherwise run code that is not compiled yet in the first runs.
	if _, err := s.steady(ctx, systems[0], o.rates[0], 3*o.probes); err != nil {
		return fmt.Errorf("warming up the broker: %w", err)
	}
	rates := append([]int{0}, o.dayRates...)
	slices.Reverse(rates) // background work that the warm-up has left then disturbs the lowest rates least
	days := make([]ordinaryDay, len(rates))
	for i, rate := range rates {
		days[i] = ordinaryDay{rate, make([]series[steadyCost], len(systems))}
	}
	for round := range o.rounds {
		for i, c := range inTurn(round, systems) {
			costs, err := try(ctx, c, func() ([]steadyCost, error) { return s.ordinaryDay(ctx, c, rates, o.dayWindow) })
			if err != nil {
				return fmt.Errorf("round %d: %s: %w", round+1, c.name, err)
			}
			for j, cost := range costs {
				all := &days[j].systems[i]
				all.name, all.runs = c.name, append(all.runs, cost)
				fmt.Printf("round %d: %3d events/s: %-40s %4.1f %% CPU, %4.0f requests/s, %5.1f kB/s of logs, p95 %.0f ms\n",
					round+1, rates[j], c.name, 100*cost.cpu, cost.requests, cost.logs/1000, milliseconds(cost.latencies, 0.95))
			}
		}
	}
	slices.Reverse(days)
	r.days = days
	return nil
}

// dayRun is one installation that reads a topic of its own.
type dayRun struct {
	*stage
	sut   system
	topic string
	in    *workload
}

func (s *stage) ordinaryDay(ctx context.Context, c contestant, rates []int, window time.Duration) (costs []steadyCost, err error) {
	d := &dayRun{stage: s, topic: fmt.Sprintf("day-%d", s.runs)}
	if err := s.create(ctx, kafka.Topic{Name: d.topic}); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.client.DeleteTopic(context.WithoutCancel(ctx), d.topic)) }()
	if d.in, err = newInput(c.shape, 2*dayWarmUp, 2*dayWarmUp/eventsEach, 0); err != nil {
		return nil, err
	}
	d.in.current = true
	if err := s.produce(ctx, d.topic, d.in, dayWarmUp); err != nil {
		return nil, err
	}
	if d.sut, err = c.install(ctx, s, d.topic); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.sut.close()) }()
	if err := d.start(ctx); err != nil {
		return nil, err
	}
	for _, rate := range rates {
		cost, err := d.measure(ctx, rate, window)
		if err != nil {
			return nil, fmt.Errorf("at %d events/s: %w", rate, err)
		}
		costs = append(costs, cost)
	}
	return costs, nil
}

func (d *dayRun) start(ctx context.Context) error {
	if err := d.sut.start(ctx); err != nil {
		return err
	}
	if through, ok := d.sut.(*sourced); ok {
		if err := through.prepareProbes(); err != nil {
			return err
		}
	}
	if err := d.sendFor(ctx, dayWarmUpRate, dayWarmUpLasts); err != nil {
		return err
	}
	return d.awaitExact(ctx)
}

func (d *dayRun) awaitExact(ctx context.Context) error {
	want := d.in.truth()
	return await(ctx, d.sut.process(), "exact counts", 5*pollInterval, func() (bool, error) { return exact(ctx, d.sut, want) })
}

// measure takes the costs first and the latencies afterwards, because the probes and their requests have costs of their own.
func (d *dayRun) measure(ctx context.Context, rate int, window time.Duration) (cost steadyCost, err error) {
	settle, probes, probePause := daySettle, dayProbes, dayProbePause
	if rate == 0 {
		settle, probes, probePause = idleSettle, loneProbes, loneProbePause
	}
	if err := d.sendFor(ctx, rate, settle); err != nil {
		return cost, err
	}
	if cost, err = d.costs(ctx, rate, window); err != nil {
		return cost, err
	}
	otherEvents := max(0, rate-int(time.Second/probePause)) // the probes are part of the rate
	load, loadCtx := errgroup.WithContext(ctx)
	load.Go(func() error { return d.sendFor(loadCtx, otherEvents, time.Duration(probes)*probePause) })
	load.Go(func() (err error) {
		cost.latencies, err = d.probe(loadCtx, d.sut, d.in.shape, d.topic, probes, probePause)
		return err
	})
	if err := load.Wait(); err != nil {
		return cost, err
	}
	return cost, d.awaitExact(ctx)
}

// sendFor produces events at a rate, which may be 0, for some time.
func (d *dayRun) sendFor(ctx context.Context, rate int, lasts time.Duration) error {
	if rate == 0 {
		return pause(ctx, lasts)
	}
	return d.produceSteadily(ctx, d.topic, d.in, rate, int(float64(rate)*lasts.Seconds()))
}

func (d *dayRun) costs(ctx context.Context, rate int, window time.Duration) (cost steadyCost, err error) {
	before, err := d.traffic(ctx)
	if err != nil {
		return cost, err
	}
	compiledBefore, err := d.compiling()
	if err != nil {
		return cost, err
	}
	done, err := d.startMeasuring(d.sut.usage)
	if err != nil {
		return cost, err
	}
	if err := d.sendFor(ctx, rate, window); err != nil {
		return cost, err
	}
	m, err := done()
	if err != nil {
		return cost, err
	}
	compiled, err := d.compiling()
	if err != nil {
		return cost, err
	}
	after, err := d.traffic(ctx)
	if err != nil {
		return cost, err
	}
	seconds := m.Wall.Seconds()
	cost.cpu, cost.brokerCPU = sharesOfACore(m, compiledBefore, compiled)
	cost.requests = float64(after.requestsSince(before)) / seconds
	for topic, size := range after.logs {
		// The topics of earlier runs shrink, because they are being deleted.
		growth := float64(max(0, size-before.logs[topic])) / seconds
		switch topic {
		case d.topic:
			cost.source = growth
		case "__cluster_metadata": // grows without any client
		default:
			cost.logs += growth
		}
	}
	cost.rss, err = d.sut.process().RSS()
	return cost, err
}

// compilerCPU is the CPU time of JIT compilers. It is not part of an ordinary day, because a JVM that has run for hours hardly compiles.
type compilerCPU struct{ system, brokers time.Duration }

// sharesOfACore returns the CPU use in a window, without what the compilers have used between its start and its end.
func sharesOfACore(window measurement, start, end compilerCPU) (system, brokers float64) {
	system = (window.CPU - (end.system - start.system)).Seconds() / window.Wall.Seconds()
	brokers = (window.BrokerCPU - (end.brokers - start.brokers)).Seconds() / window.Wall.Seconds()
	return system, brokers
}

func (d *dayRun) compiling() (used compilerCPU, err error) {
	for id := 1; id <= d.brokers; id++ {
		broker, err := d.cluster.Process(id).CompilerCPU()
		if err != nil {
			return used, err
		}
		used.brokers += broker
	}
	used.system, err = d.sut.process().CompilerCPU()
	return used, err
}

func (d *dayRun) traffic(ctx context.Context) (t traffic, err error) {
	if t.logs, err = d.logSizes(); err != nil {
		return t, err
	}
	t.requests, err = requestsOf(ctx, d.sut.process().PID(), strings.Split(d.cluster.Addresses(), ","))
	return t, err
}

func (r *results) writeDays(b *strings.Builder) {
	if len(r.days) == 0 {
		return
	}
	const megabytesPerHour = 3600.0 / 1e6
	fmt.Fprintf(b, "\n## An ordinary day\n\nOne replica reads company JSON at a steady rate, in windows of %s. CPU is in %% of a core, without JIT compilers. "+
		"The logs are all topics except the source, internal ones included, before replication and compaction. "+
		"At 0 events/s, the latency is that of a lone event:\n\n", r.options.dayWindow)
	b.WriteString("| events/s | | CPU | broker's CPU | RSS MiB | requests/s | logs, MB/h | the source, MB/h | latency p50, ms | p95 |\n")
	b.WriteString(strings.Repeat("|---", 10) + "|\n")
	for _, day := range r.days {
		for _, t := range day.systems {
			column := func(format string, f func(steadyCost) float64) string { return spread(format, each(t.runs, f)) }
			fmt.Fprintf(b, "| %d | %s | %s | %s | %s | %s | %s | %s | %s | %s |\n", day.rate, t.name,
				column("%.1f", func(c steadyCost) float64 { return 100 * c.cpu }),
				column("%.1f", func(c steadyCost) float64 { return 100 * c.brokerCPU }),
				column("%.0f", func(c steadyCost) float64 { return float64(c.rss) / (1 << 20) }),
				column("%.0f", func(c steadyCost) float64 { return c.requests }),
				column("%.0f", func(c steadyCost) float64 { return c.logs * megabytesPerHour }),
				column("%.0f", func(c steadyCost) float64 { return c.source * megabytesPerHour }),
				column("%.0f", func(c steadyCost) float64 { return milliseconds(c.latencies, 0.5) }),
				column("%.0f", func(c steadyCost) float64 { return milliseconds(c.latencies, 0.95) }))
		}
	}
	r.writeDayRatios(b)
}

// writeDayRatios divides the figures of the first system by those of each other one.
func (r *results) writeDayRatios(b *strings.Builder) {
	first := r.days[0].systems[0].name
	header := "\nThe figures of \"" + first + "\" as a ratio, paired within each round; below 1 is better:\n\n" +
		"| events/s | ÷ | CPU | broker's CPU | requests | logs | latency p50 | p95 |\n" + strings.Repeat("|---", 8) + "|\n"
	for _, day := range r.days {
		for _, other := range day.systems[1:] {
			column := func(f func(steadyCost) float64) string {
				return spread("%.2f", ratios(day.systems[0].runs, other.runs, f))
			}
			logs := "" // idle logs hardly grow
			if day.rate > 0 {
				logs = column(func(c steadyCost) float64 { return c.logs })
			}
			fmt.Fprintf(b, "%s| %d | %s | %s | %s | %s | %s | %s | %s |\n", header, day.rate, other.name,
				column(func(c steadyCost) float64 { return c.cpu }),
				column(func(c steadyCost) float64 { return c.brokerCPU }),
				column(func(c steadyCost) float64 { return c.requests }),
				logs,
				column(func(c steadyCost) float64 { return milliseconds(c.latencies, 0.5) }),
				column(func(c steadyCost) float64 { return milliseconds(c.latencies, 0.95) }))
			header = ""
		}
	}
}
