// Command fill archives a simulated month and prints the time and memory that it took, for the figures in
// docs/reference/archive.md.
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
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

const (
	topic      = "delivery-summaries"
	partitions = 8
)

func run() error {
	to := flag.String("to", "bin/month", "folder of the archive")
	first := flag.String("first", "2026-11-01", "first day")
	days := flag.Int("days", 35, "days")
	perDay := flag.Int("per-day", 2000, "deliveries of an average day")
	copies := flag.Int("copies", 1, "how often each delivery is there, by other IDs: quicker than to simulate as many")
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
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(partitions, topic))
	if err != nil {
		return err
	}
	defer cluster.Close()
	address := strings.Join(cluster.ListenAddrs(), ",")
	n, size, err := produce(ctx, address, *copies, month.Options{First: begins, Days: *days, PerDay: *perDay, Seed: 1})
	if err != nil {
		return err
	}
	fmt.Printf("%d summaries, %.1f MB of JSON\n", n, float64(size)/1e6)

	log := filepath.Join(dir, "log")
	began := time.Now()
	archive, err := process.Start(log, nil, string(binary), "archive", "--kafka-brokers="+address, "--to="+*to)
	if err != nil {
		return err
	}
	var memory int64
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	for archive.Running() {
		select {
		case <-ticker.C:
			if usage, err := archive.Usage(); err == nil { // else it has just ended
				memory = usage.PeakRSS
			}
		case <-archive.Done():
		}
	}
	printed, err := os.ReadFile(log)
	if err != nil {
		return err
	}
	fmt.Printf("%s%.1f s, %.1f s of CPU time, %d MB of memory\n", printed, time.Since(began).Seconds(), archive.CPU().Seconds(), memory/1e6)
	if code := archive.ExitCode(); code != 0 {
		return fmt.Errorf("archive has ended with exit code %d", code)
	}
	return nil
}

// produce writes the summaries to the partitions where the service puts them.
func produce(ctx context.Context, address string, copies int, o month.Options) (n, size int, err error) {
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
