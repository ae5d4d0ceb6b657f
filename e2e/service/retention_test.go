//go:build e2e

package service_test

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// Retention deletes records before they are read. The loss is measured and reported, and the remaining records
// are counted as usual.
func TestInputDeletedBeforeItWasReadIsReported(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	one := d.Serve("one")
	harness.AwaitReady(t, one)
	d.Produce(d.Record(idIn(0, 0), "CREATED", 0))
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, one)
	code, err := one.Stop()
	require.NoError(t, err)
	require.Zero(t, code)
	for n := range 10 {
		d.Produce(d.Record(idIn(0, 1+n), "ASSIGNED", n))
	}
	require.NoError(t, d.Client.DeleteRecords(t.Context(), d.Events(), 0, 8)) // 1 was read

	require.NoError(t, one.Start())
	harness.AwaitReady(t, one)

	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 1, "ASSIGNED": 3}, Live: 4}, one)
	m, err := one.Metrics(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 7, m["deliverystat_input_lost_total"])
	log, err := os.ReadFile(one.LogFile())
	require.NoError(t, err)
	require.Contains(t, string(log), `"level":"ERROR"`)
}

// The last offset of a partition is a transaction marker, in a source as in the input. Retention removes it while no replica runs.
func TestADeletedTransactionMarkerIsNoLostEvent(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // a recount or a checkpoint can take a minute
	a := scenario.NewBackdated(t)
	source := a.CreateSource("orders", 1)
	commit := func(prefix string, end int64) {
		_, err := a.Client.ProduceTransaction(t.Context(), a.Prefix+"producer", true, a.Records(source, scenario.Trips(prefix, 4, time.Hour, 0, "CREATED")...)...)
		require.NoError(t, err)
		harness.Eventually(t, "the marker is written", func() (string, bool) {
			ends := endOffsets(a.Deployment, source)
			return fmt.Sprint(ends), ends[0] == end
		})
	}
	expire := func() {
		for _, topic := range []string{source, a.Events()} {
			for p, end := range endOffsets(a.Deployment, topic) {
				require.NoError(t, a.Client.DeleteRecords(t.Context(), topic, int32(p), end))
			}
		}
	}
	commit("read", 5)
	a.Start()
	harness.Eventually(t, "the events are counted", func() (string, bool) { // AwaitSources would wait until the watchdog has passed the marker
		counts := a.CountsAtEnd(a.Replica)
		return fmt.Sprint(counts), counts.Live == 4
	})
	a.Stop()
	expire()
	a.Start()
	a.Write(source, scenario.Trips("later", 5, time.Hour, 0, "CREATED")...)
	require.Empty(t, a.RequireCounts(9).Warnings)

	a.Stop()
	commit("unread", 15)
	expire()
	a.Start()
	harness.AwaitWarningTypes(t, a.Replica, "events_lost")
	counts, err := a.Replica.Counts(t.Context(), "")
	require.NoError(t, err)
	lost := counts.Warnings[0]
	require.Equal(t, []any{source, "retention", int64(5)}, []any{lost.Source, lost.Reason, lost.Count})
}

// count-per-status is held up while latest-delivery continues, until retention has deleted unread tallies. All
// partitions resend their tallies by themselves.
func TestDeletedTalliesAreResent(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // lost tallies are repeated once a minute
	d := harness.Install(t)
	one := d.Serve("one", "--audit-interval=2s")
	harness.AwaitReady(t, one)
	events := func(from, n int) {
		for p := range int32(harness.Partitions) {
			for i := range n {
				d.Produce(d.Record(idIn(p, from+i), "CREATED", i))
			}
		}
	}
	events(0, 2)
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 2 * harness.Partitions}, Live: 2 * harness.Partitions}, one)
	held := kafka.Record{Topic: d.Topic("status-tallies"), Key: []byte("0"), Value: []byte("never committed")}
	require.NoError(t, d.Client.HoldTransaction(t.Context(), d.Prefix+"stranger", held))
	events(2, 1)
	end := endOffsets(d, d.Events())
	harness.Eventually(t, "the first stage has read all", func() (string, bool) {
		at, err := d.Client.Offsets(t.Context(), d.Topic("latest-delivery"), d.Events(), harness.Partitions)
		require.NoError(t, err)
		return fmt.Sprint(at, " of ", end), slices.Equal(at, end)
	})
	counts, err := one.Counts(t.Context(), "")
	require.NoError(t, err)
	require.EqualValues(t, 2*harness.Partitions, counts.Live, "as of before")

	written, err := d.Client.Ends(t.Context(), d.Topic("status-tallies"), kafka.Uncommitted)
	require.NoError(t, err)
	require.NoError(t, d.Client.DeleteRecords(t.Context(), d.Topic("status-tallies"), 0, written[0]))
	_, err = d.Client.ProduceTransaction(t.Context(), d.Prefix+"stranger", false, held) // ends the open one
	require.NoError(t, err)

	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 3 * harness.Partitions}, Live: 3 * harness.Partitions}, one)
}

func endOffsets(d *harness.Deployment, topic string) []int64 {
	d.T.Helper()
	ends, err := d.Client.Ends(d.T.Context(), topic, kafka.Committed)
	require.NoError(d.T, err)
	return ends
}

// A replica is down until its rows are evicted and compaction has removed both rows and tombstones. It returns
// on its old disk, serves none of the evicted rows, and takes over.
func TestEvictedRowsDoNotReturnFromAnOldDisk(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // for periodic tasks of the broker
	cluster := harness.StartBroker(t, "log.cleaner.backoff.ms=200")
	d := harness.NewDeploymentOn(t, cluster)
	d.CreateTopics("--partitions=" + strconv.Itoa(harness.Partitions))
	for _, table := range []string{"latest-delivery-table", "count-per-status-table"} {
		require.NoError(t, d.Client.Configure(t.Context(), d.Topic(table), map[string]string{
			"segment.ms": "500", "min.cleanable.dirty.ratio": "0.001", "min.compaction.lag.ms": "0", "max.compaction.lag.ms": "1000",
			"delete.retention.ms": "1000",
		}))
	}
	const lateness = "--allowed-lateness=1m"
	timesInStatus, away := d.Serve("stays", lateness), d.Serve("away", lateness)
	harness.AwaitReady(t, timesInStatus, away)
	at := func(id, status string, seconds int) kafka.Record {
		r := d.Record(id, status, seconds)
		r.Timestamp = harness.BaseTime.Add(time.Duration(seconds) * time.Second)
		return r
	}
	const ghosts = 5 // in each partition
	for _, event := range []string{"CREATED", "DELIVERED"} {
		for p := range int32(harness.Partitions) {
			for n := range ghosts {
				d.Produce(at(idIn(p, n), event, len(event))) // delivered 2 s later
			}
		}
		if event == "CREATED" {
			d.RequireExact(harness.Truth{Counts: map[string]int64{event: ghosts * harness.Partitions}, Live: ghosts * harness.Partitions}, timesInStatus, away)
			code, err := away.Stop() // everything is on its disk
			require.NoError(t, err)
			require.Zero(t, code)
			d.AwaitOwns(timesInStatus, harness.Partitions)
		}
	}
	seconds := 120 // the deliveries are evicted by then
	harness.Eventually(t, "the log knows nothing of the ghosts", func() (string, bool) {
		seconds++
		for p := range int32(harness.Partitions) {
			d.Produce(at(idIn(p, ghosts), "CREATED", seconds)) // keeps segments rolling
		}
		left := 0
		table, err := d.Client.ReadAll(t.Context(), d.Topic("latest-delivery-table"))
		require.NoError(t, err)
		for p, records := range table {
			for _, r := range records {
				for n := range ghosts {
					if string(r.Key) == idIn(int32(p), n) {
						left++
					}
				}
			}
		}
		return strconv.Itoa(left), left == 0
	})
	want := harness.Truth{Counts: map[string]int64{"CREATED": harness.Partitions}, Live: harness.Partitions}
	d.RequireExact(want, timesInStatus)

	seen := harness.Watch(t, away)
	require.NoError(t, away.Start())
	harness.AwaitReady(t, away)
	require.NoError(t, timesInStatus.Kill())
	d.MustRun([]string{"leave"}, "--instance-id=stays")
	d.AwaitOwns(away, harness.Partitions)
	d.RequireExact(want, away)
	for _, a := range seen.Stop() {
		require.Equal(t, want.Live, a.Live, "%+v", a)
	}
	// With a tombstone retention of a second, a view that was held up that long is restored again, and is
	// unavailable meanwhile.
	harness.Eventually(t, "the ghost is not found", func() (string, bool) {
		ghost, err := away.Get(t.Context(), "/v1/deliveries/"+idIn(0, 0))
		require.NoError(t, err)
		require.Contains(t, []int{http.StatusNotFound, http.StatusServiceUnavailable}, ghost.Status, "%s", ghost.Body)
		return string(ghost.Body), ghost.Status == http.StatusNotFound
	})
	log, err := os.ReadFile(away.LogFile())
	require.NoError(t, err)
	require.Contains(t, string(log), "older than half the tombstone retention")
}

// A disk comes from another cluster, where the topics have the same names: what it
// holds is not used.
func TestAStateOfAnotherClusterIsNotUsed(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	there := d.Serve("one")
	harness.AwaitReady(t, there)
	for p := range int32(harness.Partitions) {
		d.Produce(d.Record(idIn(p, 0), "CREATED", 0))
	}
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": harness.Partitions}, Live: harness.Partitions}, there)
	code, err := there.Stop()
	require.NoError(t, err)
	require.Zero(t, code)

	other := harness.NewDeploymentOn(t, harness.StartBroker(t))
	other.Prefix, other.Dir = d.Prefix, d.Dir
	other.CreateTopics("--partitions=" + strconv.Itoa(harness.Partitions))
	want := harness.Truth{Counts: map[string]int64{"ASSIGNED": 3 * harness.Partitions}, Live: 3 * harness.Partitions}
	for p := range int32(harness.Partitions) {
		for n := range 3 {
			other.Produce(other.Record(idIn(p, 1+n), "ASSIGNED", n))
		}
	}
	here := other.Serve("one")
	harness.AwaitReady(t, here)
	other.RequireExact(want, here)
	log, err := os.ReadFile(here.LogFile())
	require.NoError(t, err)
	require.Contains(t, string(log), "it belongs to another topic")
}
