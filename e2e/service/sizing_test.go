//go:build e2e

package service_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// One replica has all partitions and writes the notifications, as it does while the others are down.
func TestASmallShopFitsItsChartValues(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the input is large
	shop, p := installSmallShop(t, harness.Binary)

	p.start()
	peak := p.requireFits("a backlog of five weeks", shop.live())
	p.requireRoomFor(peak, []string{"status"}, []string{"verify"}, []string{"verify", "--from=events"}, []string{"reread"})

	p.stopAndWipe()
	p.start()
	p.requireFits("a start with an empty disk", shop.live())
}

// installSmallShop returns five weeks of a shop's traffic, and its pod, which has not started.
func installSmallShop(t *testing.T, binary replica.Binary) (*traffic, *pod) {
	t.Helper()
	shop := &traffic{
		perDay: 1000, days: 35, gap: 8 * time.Minute,
		statuses: []string{"CREATED", "ASSIGNED", "PICKUP_REQUESTED", "PICKED_UP", "DELIVERING", "DELIVERED"},
	}
	d := harness.NewDeployment(t)
	d.Binary = binary
	shop.install(d)
	return shop, newPod(shop, renderPod(t, "--values=examples/small-shop.yaml"), "--stuck-after=5m")
}

// A quarter of the carrier's parcels must fit a quarter of its limits. Those parcels are also the million live
// deliveries that the manual promises for the chart's defaults.
func TestACarrierFitsItsChartValues(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the input is large
	const share, parcelsPerDay = 4, 1_000_000
	carrier, defaults := renderPod(t, "--values=examples/carrier.yaml"), renderPod(t)
	values := renderPod(t,
		fmt.Sprintf("--set=resources.limits.memory=%dMi", min(carrier.memory/share, defaults.memory)>>20),
		fmt.Sprintf("--set=persistence.size=%dMi", min(carrier.disk/share, defaults.disk)>>20))
	sample := parcelSample()
	sample.install(harness.NewDeployment(t))
	p := newPod(sample, values, "--stuck-after=72h") // 4% of the live parcels are stuck
	p.start()
	p.awaitLive(sample.live())
	p.stopAndWipe()

	factor := parcelsPerDay / share / sample.perDay
	sample.multiplyRows(factor)
	p.start()
	p.requireFits("a start with an empty disk", factor*sample.live())

	sample.scanAgain(0, scannedSamples*sample.deliveries()) // more parcels than the processors' cache holds
	peak := p.requireFits("a backlog of scans", factor*sample.live())
	require.Less(t, peak, values.memory-600<<20, "the room for commands")
	p.requireRoomFor(peak, []string{"verify"}, []string{"explain", trafficID(sample.deliveries() - 1)})
}

// podValues are what the chart sets for the size of a replica's pod.
type podValues struct {
	memory, disk int64  // the limits, in bytes
	heapLimit    string // GOMEMLIMIT
}

// renderPod runs Helm with further arguments, whose paths are relative to deploy/helm.
func renderPod(t *testing.T, args ...string) (values podValues) {
	t.Helper()
	args = append([]string{"deliverystat", "--set=config.kafka-brokers=unused:9092,api.tokenSecret=unused"}, args...)
	manifests := scenario.RenderChart(t, "../../deploy/helm", args...)
	replicas := slices.IndexFunc(manifests, func(m scenario.Manifest) bool { return m.Kind == "StatefulSet" })
	require.NotEqual(t, -1, replicas)
	spec := manifests[replicas].Spec
	container := spec.Template.Spec.Containers[0]
	for _, variable := range container.Env {
		if variable.Name == "GOMEMLIMIT" {
			values.heapLimit = variable.Value
		}
	}
	require.NotEmpty(t, values.heapLimit)
	values.memory = bytesOf(t, container.Resources.Limits["memory"])
	values.disk = bytesOf(t, spec.Volumes[0].Spec.Resources.Requests["storage"])
	return values
}

func bytesOf(t *testing.T, quantity string) int64 {
	t.Helper()
	digits := strings.TrimRight(quantity, "MGi")
	n, err := strconv.ParseInt(digits, 10, 64)
	require.NoError(t, err)
	return n * map[string]int64{"Mi": 1 << 20, "Gi": 1 << 30}[quantity[len(digits):]]
}

// pod is a replica with the GOMEMLIMIT that the chart sets for some values. The commands of its deployment get the
// same variables. Nothing enforces the limits of the pod.
type pod struct {
	*replica.Replica
	podValues
	d      *harness.Deployment
	source string
}

func newPod(input *traffic, values podValues, flags ...string) *pod {
	d := input.d
	d.Env = []string{
		"DELIVERYSTAT_NOTIFY=true", "DELIVERYSTAT_DIMENSIONS=region", "DELIVERYSTAT_ALLOW_UNSAFE=true",
		"GOMEMLIMIT=" + values.heapLimit,
	}
	return &pod{d.NewReplicaWith(replica.Options{Name: "one", Flags: slices.Concat(d.Flags, flags)}), values, d, input.topic}
}

func (p *pod) start() {
	require.NoError(p.d.T, p.Start())
	harness.AwaitReady(p.d.T, p.Replica)
}

func (p *pod) stopAndWipe() {
	_, err := p.Stop()
	require.NoError(p.d.T, err)
	require.NoError(p.d.T, p.WipeDisk())
}

// awaitLive waits until the replica has counted all events, and serves that many live deliveries. It waits for the
// position of the last event, because a scan changes no count, and the lag stays 0 until the next probe. It also waits
// for the count, because multiplied rows change no position.
func (p *pod) awaitLive(want int) {
	p.d.AwaitSources(map[string]int32{p.source: harness.Partitions})
	harness.Eventually(p.d.T, fmt.Sprint(want, " deliveries are live"), func() (string, bool) {
		live := p.d.CountsAtEnd(p.Replica).Live
		return fmt.Sprint(live), live == int64(want)
	})
}

// requireFits waits until all parts of the replica are in use, and returns the peak RSS of the replica.
func (p *pod) requireFits(after string, live int) int64 {
	t := p.d.T
	p.awaitLive(live)
	harness.Eventually(t, "notifications are written", func() (string, bool) {
		metrics, err := p.Metrics(t.Context())
		require.NoError(t, err)
		_, completedARound := metrics.NotificationLag("")
		written, err := p.d.Client.Ends(t.Context(), p.d.Topic("delivery-notifications"), kafka.Committed)
		require.NoError(t, err)
		return fmt.Sprint(completedARound, written), completedARound && slices.Max(written) > 0
	})
	harness.Eventually(t, "the history has five weeks", func() (string, bool) {
		var past struct{ Points []struct{} }
		from := p.d.Created.Add(-historyKept + 12*time.Hour).Format(time.RFC3339)
		require.NoError(t, json.Unmarshal(p.await("/v1/counts/history?step=1h&from="+url.QueryEscape(from)), &past))
		return fmt.Sprint(len(past.Points), " hours"), len(past.Points) >= 34*24
	})
	p.await("/v1/deliveries?attention=true&order=priority")
	p.await("/v1/counts?by=region&stuck=true&durations=true&promises=true")
	p.await("/v1/counts?by=attr.tracking_number&order=stuck&limit=10")

	usage, err := p.Process().Usage()
	require.NoError(t, err)
	disk, err := p.DiskBytes()
	require.NoError(t, err)
	t.Logf("%s, %d live deliveries: peak RSS %d MiB, disk %d MiB, CPU time %.0f s", after, live, usage.PeakRSS>>20, disk>>20, usage.CPU.Seconds())
	require.Less(t, usage.PeakRSS, p.memory, "memory after %s", after)
	require.Less(t, disk, p.disk, "disk after %s", after)
	return usage.PeakRSS
}

// requireRoomFor runs commands beside the replica, whose peak RSS shares the memory limit with each command.
func (p *pod) requireRoomFor(peak int64, commands ...[]string) {
	t := p.d.T
	for _, command := range commands {
		run := p.d.Launch(command)
		own, err := run.AwaitPeakRSS(t.Context())
		require.NoError(t, err)
		t.Logf("%s: peak RSS %d MiB, and %d MiB with the replica", strings.Join(command, " "), own>>20, (peak+own)>>20)
		require.Zero(t, run.ExitCode(), run.Output())
		require.Less(t, peak+own, p.memory, "%v", command)
	}
}

// await returns the first successful response to a request.
func (p *pod) await(path string) (body []byte) {
	harness.Eventually(p.d.T, path+" is served", func() (string, bool) {
		response, err := p.Get(p.d.T.Context(), path)
		body = response.Body
		return fmt.Sprint(err, string(body)), err == nil && response.Status == http.StatusOK
	})
	return body
}
