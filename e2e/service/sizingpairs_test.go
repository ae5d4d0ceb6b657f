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

// timeToReturnMemory is how long after its work a replica is measured at rest.
const timeToReturnMemory = 45 * time.Second

// These benchmarks are tests because they need the harness. They assert the counts, and only report the figures.
func benchmarkOfMemory(t *testing.T) {
	t.Helper()
	if *memoryBeside == "" {
		t.Skip("make bench-memory runs this benchmark")
	}
	harness.AllowLongWaits(t) // the input is large
}

const (
	millionParcels = 250 // times the live parcels of the sample
	smallerPod     = "--values=examples/million-parcels.yaml"
)

// The earlier binary always has the chart's defaults, because it does not fit the smaller pod of the manual.
func TestTheMemoryOfLiveParcels(t *testing.T) {
	benchmarkOfMemory(t)
	earlier, defaults := replica.Binary(*memoryBeside), renderPod(t)
	for _, c := range []struct {
		name   string
		factor int
		pod    podValues
	}{
		{"a million", millionParcels, defaults},
		{"the smaller pod", millionParcels, renderPod(t, smallerPod)},
		{"a tenth", millionParcels / 10, defaults},
	} {
		t.Run(c.name, func(t *testing.T) {
			values := map[replica.Binary]podValues{earlier: defaults, harness.Binary: c.pod}
			runInTurns(t, earlier, func(t *testing.T, binary replica.Binary) { measureParcels(t, binary, values[binary], c.factor) })
		})
	}
}

// runInTurns runs a benchmark twice with each binary, in a symmetric order. Each run needs its own deployment, because a
// release refuses a table that has newer settings.
func runInTurns(t *testing.T, earlier replica.Binary, run func(*testing.T, replica.Binary)) {
	t.Helper()
	for _, binary := range []replica.Binary{earlier, harness.Binary, harness.Binary, earlier} {
		t.Run(filepath.Base(string(binary)), func(t *testing.T) { run(t, binary) })
	}
}

// installParcels returns a deployment whose table has factor times the parcels of the sample. Its last events have this age.
func installParcels(t *testing.T, binary replica.Binary, factor int, age time.Duration) *traffic {
	t.Helper()
	harness.AllowLongWaits(t)
	d, sample := harness.NewDeployment(t), parcelSample()
	d.Binary, d.Created = binary, d.Created.Add(-age)
	sample.install(d)
	first := newPod(sample, renderPod(t), "--stuck-after=72h")
	first.start()
	first.awaitLive(sample.live())
	first.stopAndWipe()
	sample.multiplyRows(factor)
	return sample
}

// startIndexed starts a replica with an empty disk, and waits until its index is complete.
func startIndexed(sample *traffic, values podValues, live int) *pod {
	p := newPod(sample, values, "--stuck-after=72h")
	p.start()
	p.awaitLive(live)
	p.await("/v1/deliveries?attention=true")
	return p
}

// measureParcels reports the cost of a backlog of scans.
func measureParcels(t *testing.T, binary replica.Binary, values podValues, factor int) {
	t.Helper()
	sample := installParcels(t, binary, factor, 0)
	live := factor * sample.live()
	p := startIndexed(sample, values, live)
	before, err := p.Process().Usage()
	require.NoError(t, err)
	for scanned := 0; scanned < scannedSamples; scanned += factor {
		sample.scanAgain(0, min(factor, scannedSamples-scanned)*sample.deliveries())
	}
	p.awaitLive(live)
	after, err := p.Process().Usage()
	require.NoError(t, err)
	awaitRest(t, p.Process())
	harness.Pause(t.Context(), timeToReturnMemory)
	rss, err := p.Process().RSS()
	require.NoError(t, err)
	heap, err := p.LiveHeap(t.Context())
	require.NoError(t, err)
	t.Logf("GOMEMLIMIT=%s, %d live parcels: the backlog took %.1f s of CPU time, with a peak RSS of %d MiB; at rest RSS %d MiB, live heap %.0f MiB",
		p.heapLimit, live, (after.CPU - before.CPU).Seconds(), after.PeakRSS>>20, rss>>20, heap/(1<<20))
	p.requireRoomFor(after.PeakRSS, []string{"verify"})
}

// Go returns memory to the system slowly, so this benchmark reads it at a fixed time after the backlog.
func TestTheMemoryOfAQuietShop(t *testing.T) {
	benchmarkOfMemory(t)
	for _, binary := range []replica.Binary{replica.Binary(*memoryBeside), harness.Binary} {
		t.Run(filepath.Base(string(binary)), func(t *testing.T) {
			t.Parallel()
			shop, p := installSmallShop(t, binary)
			p.start()
			p.awaitLive(shop.live())

			harness.Pause(t.Context(), 2*time.Minute)

			usage, err := p.Process().Usage()
			require.NoError(t, err)
			rss, err := p.Process().RSS()
			require.NoError(t, err)
			heap, err := p.LiveHeap(t.Context())
			require.NoError(t, err)
			t.Logf("a peak RSS of %d MiB; two minutes later RSS %d MiB, live heap %.0f MiB", usage.PeakRSS>>20, rss>>20, heap/(1<<20))
		})
	}
}

// After six days without events, all parcels are due soon, so the processors scan their tables. After eight, all are abandoned.
func TestTheMemoryOfLiveParcelsAfterAJumpInTime(t *testing.T) {
	benchmarkOfMemory(t)
	const newDeliveries = 64 // some for each partition
	for days, survivors := range map[int]int{6: millionParcels, 8: 0} {
		t.Run(fmt.Sprint(days, " days"), func(t *testing.T) {
			sample := installParcels(t, harness.Binary, millionParcels, time.Duration(days)*24*time.Hour)
			p := startIndexed(sample, renderPod(t, smallerPod), millionParcels*sample.live())
			awaitRest(t, p.Process())

			var waits []time.Duration
			for round := range 20 {
				var events []kafka.Record
				for n := range newDeliveries {
					events = append(events, sample.event(millionParcels*sample.deliveries()+round*newDeliveries+n, 0, time.Now()))
				}
				began := time.Now()
				sample.produce(events)
				p.pollLive(survivors*sample.live() + (round+1)*newDeliveries)
				waits = append(waits, time.Since(began).Round(10*time.Millisecond))
			}

			awaitRest(t, p.Process())
			usage, err := p.Process().Usage()
			require.NoError(t, err)
			t.Logf("a jump of %d days: a peak RSS of %d MiB; new events were counted after %v", days, usage.PeakRSS>>20, waits)
			require.Less(t, usage.PeakRSS, p.memory)
		})
	}
}

// pollLive returns as soon as the replica serves that many live deliveries.
func (p *pod) pollLive(want int) {
	wait := harness.Wait{Interval: 10 * time.Millisecond}
	wait.Until(p.d.T, fmt.Sprint(want, " deliveries are live"), func() (string, bool) {
		counts, err := p.Counts(p.d.T.Context(), "")
		return fmt.Sprint(counts.Live, err), err == nil && counts.Live == int64(want)
	})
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
