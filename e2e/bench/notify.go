package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/replica"
)

// notifyBench compares two installations on one input, of which one has --notify. They run at the same time, so that
// background load affects both alike.
type notifyBench struct {
	*stage
	in           dueInput
	both         [2]*service // without --notify, and with it
	rate, rounds int
	window       time.Duration
	report       strings.Builder

	mu        sync.Mutex // of what the consumer has received
	log       notifications.Log
	latencies []float64 // of the probes, in seconds
}

var notifyFlags = []string{"--dimensions=region", "--session-timeout=60s", "--audit-interval=0", "--stuck-after=" + notifyStuckAfter.String()}

func runNotify(ctx context.Context, args []string) (err error) {
	b := &notifyBench{in: dueInput{topic: "due"}}
	flags := flag.NewFlagSet("bench notify", flag.ContinueOnError)
	binary := flags.String("binary", "", "binary of deliverystat to measure, instead of a build with the release flags")
	flags.IntVar(&b.in.live, "live", 1_000_000, "live deliveries, each with a promise")
	flags.IntVar(&b.in.open, "open", 50_000, "how many of them have an open notification")
	flags.IntVar(&b.rate, "rate", 200, "events per second of the steady traffic")
	flags.IntVar(&b.rounds, "rounds", 3, "windows without and with traffic, and failovers")
	flags.DurationVar(&b.window, "window", 2*time.Minute, "length of a measurement; Go collects garbage at least every two minutes")
	profiles := flags.String("profile", "", "folder for a CPU profile of the writer under traffic, which is taken after the windows")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("reading flags: %w", err)
	}
	if b.rounds < 1 || b.in.open < b.rounds || b.in.live <= b.in.open || b.window < time.Second {
		return errors.New("reading flags: want 1 <= -rounds <= -open < -live, and a -window of at least 1s")
	}
	if b.stage, err = newStage(ctx, 1, replica.Binary(*binary), replica.Released...); err != nil {
		return err
	}
	defer b.close()
	b.profiles, b.profileSeconds = *profiles, 30
	began, loadBefore := time.Now(), load()
	defer func() {
		for _, r := range b.both {
			if r != nil && r.Replica != nil {
				err = errors.Join(err, r.Kill())
			}
		}
		fmt.Printf("\n%d live deliveries, %d open notifications, %s, load average %s before and %s after, in %v:\n\n"+
			"| | without `--notify` | with it | difference, in pairs |\n|---|---|---|---|\n%s",
			b.in.live, b.in.open, cpuModel(), loadBefore, load(), time.Since(began).Round(time.Second), &b.report)
	}()
	if err := b.install(ctx); err != nil {
		return err
	}
	return b.measure(ctx)
}

// install fills the input, and starts both installations.
func (b *notifyBench) install(ctx context.Context) (err error) {
	if err := b.create(ctx, kafka.Topic{Name: b.in.topic}); err != nil {
		return err
	}
	if err := b.in.fill(ctx, b.client); err != nil {
		return err
	}
	for i := range b.both {
		r, err := b.stage.install(ctx, b.in.topic, append([]string{fmt.Sprint("--notify=", i == 1)}, notifyFlags...)...)
		if b.both[i] = r; err != nil {
			return err
		}
		for _, command := range [][]string{
			{"topics", "create", "--notify", "--replication-factor=1", "--allow-unsafe"}, {"rules", "set", "at-risk-within", "all=" + notifyAtRiskWithin.String()},
		} {
			if err := b.command(ctx, append(command, "--topic-prefix="+r.prefix, "--events-topic="+b.in.topic)...); err != nil {
				return err
			}
		}
		if err := r.start(ctx); err != nil {
			return err
		}
		if err := b.awaitCommitted(ctx, r.Process(), r.group(), b.in.topic, 1); err != nil {
			return err
		}
	}
	return nil
}

// measure runs all parts, while a consumer checks every notification.
func (b *notifyBench) measure(ctx context.Context) error {
	finished := errors.New("finished") // ends the consumer and the traffic
	running, ctx := errgroup.WithContext(ctx)
	running.Go(func() error { return b.client.Consume(ctx, b.both[1].prefix+"delivery-notifications", b.receive) })
	running.Go(func() error {
		if err := b.awaitOpen(ctx, b.both[1].Replica, b.in.open); err != nil {
			return err
		}
		if err := errors.Join(awaitIdle(ctx, b.both[0].Replica), awaitIdle(ctx, b.both[1].Replica), b.cpu(ctx, "without events")); err != nil {
			return err
		}
		running.Go(func() error { return b.in.flow(ctx, b.client, b.rate, ctx.Done()) })
		if err := b.cpu(ctx, fmt.Sprintf("at %d events/s", b.rate)); err != nil {
			return err
		}
		for _, part := range []func(context.Context) error{b.memory, b.latency, b.failovers} {
			if err := part(ctx); err != nil {
				return err
			}
		}
		return finished
	})
	if err := running.Wait(); !errors.Is(err, finished) {
		return err
	}
	return nil
}

func (b *notifyBench) receive(record *kafka.Record) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	n, err := b.log.Add(record, partitions)
	if n.State == notifications.Raised && len(b.log.All) > b.in.open {
		b.latencies = append(b.latencies, time.Since(n.DueAt.Add(notifyDelay)).Seconds())
	}
	return err
}

// awaitOpen waits until the consumer has so many open notifications. It fails if r ends.
func (b *notifyBench) awaitOpen(ctx context.Context, r *replica.Replica, want int) error {
	return until(ctx, r.Process(), fmt.Sprint(want, " open notifications"), func() (bool, error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		return len(b.log.Open) == want, nil
	})
}

// requireRecords is an error unless the consumer has received exactly so many.
func (b *notifyBench) requireRecords(want int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.log.All) != want {
		return fmt.Errorf("the consumer has received %d notifications, want %d", len(b.log.All), want)
	}
	return nil
}

// pair reports a figure of both installations.
func (b *notifyBench) pair(name, format string, figures [2][]float64) {
	differences := make([]float64, len(figures[0]))
	for i := range differences {
		differences[i] = figures[1][i] - figures[0][i]
	}
	b.row(name, spread(format, figures[0]), spread(format, figures[1]), spread(format, differences))
}

func (b *notifyBench) row(cells ...string) {
	line := "| " + strings.Join(cells, " | ") + " |\n"
	b.report.WriteString(line)
	fmt.Print(line)
}

// cpu measures both replicas in windows in which no notification changes. The clock must advance meanwhile, or a
// writer that has stopped would be the cheapest.
func (b *notifyBench) cpu(ctx context.Context, traffic string) (err error) {
	var percent [2][]float64
	for range b.rounds {
		var done [2]func() (measurement, error)
		for i, r := range b.both {
			if done[i], err = b.startMeasuring(r.usage); err != nil {
				return err
			}
		}
		if err := pause(ctx, b.window); err != nil {
			return err
		}
		for i := range done {
			m, err := done[i]()
			if err != nil {
				return err
			}
			percent[i] = append(percent[i], 100*m.CPU.Seconds()/m.Wall.Seconds())
		}
	}
	b.pair("CPU "+traffic+", % of a core", "%.1f", percent)
	if lag, writes := notificationLag(ctx, b.both[1].Replica); !writes || lag > 2*notifyDelay {
		return fmt.Errorf("the clock of notifications has stopped %s: writer %t, lag %v", traffic, writes, lag)
	}
	return b.requireRecords(b.in.open)
}

// notificationLag returns the lag of a replica, and whether it is the writer.
func notificationLag(ctx context.Context, r *replica.Replica) (time.Duration, bool) {
	m, _ := r.Metrics(ctx) // none while it starts
	return m.NotificationLag("")
}

// memory reports that of both replicas, and then stops the one without --notify.
func (b *notifyBench) memory(ctx context.Context) error {
	var rss, heap [2][]float64
	for i, r := range b.both {
		resident, err := r.Process().RSS()
		if err != nil {
			return err
		}
		live, err := r.LiveHeap(ctx)
		if err != nil {
			return err
		}
		rss[i], heap[i] = []float64{float64(resident >> 20)}, []float64{live / (1 << 20)}
	}
	b.pair("RSS, MiB", "%.0f", rss)
	b.pair("Live heap, MiB", "%.0f", heap)
	return errors.Join(b.both[0].Kill(), b.startProfile(ctx, b.both[1])())
}

// latency measures probes that become due throughout a window. Their interval does not divide that of the rounds.
func (b *notifyBench) latency(ctx context.Context) error {
	const interval = 230 * time.Millisecond
	first := time.Now()
	for after := time.Duration(0); after < b.window; after += interval {
		if err := b.in.probe(ctx, b.client, first.Add(after)); err != nil {
			return err
		}
	}
	if err := b.awaitOpen(ctx, b.both[1].Replica, b.in.open+b.in.probes); err != nil {
		return err
	}
	b.mu.Lock()
	latencies := slices.Clone(b.latencies)
	b.mu.Unlock()
	b.row(fmt.Sprintf("From `due_at` plus the delay to the consumer, s (%d probes)", len(latencies)), "", spread("%.1f", latencies), "")
	return b.requireRecords(b.in.open + b.in.probes)
}

// failovers kills the writer of two replicas, removes it from its groups, and closes a delivery with an open
// notification. It is timed until the consumer has the cleared record.
func (b *notifyBench) failovers(ctx context.Context) (err error) {
	one := b.both[1]
	two, err := b.replica("two", one.prefix, b.in.topic, append([]string{"--notify"}, notifyFlags...)...)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, two.Kill()) }()
	var seconds []float64
	running, stopped := one.Replica, two
	for round := range b.rounds {
		if err := stopped.Start(); err != nil {
			return err
		}
		writer, other, err := b.awaitWarm(ctx, running, stopped)
		if err != nil {
			return err
		}
		began := time.Now()
		if err := errors.Join(writer.Kill(), b.leave(ctx, one.prefix, b.in.topic, writer.Name)); err != nil {
			return err
		}
		if _, err := b.client.Produce(ctx, b.in.event(round, "DELIVERED", time.Now(), time.Time{})); err != nil {
			return err
		}
		if err := b.awaitOpen(ctx, other, b.in.open+b.in.probes-round-1); err != nil {
			return err
		}
		seconds, running, stopped = append(seconds, time.Since(began).Seconds()), other, writer
	}
	b.row("Failover after `leave`, until the next record, s", "", spread("%.1f", seconds), "")
	return b.requireRecords(b.in.open + b.in.probes + b.rounds)
}

// awaitWarm waits until two replicas share the partitions and stand by for each other, and one of them writes.
func (b *notifyBench) awaitWarm(ctx context.Context, one, two *replica.Replica) (writer, other *replica.Replica, err error) {
	for _, r := range []*replica.Replica{one, two} {
		err := await(ctx, r.Process(), "a warm replica", 20*pollInterval, func() (bool, error) {
			owned, _ := r.Owned(ctx, b.both[1].group()) // 0 until it responds
			ready, _ := r.Ready(ctx)
			return ready && owned == partitions/2, nil
		})
		if err := errors.Join(err, awaitIdle(ctx, r)); err != nil {
			return nil, nil, err
		}
	}
	writer, other = one, two
	err = await(ctx, one.Process(), "a writer", time.Second, func() (bool, error) {
		writer, other = other, writer
		_, writes := notificationLag(ctx, writer)
		return writes, nil
	})
	return writer, other, err
}
