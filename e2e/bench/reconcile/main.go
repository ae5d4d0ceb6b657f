// Command reconcile measures import, verify and reconcile on tables of the given numbers of rows.
// verify and reconcile alternate on the same table, so that their ratio does not depend on the machine.
//
//	go run ./e2e/bench/reconcile [-rounds N] 1000000 10000000
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

func main() {
	rounds := flag.Int("rounds", 3, "alternating runs of each command")
	flag.Parse()
	if err := run(flag.Args(), *rounds); err != nil {
		fmt.Fprintln(os.Stderr, "reconcile:", err)
		os.Exit(1)
	}
}

func run(sizes []string, rounds int) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	dir, err := os.MkdirTemp("", "deliverystat-reconcile-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	binary, err := replica.Build(ctx, dir)
	if err != nil {
		return err
	}
	cluster, err := broker.Start(ctx, dir, 1)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	fmt.Println("| rows | command | seconds | CPU seconds | peak RSS, MB | time ÷ verify |\n|---|---|---|---|---|---|")
	for _, size := range sizes {
		b := &bench{binary: binary, brokers: cluster.Addresses(), dir: dir, prefix: size + "-"}
		if b.rows, err = strconv.Atoi(size); err != nil {
			return fmt.Errorf("reading the number of rows: %w", err)
		}
		if err := b.measure(ctx, rounds); err != nil {
			return err
		}
	}
	return nil
}

// bench is one table.
type bench struct {
	binary               replica.Binary
	brokers, dir, prefix string
	rows                 int
}

type usage struct {
	wall, cpu time.Duration
	rss       int64
}

func (b *bench) measure(ctx context.Context, rounds int) (err error) {
	equal, different := filepath.Join(b.dir, "equal.csv"), filepath.Join(b.dir, "different.csv")
	start := time.Now().Add(-time.Hour)
	if err := errors.Join(b.write(equal, start, false), b.write(different, start, true)); err != nil {
		return err
	}
	if _, err := b.command(ctx, 0, "topics", "create", "--partitions=8", "--replication-factor=1", "--allow-unsafe"); err != nil {
		return err
	}
	imported, err := b.command(ctx, 0, "import", equal)
	if err != nil {
		return err
	}
	service, err := b.serve()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, service.Kill()) }()
	for _, wait := range [][]string{{"verify"}, {"reconcile", equal}} { // for the first checkpoints, then for the backlog
		if _, err := b.command(ctx, 0, wait...); err != nil {
			return err
		}
	}
	verify, err := b.alternate(ctx, []measured{
		{name: "verify", args: []string{"verify"}},
		{name: "reconcile, all equal", args: []string{"reconcile", equal}},
		{name: "reconcile, 1 % different", exit: 1, args: []string{"reconcile", different, "--in-flight=0s"}},
	}, rounds)
	if err == nil {
		b.print("import", imported, verify)
	}
	return err
}

func (b *bench) serve() (*replica.Replica, error) {
	service, err := replica.New(replica.Options{
		Binary: b.binary, Brokers: b.brokers, Prefix: b.prefix, Name: b.prefix + "one", Dir: b.dir, Flags: []string{"--allow-unsafe", "--roles=processors"},
	})
	if err != nil {
		return nil, err
	}
	return service, service.Start()
}

// measured is a command and the usage of its runs.
type measured struct {
	name string
	exit int
	args []string
	runs []usage
}

// alternate runs commands in turn, and prints their usage beside that of the first, which it returns.
func (b *bench) alternate(ctx context.Context, commands []measured, rounds int) (usage, error) {
	for range rounds {
		for i, c := range commands {
			u, err := b.command(ctx, c.exit, c.args...)
			if err != nil {
				return usage{}, err
			}
			commands[i].runs = append(c.runs, u)
		}
	}
	first := median(commands[0].runs)
	for _, c := range commands {
		b.print(c.name, median(c.runs), first)
	}
	return first, nil
}

// median returns the run of median duration, with the greatest memory use of all.
func median(runs []usage) usage {
	slices.SortFunc(runs, func(a, b usage) int { return int(a.wall - b.wall) })
	middle := runs[len(runs)/2]
	for _, u := range runs {
		middle.rss = max(middle.rss, u.rss)
	}
	return middle
}

func (b *bench) print(name string, u, verify usage) {
	fmt.Printf("| %d | %s | %.1f | %.1f | %d | %.2f |\n", b.rows, name, u.wall.Seconds(), u.cpu.Seconds(), u.rss/1e6, u.wall.Seconds()/verify.wall.Seconds())
}

// write saves an export as psql --csv would. With changes, every hundredth delivery has moved on.
func (b *bench) write(path string, start time.Time, changes bool) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(file) // keeps the first error
	_, _ = fmt.Fprintln(w, "delivery_id,status,updated_at,order_id,region,service,store_id")
	for i := range b.rows {
		status, at := []string{"CREATED", "ASSIGNED", "PICKED_UP"}[i%3], start.Add(time.Duration(i)*time.Microsecond)
		if changes && i%100 == 0 {
			status, at = "DELIVERED", at.Add(time.Minute)
		}
		_, _ = fmt.Fprintf(w, "D-20261225-%08d,%s,%s,O-%09d,region-%d,courier-%d,S-%d\n", i, status, at.UTC().Format("2006-01-02 15:04:05.000000-07"), i, i%17, i%3, i%5000)
	}
	return errors.Join(w.Flush(), file.Close())
}

// command runs deliverystat, and fails unless it exits with the given code.
func (b *bench) command(ctx context.Context, exit int, args ...string) (usage, error) {
	log, began := filepath.Join(b.dir, "command.log"), time.Now()
	_ = os.Remove(log) // there may be none yet
	p, err := process.Start(log, nil, slices.Concat([]string{string(b.binary)}, args, []string{"--kafka-brokers=" + b.brokers, "--topic-prefix=" + b.prefix})...)
	if err != nil {
		return usage{}, err
	}
	peak, err := p.AwaitPeakRSS(ctx)
	if err != nil {
		return usage{}, errors.Join(err, p.Kill())
	}
	if p.ExitCode() != exit {
		output, _ := os.ReadFile(log) // the exit code is reported anyway
		return usage{}, fmt.Errorf("%v exited with %d: %.2000s", args, p.ExitCode(), output)
	}
	return usage{time.Since(began), p.CPU(), peak}, nil
}
