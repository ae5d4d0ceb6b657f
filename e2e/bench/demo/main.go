// Command demo measures demo --topic beside demo --events on the same records of a parcel carrier. The two alternate,
// so that their ratio does not depend on the machine. Only the run on the file is given a profile.
//
//	go run ./e2e/bench/demo [-records N] [-rounds N]
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
	"deliverystat/processors/processorstest/companytest"
)

const (
	topic      = "scans"
	partitions = 8
)

func main() {
	records := flag.Int("records", 500_000, "records in the topic and in the file")
	rounds := flag.Int("rounds", 5, "alternating runs of each command")
	flag.Parse()
	if err := run(*records, *rounds); err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
}

// bench has the same records in a topic and in a file.
type bench struct {
	binary       replica.Binary
	brokers, dir string
	live         int // deliveries, after all records
}

func run(records, rounds int) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	dir, err := os.MkdirTemp("", "deliverystat-bench-demo-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	binary, err := replica.UnderTest(ctx, dir)
	if err != nil {
		return err
	}
	cluster, err := broker.Start(ctx, dir, 1)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	b := &bench{binary: binary, brokers: cluster.Addresses(), dir: dir}
	if err := b.fill(ctx, records); err != nil {
		return err
	}
	fmt.Println("| --events, s | peak RSS, MB | --topic, s | peak RSS, MB | time ÷ --events |\n|---|---|---|---|---|")
	for range rounds {
		onFile, err := b.measure(ctx, fmt.Sprint(records, " events read"),
			"--events="+b.path("events.jsonl"), "--profile="+b.path("profile.yaml"))
		if err != nil {
			return err
		}
		onTopic, err := b.measure(ctx, fmt.Sprintf("after %d records: %d live", records, b.live),
			"--kafka-brokers="+b.brokers, "--topic="+topic)
		if err != nil {
			return err
		}
		fmt.Printf("| %.1f | %d | %.1f | %d | %.2f |\n",
			onFile.seconds, onFile.megabytes, onTopic.seconds, onTopic.megabytes, onTopic.seconds/onFile.seconds)
	}
	return nil
}

func (b *bench) path(name string) string { return filepath.Join(b.dir, name) }

// fill writes the topic, the file and its profile.
func (b *bench) fill(ctx context.Context, n int) error {
	// Six days have at least four working days, and a parcel has about six records.
	world := companytest.Parcels().Simulate(companytest.Options{
		End: time.Now(), Days: 6, Older: 5, PerDay: n / 20, Seed: 1, Late: 0.02, Repeated: 0.02,
	})
	history := world.History()
	history = history[len(history)-n:]
	b.live = len(world.Published(history).Live())
	var lines []byte
	var records []kafka.Record
	for _, r := range history {
		lines = append(append(lines, r.Value...), '\n')
		key := []byte(r.Key)
		records = append(records, kafka.Record{
			Topic: topic, Partition: kafka.JavaPartition(key, partitions), Key: key, Value: r.Value, Timestamp: r.Timestamp,
		})
	}
	client, err := kafka.Connect(b.brokers)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.CreateTopics(ctx, kafka.Topic{Name: topic, Partitions: partitions}); err != nil {
		return err
	}
	_, err = client.Produce(ctx, records...)
	return errors.Join(err,
		os.WriteFile(b.path("events.jsonl"), lines, 0o600), os.WriteFile(b.path("profile.yaml"), []byte(world.Profile()), 0o600))
}

type usage struct {
	seconds   float64
	megabytes int64
}

// measure runs the demo until it prints want.
func (b *bench) measure(ctx context.Context, want string, flags ...string) (_ usage, err error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	log := b.path("demo.log")
	argv := append([]string{string(b.binary), "demo", "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0"}, flags...)
	began := time.Now()
	p, err := process.Start(log, []string{"TMPDIR=" + b.dir}, argv...)
	if err != nil {
		return usage{}, err
	}
	defer func() { err = errors.Join(err, p.Kill(), os.Remove(log)) }()
	for tick := time.Tick(20 * time.Millisecond); ; <-tick {
		output, err := os.ReadFile(log)
		if err != nil {
			return usage{}, err
		}
		if bytes.Contains(output, []byte(want)) {
			used, err := p.Usage()
			return usage{seconds: time.Since(began).Seconds(), megabytes: used.PeakRSS / 1e6}, err
		}
		if !p.Running() || ctx.Err() != nil {
			return usage{}, fmt.Errorf("the demo has not printed %q:\n%s", want, output)
		}
	}
}
