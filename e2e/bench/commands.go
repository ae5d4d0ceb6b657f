package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
	"deliverystat/internal/table"
	productkafka "deliverystat/processors/kafka"
)

// commandsBench measures the commands of two binaries on one installation that is a month old.
type commandsBench struct {
	*stage
	baseline string
	only     *regexp.Regexp
	prefix   string
	month    *month
	server   *replica.Replica
}

func runCommands(ctx context.Context, args []string) (err error) {
	b := &commandsBench{}
	flags := flag.NewFlagSet("bench commands", flag.ContinueOnError)
	flags.StringVar(&b.baseline, "baseline", "", "the binary to compare with")
	binary := flags.String("binary", "", "the binary to measure; default: a new build without flags")
	perDay := flags.Int("per-day", 100_000, "deliveries a day")
	only := flags.String("only", "", "regular expression for the names of the commands")
	cgroup := flags.String("cgroup", "", "folder of a cgroup with a memory limit, for all processes of -binary")
	wait := flags.Bool("wait", false, "keep the broker and the exports until an interrupt, for profiling")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("reading flags: %w", err)
	}
	if b.baseline == "" || *perDay < 10_000 {
		return errors.New("reading flags: want -baseline, and at least 10000 -per-day")
	}
	if b.only, err = regexp.Compile(*only); err != nil {
		return fmt.Errorf("reading -only: %w", err)
	}
	if b.stage, err = newStage(ctx, 1, replica.Binary(*binary)); err != nil {
		return err
	}
	defer b.close()
	b.env = []string{"GOMEMLIMIT=1843MiB"} // as in the chart's jobs
	fmt.Printf("\n%d deliveries a day, %s, load average %s.\n", *perDay, cpuModel(), load())
	err = b.confine(*cgroup)
	if err == nil {
		err = b.measureAll(ctx, *perDay)
	}
	if *wait {
		fmt.Printf("\nWaiting with %v in %s; error: %v\n", b.connection(), b.dir, err)
		<-ctx.Done()
	}
	return err
}

// confine replaces the binary by a script that runs it in a cgroup, unless that is "".
func (b *commandsBench) confine(cgroup string) error {
	if cgroup == "" {
		return nil
	}
	script := fmt.Appendf(nil, "#!/bin/sh\necho $$ >%q/cgroup.procs && exec %q \"$@\"\n", cgroup, b.binary)
	b.binary = replica.Binary(filepath.Join(b.dir, "confined"))
	return os.WriteFile(string(b.binary), script, 0o700)
}

func (b *commandsBench) connection() []string {
	return []string{
		"--kafka-brokers=" + b.cluster.Addresses(), "--topic-prefix=" + b.prefix, "--events-topic=" + b.prefix + inputName,
	}
}

func (b *commandsBench) measureAll(ctx context.Context, perDay int) error {
	if err := b.installMonth(ctx, perDay); err != nil {
		return err
	}
	defer b.server.Kill() //nolint:errcheck // it has stopped, unless a step has failed
	for _, step := range []func(context.Context) error{b.measureStart, b.measureLogs, b.inPod, b.inJobs, b.bare} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// inPod measures the commands that the runbooks run beside a replica, and then stops the replica.
func (b *commandsBench) inPod(ctx context.Context) error {
	fmt.Println("\n| CPU s / peak RSS MB / MB read | baseline | this binary | ratio of CPU s | same output |")
	fmt.Println("|---|---|---|---|---|")
	since := b.month.end.Add(-2 * time.Hour).Format(time.RFC3339)
	live, _, _ := monthID(b.month.ticks - 2*b.month.gap)
	return errors.Join(
		b.pair(ctx, "verify", "verify"),
		b.pair(ctx, "close", "close", live, "--status=CANCELLED", "--reason=benchmark", "--dry-run"),
		b.pair(ctx, "explain", "explain", live),
		b.pair(ctx, "verify --from events", "verify", "--from=events"),
		b.pair(ctx, "reread --since=2h", "reread", "--dry-run", "--since="+since),
		stopReplica(b.server),
	)
}

// inJobs measures the commands that read a file.
func (b *commandsBench) inJobs(ctx context.Context) error {
	m := b.month
	rows := m.perDay*25/24 + lastStep*m.gap // live, or closed in the last 25 hours
	equal := filepath.Join(b.dir, "equal.csv")
	more := filepath.Join(b.dir, "more.csv")
	few := filepath.Join(b.dir, "few.csv")
	if err := errors.Join(m.export(equal, rows, 0), m.export(more, rows, 100), m.export(few, 0, 10)); err != nil {
		return err
	}
	compare := func(file string) []string {
		asOf := "--as-of=" + m.end.Format(time.RFC3339)
		return []string{"reconcile", file, "--record=1h", asOf, "--in-flight=0s", "--override=age"}
	}
	return errors.Join(
		b.pair(ctx, "reconcile", compare(equal)...),
		b.pair(ctx, "reconcile, 100 unknown IDs", compare(more)...),
		b.pair(ctx, "import", "import", few, "--dry-run"),
	)
}

// pair runs a command with both binaries, unless -only excludes its name. The corrections must be dry runs.
func (b *commandsBench) pair(ctx context.Context, name string, args ...string) error {
	if !b.only.MatchString(name) {
		return nil
	}
	args = slices.Concat(args, b.connection(), []string{"--timeout=24h", "--log-level=warn"})
	old, err := b.cost(ctx, b.baseline, args...)
	if err != nil {
		return err
	}
	now, err := b.cost(ctx, string(b.binary), args...)
	if err != nil {
		return err
	}
	if old.stopped {
		fmt.Printf("| %s | stopped at %v | %v | below %.3f | |\n", name, old, now, now.cpu.Seconds()/old.cpu.Seconds())
		return nil
	}
	same := old.output == now.output
	fmt.Printf("| %s | %v | %v | %.3f | %t |\n", name, old, now, now.cpu.Seconds()/old.cpu.Seconds(), same)
	if !same {
		fmt.Fprintf(os.Stderr, "baseline:\n%s\nthis binary:\n%s\n", old.output, now.output)
	}
	return nil
}

// bare measures a process that only fetches a topic.
func (b *commandsBench) bare(ctx context.Context) error {
	for _, topic := range []string{tableName, endingsName} {
		name := "bare consumer of " + topic
		if !b.only.MatchString(name) {
			continue
		}
		c, err := b.cost(ctx, os.Args[0], "fetch", b.cluster.Addresses(), b.prefix+topic)
		if err != nil {
			return err
		}
		fmt.Printf("| %s | | %v | | |\n", name, c)
	}
	return nil
}

// runFetch reads the committed records of a topic as the commands do, and ignores them.
func runFetch(ctx context.Context, address, topic string) error {
	client, err := productkafka.NewCluster(productkafka.ClientConfig{Brokers: []string{address}, ClientID: "bench"}, topic)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // only read
	for p := range int32(partitions) {
		log := &productkafka.Log{Client: client, Topic: topic, Partition: p}
		if _, err := table.ReadLog(ctx, log, 0, func(*productkafka.Record) error { return nil }, nil); err != nil {
			return err
		}
	}
	return nil
}

// commandCost is the result of a command.
type commandCost struct {
	cpu                      time.Duration
	peakRSS, read, temporary int64
	output                   string
	stopped                  bool // at maxBaselineCPU
}

// maxBaselineCPU ends a command of the baseline, so that a slow one cannot dominate a run.
const maxBaselineCPU = 10 * time.Minute

func (c commandCost) String() string {
	text := fmt.Sprintf("%.2f / %d / %d", c.cpu.Seconds(), c.peakRSS/1e6, c.read/1e6)
	if c.temporary > 0 {
		text += fmt.Sprintf(", temporary file of %d MB", c.temporary/1e6)
	}
	return text
}

// cost runs a command that must succeed.
func (b *commandsBench) cost(ctx context.Context, binary string, args ...string) (c commandCost, err error) {
	dir, err := os.MkdirTemp(b.dir, "command-")
	if err != nil {
		return c, fmt.Errorf("making a folder: %w", err)
	}
	p, err := process.Start(dir+".log", append(slices.Clip(b.env), "TMPDIR="+dir), append([]string{binary}, args...)...)
	if err != nil {
		return c, err
	}
	for p.Running() {
		u, _ := p.Usage() // zero if it has just ended
		c.peakRSS = max(c.peakRSS, u.PeakRSS)
		c.read = max(c.read, bytesRead(p))
		c.temporary = max(c.temporary, openBytes(p, dir))
		if binary == b.baseline && u.CPU > maxBaselineCPU {
			c.cpu = u.CPU
			c.stopped = true
			return c, p.Kill()
		}
		if err := pause(ctx, 5*pollInterval); err != nil {
			return c, errors.Join(err, p.Kill())
		}
	}
	output, err := os.ReadFile(dir + ".log")
	c.cpu = p.CPU()
	c.output = string(output)
	if p.ExitCode() != 0 {
		return c, fmt.Errorf("%s %v has exited with code %d: %.2000s", binary, args, p.ExitCode(), output)
	}
	return c, err
}

// bytesRead returns what a running process has read from sockets and files, or 0.
func bytesRead(p *process.Process) (n int64) {
	counters, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", p.PID()))
	_, _ = fmt.Sscanf(string(counters), "rchar: %d", &n)
	return n
}
