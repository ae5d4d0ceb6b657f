package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"deliverystat/e2e/process"
)

// flatDaysShape has the IDs, promises and evictions of ordinaryShape in native events.
var flatDaysShape = &shape{
	key: "flat-days", value: nativeValue, promises: true, uuids: true, days: ordinaryShape.days,
	profile: strings.Replace(flatProfile, "}", ", promised_by: promised_by}", 1),
}

// rereads are the runs of reread on one source.
type rereads struct {
	shape  *shape
	events int
	first  time.Duration // CPU time of serve for the first reading
	runs   []rereading
}

// rereading is the cost of one run of reread.
type rereading struct {
	corrected           int // deliveries
	wall, cpu, serveCPU time.Duration
	peakRSS, temporary  int64 // bytes
}

// rereads measures reread with the profile that has read the source, and with one that changes every delivery.
// Native events are the cheapest to decode, so they leave reread the smallest budget.
func (s *stage) rereads(ctx context.Context, o options, r *results) error {
	sources := []rereads{{shape: flatDaysShape, events: min(o.rereadEvents[0], marketEvents)}}
	for _, events := range o.rereadEvents {
		sources = append(sources, rereads{shape: flatShape, events: events})
	}
	for _, m := range sources {
		if err := s.rereadSource(ctx, &m, o.repeats); err != nil {
			return fmt.Errorf("rereading %d events (%s): %w", m.events, m.shape.key, err)
		}
		r.rereads = append(r.rereads, m)
	}
	return nil
}

// rereadSource adds the measurements to m.
func (s *stage) rereadSource(ctx context.Context, m *rereads, repeats float64) (err error) {
	topic := s.newPrefix() + "reread"
	fmt.Printf("a source of %d events\n", m.events)
	in, err := s.loadMarkets(ctx, topic, m.shape, m.events, repeats)
	if err != nil {
		return err
	}
	want := in.truth()
	sut, err := s.installSourced(ctx, topic, m.shape)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sut.close(), s.client.DeleteTopic(ctx, topic)) }()
	if err := sut.Start(); err != nil {
		return err
	}
	if m.first, err = sut.settledCPU(ctx, want); err != nil {
		return err
	}
	fmt.Printf("the first reading took %.1f s of CPU time\n", m.first.Seconds())
	unchanged, err := sut.reread(ctx, want, 0)
	m.runs = append(m.runs, unchanged)
	if err != nil || m.shape.days > 0 { // the other runs need rows
		return err
	}

	swapped := strings.NewReplacer("region: region", "region: service", "service: service", "service: region").Replace(m.shape.profile)
	if err := os.WriteFile(sut.profile, []byte(swapped), 0o600); err != nil {
		return fmt.Errorf("writing a profile: %w", err)
	}
	if _, err := sut.Stop(); err != nil {
		return err
	}
	if err := sut.Start(); err != nil {
		return err
	}
	deliveries := 0
	for _, n := range want {
		deliveries += int(n)
	}
	changed, err := sut.reread(ctx, want, deliveries)
	m.runs = append(m.runs, changed)
	return err
}

// marketEvents limits one simulation, because a market of ten million events takes 5 GB.
const marketEvents = 1_000_000

// loadMarkets makes a topic with the events of as many markets as they need.
func (s *stage) loadMarkets(ctx context.Context, topic string, of *shape, events int, repeats float64) (*workload, error) {
	first := (events-1)%marketEvents + 1
	in, err := s.load(ctx, topic, of, first, max(1, first/eventsEach), repeats)
	for left := events - first; left > 0 && err == nil; left -= marketEvents {
		if err = in.open(marketEvents, marketEvents/eventsEach, repeats); err == nil {
			err = s.produce(ctx, topic, in, marketEvents)
		}
	}
	return in, err
}

// settledCPU returns the CPU time of the replica once its counts are exact and its background work is done.
func (r *sourced) settledCPU(ctx context.Context, want map[string]int64) (time.Duration, error) {
	err := await(ctx, r.Process(), "exact counts", 20*pollInterval, func() (bool, error) {
		if ready, _ := r.Ready(ctx); !ready { // after a restart, the counts are served before the processors have recovered
			return false, nil
		}
		return exact(ctx, r, want)
	})
	if err != nil {
		return 0, err
	}
	if err := awaitIdle(ctx, r.Replica); err != nil {
		return 0, err
	}
	used, err := r.usage()
	return used.CPU, err
}

// reread runs the command, which has to correct so many deliveries and leave the counts exact.
func (r *sourced) reread(ctx context.Context, want map[string]int64, corrected int) (m rereading, err error) {
	before, err := r.settledCPU(ctx, want)
	if err != nil {
		return m, err
	}
	dir, err := os.MkdirTemp(r.stage.dir, "reread-")
	if err != nil {
		return m, fmt.Errorf("making a folder: %w", err)
	}
	log, began := dir+".log", time.Now()
	p, err := process.Start(log, []string{"TMPDIR=" + dir}, string(r.stage.binary), "reread", "--allow-unsafe",
		"--kafka-brokers="+r.stage.cluster.Addresses(), "--topic-prefix="+r.prefix, "--sources="+r.topic+"="+r.profile)
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, p.Kill()) }()
	tick := time.NewTicker(10 * pollInterval)
	defer tick.Stop()
	for p.Running() {
		// The peak that the kernel reports for an ended child includes the memory of this program at the fork.
		used, _ := p.Usage() // it may have ended
		m.peakRSS, m.temporary = max(m.peakRSS, used.PeakRSS), max(m.temporary, openBytes(p, dir))
		select {
		case <-tick.C:
		case <-ctx.Done():
			return m, fmt.Errorf("waiting for reread: %w", ctx.Err())
		}
	}
	m.corrected, m.wall, m.cpu = corrected, time.Since(began), p.CPU()
	output, err := os.ReadFile(filepath.Clean(log))
	if line := fmt.Sprintf("corrected %d deliveries", corrected); p.ExitCode() != 0 || !strings.Contains(string(output), line) {
		return m, errors.Join(err, fmt.Errorf("running reread: want %q and exit code 0, got %d\n%s", line, p.ExitCode(), output))
	}
	after, err := r.settledCPU(ctx, want)
	m.serveCPU = after - before
	fmt.Printf("correcting %d deliveries took %.1f s of CPU time in reread and %.1f s in serve, %d MB of memory and %d MB of disk\n",
		corrected, m.cpu.Seconds(), m.serveCPU.Seconds(), m.peakRSS/1e6, m.temporary/1e6)
	return m, err
}

// openBytes returns the size of the files in dir that a process has open, even if they are unlinked.
func openBytes(p *process.Process, dir string) (total int64) {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", p.PID())) // the pattern is valid
	for _, file := range files {
		target, _ := os.Readlink(file) // it may be closed by now
		if info, err := os.Stat(file); err == nil && filepath.Dir(target) == dir {
			total += info.Size()
		}
	}
	return total
}

func (r *results) writeRereads(b *strings.Builder) {
	if len(r.rereads) == 0 {
		return
	}
	b.WriteString("\n## Reread\n\nNative events in a source are read again, with the same profile and with one that changes a dimension of every delivery. " +
		"Over six days, the IDs are UUIDs, each event has a promise, and about half of the deliveries are evicted. " +
		"Memory and the temporary file are those of `reread`:\n\n" +
		"| events | span | deliveries corrected | s | CPU s of `reread` | of `serve` | both ÷ the first reading | peak RSS MB | temporary file MB |\n" +
		"|---|---|---|---|---|---|---|---|---|\n")
	for _, source := range r.rereads {
		span := "an hour"
		if source.shape.days > 0 {
			span = fmt.Sprintf("%d days", source.shape.days)
		}
		for _, m := range source.runs {
			fmt.Fprintf(b, "| %d | %s | %d | %.0f | %.1f | %.1f | %.2f | %d | %d |\n", source.events, span, m.corrected, m.wall.Seconds(),
				m.cpu.Seconds(), m.serveCPU.Seconds(), float64(m.cpu+m.serveCPU)/float64(source.first), m.peakRSS/1e6, m.temporary/1e6)
		}
	}
}
