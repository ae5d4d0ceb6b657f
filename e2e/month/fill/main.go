// Command fill archives a simulated month, or reports on it, and prints the time and memory that it took, for the
// figures in BENCHMARKS.md.
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/month"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "fill:", err)
		os.Exit(1)
	}
}

const topic = "delivery-summaries"

func run() error {
	to := flag.String("to", "bin/month", "folder of the archive")
	first := flag.String("first", "2026-11-01", "first day")
	days := flag.Int("days", 35, "days")
	perDay := flag.Int("per-day", 2000, "deliveries of an average day")
	copies := flag.Int("copies", 1, "how often each delivery is there, by other IDs: quicker than to simulate as many")
	report := flag.Bool("report", false, "run report in place of archive")
	partitions := flag.Int("partitions", 8, "partitions of the topic")
	flag.Parse()
	begins, err := time.Parse(time.DateOnly, *first)
	if err != nil {
		return err
	}
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "deliverystat-month-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	binary, err := replica.Build(ctx, dir)
	if err != nil {
		return err
	}
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		return err
	}
	defer cluster.Close()
	address := strings.Join(cluster.ListenAddrs(), ",")
	if err := deploy(ctx, string(binary), address, dir, *partitions); err != nil {
		return err
	}
	n, size, err := produce(ctx, address, int32(*partitions), *copies, month.Options{First: begins, Days: *days, PerDay: *perDay, Seed: 1})
	if err != nil {
		return err
	}
	fmt.Printf("%d summaries, %.1f MB of JSON\n", n, float64(size)/1e6)

	command := []string{string(binary), "archive", "--to=" + *to}
	if *report {
		command = []string{string(binary), "report", "--since=" + *first, "--by=service"}
	}
	return measure(filepath.Join(dir, "log"), append(command, "--kafka-brokers="+address))
}

// deploy creates the topics, and runs a replica until the tables have the settings that report needs.
func deploy(ctx context.Context, binary, address, dir string, partitions int) error {
	brokers := "--kafka-brokers=" + address
	create := exec.CommandContext(ctx, binary, "topics", "create", brokers, "--replication-factor=1", fmt.Sprint("--partitions=", partitions))
	if out, err := create.CombinedOutput(); err != nil {
		return fmt.Errorf("creating the topics: %w: %s", err, out)
	}
	client, err := kafka.Connect(address)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.Configure(ctx, topic, map[string]string{"retention.ms": "-1"}); err != nil { // --first may be long ago
		return err
	}
	serve, err := process.Start(filepath.Join(dir, "serve.log"), nil, binary, "serve", brokers, "--allow-unsafe",
		"--state-dir="+filepath.Join(dir, "state"), "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0")
	if err != nil {
		return err
	}
	for exec.CommandContext(ctx, binary, "counts", brokers).Run() != nil {
		if !serve.Running() {
			return fmt.Errorf("serve has ended with exit code %d", serve.ExitCode())
		}
	}
	return serve.Stop(ctx)
}

// measure runs a command, and prints its output, its time and its memory.
func measure(log string, command []string) error {
	began := time.Now()
	p, err := process.Start(log, nil, command...)
	if err != nil {
		return err
	}
	var memory int64
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	for p.Running() {
		select {
		case <-ticker.C:
			if usage, err := p.Usage(); err == nil { // else it has just ended
				memory = usage.PeakRSS
			}
		case <-p.Done():
		}
	}
	printed, err := os.ReadFile(log)
	if err != nil {
		return err
	}
	fmt.Printf("%s%.1f s, %.1f s of CPU time, %d MB of memory\n", printed, time.Since(began).Seconds(), p.CPU().Seconds(), memory/1e6)
	if code := p.ExitCode(); code != 0 {
		return fmt.Errorf("%s has ended with exit code %d", command[1], code)
	}
	return nil
}

// produce writes the summaries to the partitions where the service puts them.
func produce(ctx context.Context, address string, partitions int32, copies int, o month.Options) (n, size int, err error) {
	client, err := kafka.Connect(address)
	if err != nil {
		return 0, 0, err
	}
	defer client.Close()
	var batch []kafka.Record
	send := func() error {
		_, err := client.Produce(ctx, batch...)
		batch = batch[:0]
		return err
	}
	for summary, err := range month.Summaries(o) {
		if err != nil {
			return n, size, err
		}
		id := []byte(summary.Key)
		for i := range copies {
			key, value := id, summary.Value
			if i > 0 {
				key = fmt.Appendf(nil, "%s-%d", id, i)
				value = bytes.Replace(value, id, key, 1)
			}
			batch = append(batch, kafka.Record{Topic: topic, Partition: kafka.JavaPartition(key, partitions), Timestamp: summary.Time, Key: key, Value: value})
			n, size = n+1, size+len(value)
		}
		if len(batch) >= 10_000 {
			if err := send(); err != nil {
				return n, size, err
			}
		}
	}
	return n, size, send()
}
