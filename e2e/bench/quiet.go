package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"deliverystat/e2e/broker"
	"deliverystat/e2e/kafka"
)

const (
	quietRate   = 100              // events per second
	quietSettle = 15 * time.Second // before an idle replica is measured
)

// quiet is what a deployment costs while little or nothing happens.
type quiet struct {
	interval    string  // --commit-interval
	cpu         float64 // share of a core, of one idle replica
	connections int     // of that replica, to all brokers
	// logs is the growth of each topic's log in bytes per second, with two replicas at quietRate.
	logs   map[string]float64
	events float64 // the same of the topic that the events are produced to
}

// quietIntervals are the default --commit-interval, and one that trades latency for bytes. The first is also
// measured while it is idle.
var quietIntervals = []string{"50ms", "500ms"}

func (s *stage) lowTraffic(ctx context.Context, o options, r *results) error {
	for _, interval := range quietIntervals {
		q, err := s.quiet(ctx, interval, o.quiet)
		if err != nil {
			return err
		}
		r.quiet = append(r.quiet, q)
	}
	return nil
}

func (s *stage) quiet(ctx context.Context, interval string, lasts time.Duration) (q *quiet, err error) {
	topic := "quiet-" + interval
	if err := s.create(ctx, kafka.Topic{Name: topic}); err != nil {
		return nil, err
	}
	one, err := s.installSourced(ctx, topic, flatShape, "--commit-interval="+interval)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, one.close()) }()
	n := quietRate * int(lasts/time.Second)
	in, err := newInput(flatShape, 10*n, 10*n/eventsEach, 0)
	if err != nil {
		return nil, err
	}
	count := func(events int) error {
		if err := s.produceSteadily(ctx, topic, in, quietRate, events); err != nil {
			return err
		}
		return until(ctx, one.Process(), "exact counts", func() (bool, error) { return exact(ctx, one, in.truth()) })
	}
	if err := one.start(ctx); err != nil {
		return nil, err
	}
	if err := count(quietRate); err != nil { // so that it has used every connection
		return nil, err
	}
	if q = (&quiet{interval: interval}); interval == quietIntervals[0] {
		if err := s.idle(ctx, one.service, lasts, q); err != nil {
			return nil, err
		}
	}

	two, err := s.replica("two", one.prefix, inputOf(one.prefix), one.flags...)
	if err != nil {
		return nil, err
	}
	if err := two.Start(); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, two.Kill()) }()
	if err := errors.Join(one.awaitWork(ctx, two), count(5*quietRate)); err != nil {
		return nil, err
	}
	before, err := s.logSizes()
	if err != nil {
		return nil, err
	}
	if err := count(n); err != nil {
		return nil, err
	}
	after, err := s.logSizes()
	q.logs = map[string]float64{}
	for name, size := range after {
		if growth := float64(size-before[name]) / lasts.Seconds(); name == topic {
			q.events = growth
		} else if growth > 0 && name != "__cluster_metadata" {
			q.logs[strings.TrimPrefix(name, one.prefix)] = growth
		}
	}
	return q, err
}

func (s *stage) idle(ctx context.Context, r *service, lasts time.Duration, q *quiet) error {
	if err := pause(ctx, quietSettle); err != nil {
		return err
	}
	finish := s.startProfile(ctx, r)
	done, err := s.startMeasuring(r.usage)
	if err != nil {
		return err
	}
	if err := pause(ctx, lasts); err != nil {
		return err
	}
	m, err := done()
	if err != nil {
		return err
	}
	q.cpu = m.CPU.Seconds() / m.Wall.Seconds()
	q.connections, err = r.Process().Connections(strings.Split(s.cluster.Addresses(), ","))
	return errors.Join(err, finish())
}

// logSizes returns the bytes of each topic's segments on the first broker, which has all partitions.
func (s *stage) logSizes() (map[string]int64, error) {
	sizes := map[string]int64{}
	err := filepath.WalkDir(broker.DataDir(s.dir), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".log" {
			return nil //nolint:nilerr // the topics of earlier runs are being deleted
		}
		if info, err := entry.Info(); err == nil {
			partition := filepath.Base(filepath.Dir(path))
			sizes[partition[:strings.LastIndexByte(partition, '-')]] += info.Size()
		}
		return nil
	})
	return sizes, err
}

func (r *results) writeQuiet(b *strings.Builder) {
	if len(r.quiet) == 0 {
		return
	}
	first := r.quiet[0]
	fmt.Fprintf(b, "\n## Idle and low traffic\n\nAn idle replica with one source uses %.1f %% of a core and holds %d connections to %d broker(s).\n\n",
		100*first.cpu, first.connections, r.options.brokers)
	fmt.Fprintf(b, "Growth of the logs in KB/s, with two replicas and %d native events/s in a source:\n\n", quietRate)
	row := func(name string, cell func(*quiet) string) {
		fmt.Fprintf(b, "| %s |", name)
		for _, q := range r.quiet {
			fmt.Fprintf(b, " %s |", cell(q))
		}
		b.WriteString("\n")
	}
	row("`--commit-interval`", func(q *quiet) string { return q.interval })
	b.WriteString("|---" + strings.Repeat("|---", len(r.quiet)) + "|\n")
	row("the events", func(q *quiet) string { return fmt.Sprintf("%.1f", q.events/1000) })
	topics := map[string]float64{}
	for _, q := range r.quiet {
		maps.Copy(topics, q.logs)
	}
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		row("`"+topic+"`", func(q *quiet) string { return fmt.Sprintf("%.1f", q.logs[topic]/1000) })
	}
	row("all others ÷ the events", func(q *quiet) string {
		total := 0.0
		for _, growth := range q.logs {
			total += growth
		}
		return fmt.Sprintf("%.1f", total/q.events)
	})
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
