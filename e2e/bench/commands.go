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

	"deliverystat/e2e/replica"
	"deliverystat/internal/table"
	productkafka "deliverystat/processors/kafka"
)

// commandsBench measures the commands and lists on an installation that is a month old, optionally beside a baseline.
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
	flags.StringVar(&b.baseline, "baseline", "", "the binary to compare with, if any")
	binary := flags.String("binary", "", "the binary to measure; default: a new build without flags")
	perDay := flags.Int("per-day", 100_000, "deliveries a day")
	only := flags.String("only", "", "regular expression for the names of the commands")
	cgroup := flags.String("cgroup", "", "folder of a cgroup with a memory limit, for all processes of -binary")
	wait := flags.Bool("wait", false, "keep the broker and the exports until an interrupt, for profiling")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("reading flags: %w", err)
	}
	if *perDay < 10_000 {
		return errors.New("reading flags: want at least 10000 -per-day")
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
	defer func() { _ = b.server.Kill() }() // it has stopped, unless a step has failed
	for _, step := range []func(context.Context) error{b.measureServers, b.measureLogs, b.inPod, b.inJobs, b.bare} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// inPod measures the commands that the runbooks run beside a replica, and then stops the replica.
func (b *commandsBench) inPod(ctx context.Context) error {
	printCostHeader()
	since := b.month.end.Add(-2 * time.Hour).Format(time.RFC3339)
	live, _, _ := monthID(b.month.ticks - 2*b.month.gap)
	return errors.Join(
		b.alone(ctx, "counts", string(b.binary), append([]string{"counts", "--by=region"}, b.connection()...)...),
		b.pair(ctx, "verify", "verify"),
		b.pair(ctx, "close", "close", live, "--status=CANCELLED", "--reason=benchmark", "--dry-run"),
		b.pair(ctx, "explain", "explain", live),
		b.pair(ctx, "verify --from events", "verify", "--from=events"),
		b.pair(ctx, "reread --since=2h", "reread", "--dry-run", "--since="+since),
		stopReplica(b.server),
	)
}

// inJobs measures the commands that read or write a file.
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
		b.archive(ctx),
	)
}

// archive measures the daily run of archive, which writes the last complete day.
func (b *commandsBench) archive(ctx context.Context) error {
	const margin = 15 * time.Minute // after which a day is complete
	yesterday := b.month.end.Add(-margin - day).UTC().Format(time.DateOnly)
	args := []string{"archive", "--to=" + filepath.Join(b.dir, "archive"), "--since=" + yesterday}
	return b.alone(ctx, "archive", string(b.binary), append(args, b.connection()...)...)
}

// pair runs a command with both binaries, unless -only excludes its name. The corrections must be dry runs.
func (b *commandsBench) pair(ctx context.Context, name string, args ...string) error {
	args = slices.Concat(args, b.connection(), []string{"--timeout=24h", "--log-level=warn"})
	if b.baseline == "" || !b.only.MatchString(name) {
		return b.alone(ctx, name, string(b.binary), args...)
	}
	old, err := b.cost(ctx, name, b.baseline, args...)
	if err != nil {
		return err
	}
	now, err := b.cost(ctx, name, string(b.binary), args...)
	if err == nil {
		printCosts(old, now)
	}
	return err
}

// alone runs a command with one binary, unless -only excludes its name.
func (b *commandsBench) alone(ctx context.Context, name, binary string, args ...string) error {
	if !b.only.MatchString(name) {
		return nil
	}
	c, err := b.cost(ctx, name, binary, args...)
	if err == nil {
		printCost(c)
	}
	return err
}

// bare measures a process that only fetches a topic.
func (b *commandsBench) bare(ctx context.Context) error {
	fetch := func(topic string) error {
		return b.alone(ctx, "bare consumer of "+topic, os.Args[0], "fetch", b.cluster.Addresses(), b.prefix+topic)
	}
	return errors.Join(fetch(tableName), fetch(endingsName))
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
