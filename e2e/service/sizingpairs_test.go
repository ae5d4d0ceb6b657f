//go:build e2e

package service_test

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/peers"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

var memoryBeside = flag.String("memory-beside", "", "the binary that make bench-memory compares this revision with")

// scannedSamples times the live parcels of the sample are a backlog of about 440,000 scans.
const scannedSamples = 110

// These benchmarks are tests because they need the harness. They assert the counts, and only report the figures.
func benchmarkOfMemory(t *testing.T) {
	t.Helper()
	if *memoryBeside == "" {
		t.Skip("make bench-memory runs this benchmark")
	}
	harness.AllowLongWaits(t) // the input is large
}

func TestTheMemoryOfLiveParcels(t *testing.T) {
	benchmarkOfMemory(t)
	for name, factor := range map[string]int{"a million": 250, "a tenth": 25} {
		t.Run(name, func(t *testing.T) { measureParcels(t, factor) })
	}
}

// measureParcels runs each binary with the GOMEMLIMIT of its own chart. Each backlog makes the rows a little longer, so
// the order of the binaries is symmetric.
func measureParcels(t *testing.T, factor int) {
	t.Helper()
	harness.AllowLongWaits(t)
	defaults, sample := renderPod(t), parcelSample()
	sample.install(harness.NewDeployment(t))
	first := newPod(sample.d, defaults, "--stuck-after=72h")
	first.start()
	first.awaitLive(sample.live())
	first.stopAndWipe()
	sample.multiplyRows(factor)
	live := factor * sample.live()

	earlier := replica.Binary(*memoryBeside)
	for _, binary := range []replica.Binary{earlier, harness.Binary, harness.Binary, earlier} {
		values := defaults
		if binary == earlier {
			values.heapLimit = "1843MiB"
		}
		sample.d.Binary = binary
		p := newPod(sample.d, values, "--stuck-after=72h")
		p.start()
		p.awaitLive(live)
		p.await("/v1/deliveries?attention=true") // its index is complete
		before, err := p.Process().Usage()
		require.NoError(t, err)
		for scanned := 0; scanned < scannedSamples; scanned += factor {
			sample.scanAgain(0, min(factor, scannedSamples-scanned)*sample.deliveries())
		}
		p.awaitLive(live)
		after, err := p.Process().Usage()
		require.NoError(t, err)
		awaitRest(t, p.Process())
		rss, err := p.Process().RSS()
		require.NoError(t, err)
		heap, err := p.LiveHeap(t.Context())
		require.NoError(t, err)
		t.Logf("%s, %d live parcels: the backlog took %.1f s of CPU time, with a peak RSS of %d MiB; at rest RSS %d MiB, live heap %.0f MiB",
			filepath.Base(string(binary)), live, (after.CPU - before.CPU).Seconds(), after.PeakRSS>>20, rss>>20, heap/(1<<20))
		p.stopAndWipe()
	}
}

// awaitRest waits until a process has used under a tenth of a core for five seconds. Compactions outlast a backlog.
func awaitRest(t *testing.T, p *process.Process) {
	t.Helper()
	const interval = 5 * time.Second
	var before time.Duration
	wait := harness.Wait{Interval: interval}
	wait.Until(t, "the process is at rest", func() (string, bool) {
		usage, err := p.Usage()
		require.NoError(t, err)
		used := usage.CPU - before
		before = usage.CPU
		return used.String(), used < interval/10
	})
}

// The peer has no profile, so it reads native events. It stores only the time and the status of each parcel.
func TestTheMemoryOfLiveParcelsInKafkaStreams(t *testing.T) {
	benchmarkOfMemory(t)
	const live, scans = 1_000_000, 440_000
	d := harness.Install(t)
	scan := func(n int, status string) {
		var events []kafka.Record
		for i := range n {
			id := []byte(trafficID(i))
			value := fmt.Appendf(nil, `{"status":%q,"occurred_at":%q}`, status, time.Now().UTC().Format(time.RFC3339Nano))
			events = append(events, kafka.Record{Topic: d.Events(), Partition: kafka.JavaPartition(id, harness.Partitions), Key: id, Value: value})
			if len(events) == trafficBatch {
				d.Produce(events...)
				events = nil
			}
		}
	}
	scan(live, "PICKED_UP")
	scan(scans, "DELIVERING")

	streams, counts := startKafkaStreams(d)
	harness.Eventually(t, "Kafka Streams has counted the backlog", func() (string, bool) {
		require.True(t, streams.Running())
		pickedUp, _ := counts.Get("PICKED_UP") // an error leaves the count empty
		delivering, _ := counts.Get("DELIVERING")
		got := fmt.Sprintf("%s %s", pickedUp, delivering)
		return got, got == fmt.Sprint(live-scans, scans)
	})

	awaitRest(t, streams)
	usage, err := streams.Usage()
	require.NoError(t, err)
	rss, err := streams.RSS()
	require.NoError(t, err)
	t.Logf("Kafka Streams, %d live parcels: a peak RSS of %d MiB; at rest RSS %d MiB, live heap %d MiB",
		live, usage.PeakRSS>>20, rss>>20, liveJavaHeap(t, streams)>>20)
}

func startKafkaStreams(d *harness.Deployment) (*process.Process, *kafka.Table) {
	t := d.T
	cache, err := broker.CacheDir()
	require.NoError(t, err)
	peer, err := peers.KafkaStreams(t.Context(), cache)
	require.NoError(t, err)
	job := peers.Job{Brokers: d.Cluster.Addresses(), Events: d.Events(), Name: d.Topic("streams"), Dir: t.TempDir()}
	for _, topic := range peer.Topics(job) {
		topic.Partitions = harness.Partitions
		require.NoError(t, d.Client.CreateTopics(t.Context(), topic))
	}
	counts, err := d.Client.Follow(job.Counts())
	require.NoError(t, err)
	t.Cleanup(counts.Close)
	streams, err := process.Start(filepath.Join(t.TempDir(), "log"), nil, peer.Command(job)...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, streams.Kill()) })
	return streams, counts
}

// liveJavaHeap returns the bytes of the reachable objects, which the JDK sums up after a full collection.
func liveJavaHeap(t *testing.T, jvm *process.Process) int64 {
	t.Helper()
	histogram, err := exec.CommandContext(t.Context(), "jcmd", strconv.Itoa(jvm.PID()), "GC.class_histogram").Output()
	require.NoError(t, err)
	total := regexp.MustCompile(`(?m)^Total +\d+ +(\d+)`).FindSubmatch(histogram)
	require.NotNil(t, total)
	bytes, err := strconv.ParseInt(string(total[1]), 10, 64)
	require.NoError(t, err)
	return bytes
}
