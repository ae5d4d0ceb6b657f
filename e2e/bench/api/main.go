// Command api measures how fast a replica responds while its processors work, on a real Kafka on this machine,
// and prints the results as tables.
//
// One replica of both roles counts a steady load. wrk (Debian: wrk) requests one path after another; then this
// process reads many streams at once. Broker, producer, service and clients share the machine.
//
//	go run ./e2e/bench/api
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

const partitions = 8

func main() {
	rate := flag.Int("rate", 1000, "events a second that the processors count meanwhile")
	seconds := flag.Int("seconds", 10, "how long each path is asked, and the streams are read")
	settle := flag.Duration("settle", 40*time.Second, "how long the load runs before: a new broker is busy compiling itself")
	streams := flag.Int("streams", 1000, "streams that are read at once; 0 for none")
	binary := flag.String("binary", "", "binary of deliverystat to measure, instead of a build with the release flags")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := measure(ctx, replica.Binary(*binary), *rate, *seconds, *streams, *settle); err != nil {
		fmt.Fprintln(os.Stderr, "api:", err)
		stop()
		os.Exit(1) //nolint:gocritic // stop was called
	}
}

func measure(ctx context.Context, binary replica.Binary, rate, seconds, streams int, settle time.Duration) error {
	dir, err := os.MkdirTemp("", "deliverystat-bench-api-")
	if err != nil {
		return fmt.Errorf("making a folder: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if binary == "" {
		if binary, err = replica.Build(ctx, dir, replica.Released...); err != nil {
			return err
		}
	}
	cluster, err := broker.Start(ctx, dir, 1)
	if err != nil {
		return err
	}
	defer func() { _ = cluster.Close() }()
	kafka := "--kafka-brokers=" + cluster.Addresses()
	result, err := binary.Run(ctx, nil, "topics", "create", kafka, "--allow-unsafe", "--replication-factor=1", "--partitions="+strconv.Itoa(partitions))
	if err != nil || result.ExitCode != 0 {
		return fmt.Errorf("creating topics: %w %s", err, result.Stderr)
	}
	r, err := replica.New(replica.Options{
		Binary: binary, Brokers: cluster.Addresses(), Name: "one", Dir: dir,
		Flags: []string{"--allow-unsafe", "--dimensions=region,service"},
	})
	if err != nil {
		return err
	}
	if err := r.Start(); err != nil {
		return err
	}
	defer func() { _ = r.Kill() }()
	load, err := process.Start(filepath.Join(dir, "load.log"), nil, string(binary), "simulate", kafka,
		"--rate="+strconv.Itoa(rate), "--events=2000000", "--deliveries=400000", "--duplicates=0.02", "--out-of-order=0.1")
	if err != nil {
		return err
	}
	defer func() { _ = load.Kill() }()
	for { // until the load is steady
		c, err := r.Counts(ctx, "")
		if err == nil && c.Live > int64(10*rate/6) {
			break
		}
		if err := pause(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
	if err := pause(ctx, settle); err != nil {
		return err
	}
	if err := measurePaths(ctx, r, seconds); err != nil {
		return err
	}
	if streams == 0 {
		return nil
	}
	return measureStreams(ctx, r, seconds, streams)
}

// measurePaths prints what wrk sees at each path.
func measurePaths(ctx context.Context, r *replica.Replica, seconds int) error {
	fmt.Println("| path | connections | requests/s | p50 | p99 | CPU time of the replica per request |\n|---|---|---|---|---|---|")
	figures := regexp.MustCompile(`(?s)Latency Distribution\s+50%\s+(\S+).*99%\s+(\S+).*Requests/sec:\s+(\S+)`)
	for _, request := range []struct {
		path        string
		connections int
	}{
		{"/v1/counts", 8},
		{"/v1/counts", 32},
		{"/v1/counts?by=region", 32},
		{"/v1/counts/CREATED", 32},
		{"/v1/deliveries/D-1", 32},
		{"/v1/deliveries?region=seoul&older_than=10s&limit=50", 32},
		{"/v1/deliveries?region=seoul&older_than=10s&limit=50", 1},
	} {
		before, err := r.Process().Usage()
		if err != nil {
			return err
		}
		out, err := exec.CommandContext(ctx, "wrk", "-t1", "-c"+strconv.Itoa(request.connections), "-d"+strconv.Itoa(seconds)+"s", "--latency", "http://"+r.HTTP+request.path).CombinedOutput()
		if err != nil {
			return fmt.Errorf("running wrk: %w\n%s", err, out)
		}
		after, err := r.Process().Usage()
		if err != nil {
			return err
		}
		found := figures.FindStringSubmatch(string(out))
		if found == nil {
			return fmt.Errorf("reading the output of wrk: %s", out)
		}
		rate, err := strconv.ParseFloat(found[3], 64)
		if err != nil {
			return fmt.Errorf("reading the output of wrk: %w", err)
		}
		each := time.Duration(float64(after.CPU-before.CPU) / (rate * float64(seconds)))
		fmt.Printf("| `%s` | %d | %.0f | %s | %s | %s |\n", request.path, request.connections, rate, found[1], found[2], each.Round(time.Microsecond))
	}
	return nil
}

// measureStreams reads n streams at once, and prints what they got and cost.
func measureStreams(ctx context.Context, r *replica.Replica, seconds, n int) error {
	before, err := r.Process().Usage()
	if err != nil {
		return err
	}
	var events, ended atomic.Int64
	var clients sync.WaitGroup
	ctx, stop := context.WithCancel(ctx)
	defer func() { stop(); clients.Wait() }()
	for range n {
		connection, err := (&net.Dialer{}).DialContext(ctx, "tcp", r.HTTP)
		if err != nil {
			return fmt.Errorf("opening a stream: %w", err)
		}
		context.AfterFunc(ctx, func() { _ = connection.Close() })
		clients.Go(func() {
			_, _ = fmt.Fprintf(connection, "GET /v1/counts/stream HTTP/1.1\r\nHost: %s\r\n\r\n", r.HTTP)
			lines := bufio.NewScanner(connection)
			for lines.Scan() {
				if strings.HasPrefix(lines.Text(), "event: counts") {
					events.Add(1)
				}
			}
			if !errors.Is(lines.Err(), net.ErrClosed) {
				ended.Add(1)
			}
		})
	}
	if err := pause(ctx, 2*time.Second); err != nil { // all have had their first event
		return err
	}
	from, err := r.Process().Usage()
	if err != nil {
		return err
	}
	had, began := events.Load(), time.Now()
	if err := pause(ctx, time.Duration(seconds)*time.Second); err != nil {
		return err
	}
	took := time.Since(began).Seconds()
	to, err := r.Process().Usage()
	if err != nil {
		return err
	}
	fmt.Printf("\n%d streams: %.0f events/s in all, %.2f each; %d ended before their time; the replica used %.2f cores; its peak of memory went from %d to %d MiB\n",
		n, float64(events.Load()-had)/took, float64(events.Load()-had)/took/float64(n), ended.Load(), (to.CPU-from.CPU).Seconds()/took, before.PeakRSS>>20, to.PeakRSS>>20)
	return nil
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
