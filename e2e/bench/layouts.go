package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

const layoutRate = 10 // events per second

// layout is how a deployment is divided.
type layout struct{ replicas, sources, partitions int }

func parseLayouts(list string) (all []layout, err error) {
	for text := range strings.SplitSeq(list, ",") {
		var l layout
		_, err := fmt.Sscanf(text, "%d/%d/%d", &l.replicas, &l.sources, &l.partitions)
		if err != nil || min(l.replicas, l.sources, l.partitions) < 1 {
			return nil, fmt.Errorf("reading flags: -layouts: want REPLICAS/SOURCES/PARTITIONS, got %q", text)
		}
		all = append(all, l)
	}
	return all, nil
}

// layoutCost is what all replicas of a layout cost together.
type layoutCost struct {
	layout

	name             string
	backlog, restore time.Duration // CPU time since the start; the restore is of one replica
	busy, idle       steadyCost
	refused          refusals
}

// layoutRun is one installation.
type layoutRun struct {
	*stage

	prefix   string
	sources  []string
	replicas []*service
	in       *workload
	cost     layoutCost
}

// layouts measures each layout with our binary, and with each baseline.
func (s *stage) layouts(ctx context.Context, o options, r *results) error {
	binaries := slices.Concat([]string{string(s.binary)}, o.baselines)
	defer func(own replica.Binary) { s.binary = own }(s.binary)
	for _, l := range o.layouts {
		for _, binary := range binaries {
			s.binary = replica.Binary(binary)
			run := &layoutRun{stage: s, prefix: s.newPrefix(), cost: layoutCost{layout: l, name: filepath.Base(binary)}}
			if err := errors.Join(run.measure(ctx, o), run.close()); err != nil {
				return fmt.Errorf("%s, %+v: %w", run.cost.name, l, err)
			}
			r.layouts = append(r.layouts, run.cost)
			fmt.Print(run.cost.row())
		}
	}
	return nil
}

func (l *layoutRun) measure(ctx context.Context, o options) (err error) {
	if err := l.fillSources(ctx, o.layoutEvents); err != nil {
		return err
	}
	if err := l.install(ctx); err != nil {
		return err
	}
	finish := l.startProfile(ctx, l.replicas[0])
	if l.cost.backlog, err = l.start(ctx, l.replicas); err != nil {
		return err
	}
	if err := finish(); err != nil {
		return err
	}
	if l.cost.idle, err = l.costs(ctx, idleSettle, o.dayWindow); err != nil {
		return err
	}
	if err := l.measureTraffic(ctx, o.dayWindow); err != nil {
		return err
	}
	if _, err := l.replicas[0].Stop(); err != nil {
		return err
	}
	if err := l.replicas[0].WipeDisk(); err != nil {
		return err
	}
	l.cost.restore, err = l.start(ctx, l.replicas[:1])
	return err
}

func (l *layoutRun) fillSources(ctx context.Context, events int) (err error) {
	if l.in, err = newInput(companyShape, events+dayWarmUp, (events+dayWarmUp)/eventsEach, 0); err != nil {
		return err
	}
	l.in.current = true
	for i := range l.cost.sources {
		l.sources = append(l.sources, fmt.Sprint(l.prefix, "source-", i))
		if err := l.create(ctx, kafka.Topic{Name: l.sources[i]}); err != nil {
			return err
		}
	}
	return l.produce(ctx, l.sources[0], l.in, events)
}

func (l *layoutRun) install(ctx context.Context) error {
	profile, err := l.writeProfile(companyShape)
	if err != nil {
		return err
	}
	sources := "--sources=" + strings.Join(l.sources, "="+profile+",") + "=" + profile
	for i := range l.cost.replicas {
		r, err := l.replica(fmt.Sprint("replica-", i), l.prefix, inputOf(l.prefix), sources, "--notify", "--dimensions=region")
		if err != nil {
			return err
		}
		l.replicas = append(l.replicas, &service{Replica: r, stage: l.stage, prefix: l.prefix})
	}
	return l.command(ctx, "topics", "create", "--topic-prefix="+l.prefix, sources, "--notify", "--allow-unsafe",
		fmt.Sprint("--partitions=", l.cost.partitions), fmt.Sprint("--replication-factor=", l.brokers))
}

// start starts replicas, and returns their CPU time until they are ready and exact.
func (l *layoutRun) start(ctx context.Context, replicas []*service) (cpu time.Duration, err error) {
	want := l.in.truth()
	for _, r := range replicas {
		if err := r.Start(); err != nil {
			return 0, err
		}
	}
	for _, r := range replicas {
		err := await(ctx, r.Process(), "exact counts", 10*pollInterval, func() (bool, error) {
			if ready, _ := r.Ready(ctx); !ready {
				return false, nil
			}
			return exact(ctx, r, want)
		})
		used, errUsage := r.usage()
		if err := errors.Join(err, errUsage); err != nil {
			return 0, err
		}
		cpu += used.CPU
	}
	return cpu, nil
}

// measureTraffic sends each event to a random source. The strict requests come last, because they cause more probes.
func (l *layoutRun) measureTraffic(ctx context.Context, window time.Duration) (err error) {
	stop, random := make(chan struct{}), rand.New(rand.NewPCG(1, 2))
	send := func() error { return l.produce(ctx, l.sources[random.IntN(len(l.sources))], l.in, 1) }
	var traffic errgroup.Group
	traffic.Go(func() error { return every(time.Second/layoutRate, stop, send) })
	l.cost.busy, err = l.costs(ctx, daySettle, window)
	if err == nil {
		l.cost.refused, err = countRefusals(ctx, l.replicas[0])
	}
	close(stop)
	return errors.Join(err, traffic.Wait())
}

func (l *layoutRun) costs(ctx context.Context, settle, window time.Duration) (steadyCost, error) {
	errSettle := pause(ctx, settle)
	before, errBefore := l.totals(ctx)
	began := time.Now()
	errWindow := pause(ctx, window)
	after, errAfter := l.totals(ctx)
	seconds := time.Since(began).Seconds()
	return steadyCost{
		cpu: (after.cpu - before.cpu).Seconds() / seconds, rss: after.rss,
		requests: float64(after.requestsSince(before.traffic)) / seconds, logs: float64(after.logBytes-before.logBytes) / seconds,
	}, errors.Join(errSettle, errBefore, errWindow, errAfter)
}

// layoutTotals is what all replicas have used so far.
type layoutTotals struct {
	traffic

	cpu           time.Duration
	rss, logBytes int64
}

func (l *layoutRun) totals(ctx context.Context) (t layoutTotals, err error) {
	t.logs, err = l.logSizes()
	for topic, size := range t.logs {
		own := strings.HasPrefix(topic, l.prefix) && !slices.Contains(l.sources, topic)
		if own || topic == "__consumer_offsets" || topic == "__transaction_state" {
			t.logBytes += size
		}
	}
	t.requests = map[string]int64{}
	for _, r := range l.replicas {
		requests, errRequests := requestsOf(ctx, r.Process().PID(), strings.Split(l.cluster.Addresses(), ","))
		used, errUsage := r.usage()
		rss, errRSS := r.Process().RSS()
		maps.Copy(t.requests, requests)
		t.cpu, t.rss, err = t.cpu+used.CPU, t.rss+rss, errors.Join(err, errRequests, errUsage, errRSS)
	}
	return t, err
}

func (l *layoutRun) close() (err error) {
	for _, r := range l.replicas {
		err = errors.Join(err, r.Kill())
	}
	return errors.Join(err, l.clear(l.prefix))
}

func (c *layoutCost) row() string {
	return fmt.Sprintf("| %s | %d | %d | %d | %.1f | %.0f | %.1f | %.0f | %.0f | %d | %s | %.1f | %.1f |\n",
		c.name, c.replicas, c.sources, c.partitions, 100*c.idle.cpu, c.idle.requests, 100*c.busy.cpu, c.busy.requests,
		c.busy.logs*3600/1e6, c.busy.rss>>20, c.refused, c.backlog.Seconds(), c.restore.Seconds())
}

func (r *results) writeLayouts(b *strings.Builder) {
	if len(r.layouts) == 0 {
		return
	}
	fmt.Fprintf(b, "\n## Replicas, sources and partitions\n\nThe ordinary day of other deployments, as the sum of all replicas, "+
		"after a backlog of %d events. Refused: of %d requests each with `min_position` and `wait=%s`, `max_staleness=1s`, "+
		"and `max_staleness=500ms`. The restore is of one replica:\n\n", r.options.layoutEvents, strictRequests, strictWait)
	fmt.Fprintf(b, "| | replicas | sources | partitions | idle: CPU %% | requests/s | %d events/s: CPU %% | requests/s | logs, MB/h "+
		"| RSS MiB | refused | backlog, CPU s | restore, CPU s |\n%s|\n", layoutRate, strings.Repeat("|---", 13))
	for i := range r.layouts {
		b.WriteString(r.layouts[i].row())
	}
}
