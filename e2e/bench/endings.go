package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// rememberedDays is the default of --remember-endings.
const rememberedDays = 30

// endingsBench compares an installation that has a month of endings with one that remembers none, or with one of
// another binary that has its own endings.
// Both read the same input, and never run at the same time.
type endingsBench struct {
	*stage
	in             *steadyInput
	other          *stage      // of the baseline, or the same stage
	both           [2]*service // the one to compare with, and ours
	endings        int
	perDay, rounds int
	began          time.Time
	report         strings.Builder
}

func runEndings(ctx context.Context, args []string) (err error) {
	b := &endingsBench{began: time.Now()}
	flags := flag.NewFlagSet("bench endings", flag.ContinueOnError)
	flags.IntVar(&b.endings, "endings", 30_000_000, "number of endings; a thirtieth of it are the deliveries of a day")
	flags.IntVar(&b.rounds, "rounds", 5, "pairs of each backlog and of failovers; restarts have half as many")
	profiles := flags.String("profile", "", "folder for CPU profiles of the backlogs, which they slow a little")
	binary := flags.String("binary", "", "the binary to measure; default: build it")
	baseline := flags.String("baseline", "", "compare with this binary beside its own endings, instead of with --remember-endings=0")
	only := flags.String("only", "sizes,first,late,month,restarts,failovers", "the parts to run; restarts and failovers need month")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("reading flags: %w", err)
	}
	if b.perDay = b.endings / rememberedDays; b.perDay < 1000 || b.rounds < 1 {
		return errors.New("reading flags: want at least 30000 -endings, and at least 1 of -rounds")
	}
	if b.stage, err = newStage(ctx, 1, replica.Binary(*binary)); err != nil {
		return err
	}
	defer b.close()
	b.profiles, b.profileSeconds = *profiles, 3
	if b.other = b.stage; *baseline != "" {
		b.other = new(*b.stage)
		b.other.binary, b.other.runs = replica.Binary(*baseline), 500 // its topics need other names
	}
	defer func() {
		err = errors.Join(err, b.uninstall())
		fmt.Printf("\n%d endings, %d deliveries a day, %s, in %v:\n\n| | %s | with endings | ratio, in pairs |\n|---|---|---|---|\n%s",
			b.endings, b.perDay, cpuModel(), time.Since(b.began).Round(time.Second), cmp.Or(*baseline, "without endings"), &b.report)
	}()
	steps := []struct {
		part string
		run  func(context.Context) error
	}{
		{"sizes", b.sizes},
		{"first", b.firstBacklogs},
		{"late", b.lateEvents},
		{"month", b.fill},
		{"month", b.size},
		{"restarts", b.restarts},
		{"month", b.backlogs},
		{"failovers", b.failovers},
	}
	for _, step := range steps {
		if !slices.Contains(strings.Split(*only, ","), step.part) {
			continue
		}
		needsMonth := step.part == "restarts" || step.part == "failovers"
		if needsMonth && !slices.Contains(strings.Split(*only, ","), "month") {
			return fmt.Errorf("reading flags: -only=%s needs month too", step.part)
		}
		if err := step.run(ctx); err != nil {
			return err
		}
	}
	return nil
}

// remembers reports whether an installation has endings.
func (b *endingsBench) remembers(r *service) bool { return r == b.both[1] || b.other != b.stage }

// endingsFlags returns the flags of an installation. All its replicas need them, or one would change the table's settings.
func endingsFlags(remembers bool) []string {
	flags := []string{"--dimensions=region,store_id", "--session-timeout=60s"}
	if !remembers {
		flags = append(flags, "--remember-endings=0")
	}
	return flags
}

// newInput creates an input whose events begin early enough for the given number of days.
func (b *endingsBench) newInput(ctx context.Context, topic string, of deliveryKind, perDay, days int) error {
	b.in = &steadyInput{deliveryKind: of, topic: topic, start: time.Now().Add(-time.Duration(days+1) * day), step: day / time.Duration(perDay)}
	return b.create(ctx, kafka.Topic{Name: topic, Configs: map[string]string{"retention.ms": "-1"}})
}

func (b *endingsBench) uninstall() (err error) {
	for _, r := range b.both {
		if r != nil && r.Replica != nil {
			err = errors.Join(err, r.close())
		}
	}
	b.both = [2]*service{}
	return err
}

// install replaces both installations by new ones.
func (b *endingsBench) install(ctx context.Context) (err error) {
	if err := b.uninstall(); err != nil {
		return err
	}
	if b.both[1], err = b.stage.install(ctx, b.in.topic, endingsFlags(true)...); err != nil {
		return err
	}
	if b.both[0], err = b.other.install(ctx, b.in.topic, endingsFlags(b.other != b.stage)...); err != nil {
		return err
	}
	// Kafka's log cleaner would take the CPU at random.
	for _, table := range []string{b.both[0].prefix + tableName, b.both[1].prefix + tableName, b.both[0].prefix + endingsName, b.endingsTopic()} {
		if err := b.client.Configure(ctx, table, map[string]string{"min.cleanable.dirty.ratio": "1"}); err != nil {
			return err
		}
	}
	return nil
}

func (b *endingsBench) endingsTopic() string { return b.both[1].prefix + "delivery-endings" }

func (b *endingsBench) logf(format string, args ...any) {
	fmt.Printf("%4.0f s: %s\n", time.Since(b.began).Seconds(), fmt.Sprintf(format, args...))
}

// pairs measures both installations in alternating order, and reports each figure under its name.
// prepare, if not nil, runs before each pair.
func (b *endingsBench) pairs(rounds int, prepare func() error, measure func(*service) ([]float64, error), names ...string) error {
	var runs [2][][]float64
	for round := range rounds {
		if prepare != nil {
			if err := prepare(); err != nil {
				return err
			}
		}
		for _, i := range []int{round % 2, 1 - round%2} {
			figures, err := measure(b.both[i])
			if err != nil {
				return fmt.Errorf("measuring %q of %s: %w", names[0], b.both[i].stage.binary, err)
			}
			runs[i] = append(runs[i], figures)
		}
		b.logf("%s: %.2f, and ours %.2f", names[0], runs[0][round], runs[1][round])
	}
	for f, name := range names {
		figure := func(run []float64) float64 { return run[f] }
		fmt.Fprintf(&b.report, "| %s | %s | %s | %s |\n", name, spread("%.2f", each(runs[0], figure)), spread("%.2f", each(runs[1], figure)), spread("%.2f", ratios(runs[1], runs[0], figure)))
	}
	return nil
}

// caughtUp waits until the counts of a replica reflect the whole input, are not stale and have no warning.
func (b *endingsBench) caughtUp(ctx context.Context, r *replica.Replica) (c replica.Counts, err error) {
	ends, err := b.client.Ends(ctx, b.in.topic, kafka.Committed)
	if err != nil {
		return c, err
	}
	err = await(ctx, r.Process(), "current counts", 4*pollInterval, func() (bool, error) {
		var unready error
		if c, unready = r.Counts(ctx, ""); unready != nil {
			return false, nil //nolint:nilerr // it responds once it has recovered
		}
		at, err := c.AsOf.Positions(partitions)
		return slices.Equal(at, ends) && !c.AsOf.Stale, err
	})
	// The input ends in the past, so its feed may look dead.
	if err == nil && slices.ContainsFunc(c.Warnings, func(w replica.Warning) bool { return w.Type != "source_silent" }) {
		err = fmt.Errorf("the counts have warnings: %+v", c.Warnings)
	}
	return c, err
}

// startAndCatchUp returns the seconds from the start of a replica until it has caught up.
func (b *endingsBench) startAndCatchUp(ctx context.Context, r *replica.Replica) (float64, error) {
	began := time.Now()
	if err := r.Start(); err != nil {
		return 0, err
	}
	_, err := b.caughtUp(ctx, r)
	return time.Since(began).Seconds(), err
}

func stopReplica(r *replica.Replica) error {
	code, err := r.Stop()
	if err == nil && code != 0 {
		err = fmt.Errorf("replica %s has exited with code %d: see %s", r.Name, code, r.LogFile())
	}
	return err
}

// fill gives both tables the rows of a day, and the endings topic its records.
func (b *endingsBench) fill(ctx context.Context) error {
	if err := b.newInput(ctx, "steady", meals, b.perDay, 2+b.rounds); err != nil {
		return err
	}
	if err := b.install(ctx); err != nil {
		return err
	}
	if _, err := b.in.advance(ctx, b.client, b.perDay*11/10); err != nil {
		return err
	}
	b.logf("produced the input")
	for _, r := range b.both {
		if _, err := b.startAndCatchUp(ctx, r.Replica); err != nil {
			return err
		}
		if err := errors.Join(awaitIdle(ctx, r.Replica), stopReplica(r.Replica)); err != nil {
			return err
		}
	}
	b.logf("filled the tables")
	for _, r := range b.both {
		if !b.remembers(r) {
			continue
		}
		written, err := b.in.fillEndings(ctx, b.client, r.prefix+endingsName, b.endings)
		if err != nil {
			return err
		}
		b.logf("filled the endings with the values of %d that the service wrote", written)
	}
	return nil
}

// probe produces a few events for each partition.
func (b *endingsBench) probe(ctx context.Context) error {
	_, err := b.in.advance(ctx, b.client, 50)
	return err
}

// size restores the endings, and reports the heap and the disk space.
func (b *endingsBench) size(ctx context.Context) error {
	for _, r := range b.both {
		if b.remembers(r) {
			if err := b.restoreAndCompact(ctx, r.Replica); err != nil {
				return err
			}
		}
	}
	// Both read the lookups of the other, so that they begin the next part at the same position.
	for _, r := range b.both {
		if _, err := b.startAndCatchUp(ctx, r.Replica); err != nil {
			return err
		}
		if err := errors.Join(awaitIdle(ctx, r.Replica), stopReplica(r.Replica)); err != nil {
			return err
		}
	}
	// Further lookups load the filters of all files, after a restart has dropped what else differs.
	if err := b.in.lookUp(ctx, b.client, 4000); err != nil {
		return err
	}
	return b.pairs(1, nil, func(r *service) ([]float64, error) {
		heap, err1 := b.heap(ctx, r)
		disk, err2 := bytesOf(r.StateDir(), r.prefix+endingsName)
		return []float64{heap / (1 << 20), float64(disk) / float64(b.endings)}, errors.Join(err1, err2)
	}, "live heap of `--roles=processors`, MiB", "bytes of disk space per ending")
}

func (b *endingsBench) restoreAndCompact(ctx context.Context, r *replica.Replica) error {
	if err := errors.Join(r.WipeDisk(), b.probe(ctx)); err != nil {
		return err
	}
	took, err := b.startAndCatchUp(ctx, r)
	if err != nil {
		return err
	}
	b.logf("restored the endings in %.1f s", took)
	// Lookups start the compactions that a restore has postponed, one at a time. The number that a store waits for
	// follows from the size of a level-0 table, not from that of the store.
	for _, n := range append([]int{50_000}, slices.Repeat([]int{100}, partitions)...) {
		if err := b.in.lookUp(ctx, b.client, n); err != nil {
			return err
		}
		if _, err := b.caughtUp(ctx, r); err != nil {
			return err
		}
		if err := awaitIdle(ctx, r); err != nil {
			return err
		}
	}
	return stopReplica(r)
}

// heap returns the live heap of an idle replica without views, in bytes.
func (b *endingsBench) heap(ctx context.Context, of *service) (heap float64, err error) {
	r, err := of.stage.replica(of.Name, of.prefix, b.in.topic, append(endingsFlags(b.remembers(of)), "--roles=processors")...)
	if err != nil {
		return 0, err
	}
	if err := r.Start(); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, stopReplica(r)) }()
	if err := errors.Join(b.awaitCommitted(ctx, r.Process(), of.group(), b.in.topic, 1), awaitIdle(ctx, r)); err != nil {
		return 0, err
	}
	return r.LiveHeap(ctx)
}

// bytesOf returns the size of the state stores of a topic.
func bytesOf(stateDir, topic string) (total int64, err error) {
	files, err := filepath.Glob(filepath.Join(stateDir, "tables", topic+".*", "*"))
	if len(files) == 0 {
		return 0, errors.Join(err, fmt.Errorf("state stores of %s: %w", topic, fs.ErrNotExist))
	}
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil {
			return 0, fmt.Errorf("measuring a state store: %w", err)
		}
		total += info.Size()
	}
	return total, nil
}

func (b *endingsBench) restarts(ctx context.Context) error {
	return b.pairs((b.rounds+1)/2, func() error { return b.probe(ctx) }, func(r *service) ([]float64, error) {
		took, err := b.startAndCatchUp(ctx, r.Replica)
		return []float64{took}, errors.Join(err, r.Kill())
	}, "restart on the same disk, s")
}

// failovers kills one of two replicas with both roles, and measures until the other has counted new events.
func (b *endingsBench) failovers(ctx context.Context) error {
	seconds := map[*service]*replica.Replica{}
	for _, r := range b.both {
		two, err := r.stage.replica("two", r.prefix, b.in.topic, endingsFlags(b.remembers(r))...)
		if err != nil {
			return err
		}
		if err := os.CopyFS(two.StateDir(), os.DirFS(r.StateDir())); err != nil { // saves a restore
			return fmt.Errorf("copying the state stores: %w", err)
		}
		seconds[r] = two
	}
	return b.pairs(b.rounds, nil, func(one *service) (took []float64, err error) {
		two := seconds[one]
		defer func() {
			err = errors.Join(err, two.Kill(), one.Kill(), one.stage.leave(ctx, one.prefix, b.in.topic, two.Name))
		}()
		if err := errors.Join(one.Start(), two.Start()); err != nil {
			return nil, err
		}
		for _, r := range []*replica.Replica{one.Replica, two} {
			err := await(ctx, r.Process(), "a warm replica", 10*pollInterval, func() (bool, error) {
				owned, _ := r.Owned(ctx, one.group()) // 0 until it responds
				kept, _ := r.StandbyPartitions(ctx, one.group())
				return owned == partitions/2 && kept == partitions/2, nil
			})
			if err != nil {
				return nil, err
			}
		}
		if err := errors.Join(awaitIdle(ctx, one.Replica), awaitIdle(ctx, two)); err != nil {
			return nil, err
		}
		began := time.Now()
		if err := errors.Join(one.Kill(), one.stage.leave(ctx, one.prefix, b.in.topic, one.Name), b.probe(ctx)); err != nil {
			return nil, err
		}
		_, err = b.caughtUp(ctx, two)
		return []float64{time.Since(began).Seconds()}, err
	}, "failover, s")
}
