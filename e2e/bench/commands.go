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
	productkafka "deliverystat/kafka"
)

// commandsBench measures the commands and lists on an installation that is a month old, optionally beside a baseline.
type commandsBench struct {
	*stage
	baseline string
	only     *regexp.Regexp
	prefix   string
	month    *month
	server   *replica.Replica
	costs    []namedCost // of the binary that is being measured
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
		err = b.compare(ctx, *perDay)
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

// compare gives each binary an installation of its own, because a release cannot open the table of a later one.
func (b *commandsBench) compare(ctx context.Context, perDay int) error {
	var baseline []namedCost
	if b.baseline != "" {
		measured := b.binary
		b.binary = replica.Binary(b.baseline)
		if err := b.measureAll(ctx, perDay); err != nil {
			return fmt.Errorf("measuring the baseline: %w", err)
		}
		if err := b.clear(b.prefix); err != nil {
			return err
		}
		b.binary, baseline, b.costs = measured, b.costs, nil
	}
	err := b.measureAll(ctx, perDay)
	if err == nil {
		err = b.bare(ctx)
	}
	printCosts(baseline, b.costs)
	return err
}

func (b *commandsBench) measureAll(ctx context.Context, perDay int) error {
	if err := b.installMonth(ctx, perDay); err != nil {
		return err
	}
	defer b.server.Kill() //nolint:errcheck // it has stopped, unless a step has failed
	for _, step := range []func(context.Context) error{b.measureServer, b.measureLogs, b.inPod, b.inJobs} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// inPod measures the commands that the runbooks run beside a replica, and then stops the replica.
func (b *commandsBench) inPod(ctx context.Context) error {
	since := b.month.end.Add(-2 * time.Hour).Format(time.RFC3339)
	live, _, _ := monthID(b.month.ticks - 2*b.month.gap)
	return errors.Join(
		b.counts(ctx),
		b.run(ctx, "verify", "verify"),
		b.run(ctx, "close", "close", live, "--status=CANCELLED", "--reason=benchmark", "--dry-run"),
		b.run(ctx, "explain", "explain", live),
		b.run(ctx, "verify --from events", "verify", "--from=events"),
		b.run(ctx, "reread --since=2h", "reread", "--dry-run", "--since="+since),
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
		b.run(ctx, "reconcile", compare(equal)...),
		b.run(ctx, "reconcile, 100 unknown IDs", compare(more)...),
		b.run(ctx, "import", "import", few, "--dry-run"),
		b.archive(ctx),
	)
}

// archive measures the daily run of archive, which writes the last complete day.
func (b *commandsBench) archive(ctx context.Context) error {
	const margin = 15 * time.Minute // after which a day is complete
	yesterday := b.month.end.Add(-margin - day).UTC().Format(time.DateOnly)
	args := []string{"archive", "--to=" + filepath.Join(b.dir, b.prefix, "archive"), "--since=" + yesterday}
	return b.measure(ctx, "archive", string(b.binary), append(args, b.connection()...)...)
}

// counts measures that command, unless the binary is from before it.
func (b *commandsBench) counts(ctx context.Context) error {
	help, err := b.binary.Run(ctx, nil, "counts", "--help")
	if err != nil || help.ExitCode != 0 {
		return err
	}
	return b.run(ctx, "counts --by=region", "counts", "--by=region")
}

// run measures a command that takes --timeout. The corrections must be dry runs.
func (b *commandsBench) run(ctx context.Context, name string, args ...string) error {
	args = slices.Concat(args, b.connection(), []string{"--timeout=24h", "--log-level=warn"})
	return b.measure(ctx, name, string(b.binary), args...)
}

// measure records the cost of a process, unless -only excludes its name.
func (b *commandsBench) measure(ctx context.Context, name, binary string, args ...string) error {
	if !b.only.MatchString(name) {
		return nil
	}
	c, err := b.cost(ctx, binary, args...)
	if err == nil {
		b.record(name, c)
	}
	return err
}

func (b *commandsBench) record(name string, c commandCost) {
	fmt.Printf("%s: %v\n", name, c) // a run takes minutes
	b.costs = append(b.costs, namedCost{name, c})
}

// bare measures a process that only fetches a topic.
func (b *commandsBench) bare(ctx context.Context) error {
	fetch := func(topic string) error {
		return b.measure(ctx, "bare consumer of "+topic, os.Args[0], "fetch", b.cluster.Addresses(), b.prefix+topic)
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
		if _, err := productkafka.ReadLog(ctx, log, 0, func(*productkafka.Record) error { return nil }, nil); err != nil {
			return err
		}
	}
	return nil
}
