//go:build e2e

package e2e_test

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
)

// Retention deletes records before they are read. The loss is measured and reported, and the remaining records
// are counted as usual.
func TestInputDeletedBeforeItWasReadIsReported(t *testing.T) {
	t.Parallel()
	d := install(t)
	one := d.serve("one")
	waitReady(t, one)
	d.produce(d.record(idIn(0, 0), "CREATED", 0))
	d.requireExact(truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, one)
	code, err := one.Stop()
	require.NoError(t, err)
	require.Zero(t, code)
	for n := range 10 {
		d.produce(d.record(idIn(0, 1+n), "ASSIGNED", n))
	}
	require.NoError(t, d.client.DeleteRecords(t.Context(), d.events(), 0, 8)) // 1 was read

	require.NoError(t, one.Start())
	waitReady(t, one)

	d.requireExact(truth{Counts: map[string]int64{"CREATED": 1, "ASSIGNED": 3}, Live: 4}, one)
	m, err := one.Metrics(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 7, m["deliverystat_input_lost_total"])
	log, err := os.ReadFile(one.LogFile())
	require.NoError(t, err)
	require.Contains(t, string(log), `"level":"ERROR"`)
}

// The last offset of a partition is a transaction marker, in a source as in the input. Retention removes it while no replica runs.
func TestADeletedTransactionMarkerIsNoLostEvent(t *testing.T) {
	beforeRelease(t, "TestAStoppedProcessorHasPassedTheTrailingMarkers in processors/exactlyonce")
	t.Parallel()
	a := newAged(t)
	source := a.source("orders", 1)
	commit := func(prefix string, end int64) {
		_, err := a.client.ProduceTransaction(t.Context(), a.prefix+"producer", true, a.records(source, trips(prefix, 4, time.Hour, 0, "CREATED")...)...)
		require.NoError(t, err)
		eventually(t, "the marker is written", func() (string, bool) {
			ends := a.ends(source)
			return fmt.Sprint(ends), ends[0] == end
		})
	}
	expire := func() {
		for _, topic := range []string{source, a.events()} {
			for p, end := range a.ends(topic) {
				require.NoError(t, a.client.DeleteRecords(t.Context(), topic, int32(p), end))
			}
		}
	}
	commit("read", 5)
	a.start()
	eventually(t, "the events are counted", func() (string, bool) { // awaitSources would wait until the watchdog has passed the marker
		counts := a.countsAtEnd(a.replica)
		return fmt.Sprint(counts), counts.Live == 4
	})
	a.stop()
	expire()
	a.start()
	a.write(source, trips("later", 5, time.Hour, 0, "CREATED")...)
	require.Empty(t, a.requireCounts(9).Warnings)

	a.stop()
	commit("unread", 15)
	expire()
	a.start()
	awaitWarningTypes(t, a.replica, "events_lost")
	counts, err := a.replica.Counts(t.Context(), "")
	require.NoError(t, err)
	lost := counts.Warnings[0]
	require.Equal(t, []any{source, "retention", int64(5)}, []any{lost.Source, lost.Reason, lost.Count})
}

// count-per-status is held up while latest-delivery continues, until retention has deleted unread tallies. All
// partitions resend their tallies by themselves.
func TestDeletedTalliesAreResent(t *testing.T) {
	t.Parallel()
	d := install(t)
	one := d.serve("one", "--audit-interval=2s")
	waitReady(t, one)
	events := func(from, n int) {
		for p := range int32(partitions) {
			for i := range n {
				d.produce(d.record(idIn(p, from+i), "CREATED", i))
			}
		}
	}
	events(0, 2)
	d.requireExact(truth{Counts: map[string]int64{"CREATED": 2 * partitions}, Live: 2 * partitions}, one)
	held := kafka.Record{Topic: d.topic("status-tallies"), Key: []byte("0"), Value: []byte("never committed")}
	require.NoError(t, d.client.HoldTransaction(t.Context(), d.prefix+"stranger", held))
	events(2, 1)
	end := d.ends(d.events())
	eventually(t, "the first stage has read all", func() (string, bool) {
		at, err := d.client.Offsets(t.Context(), d.topic("latest-delivery"), d.events(), partitions)
		require.NoError(t, err)
		return fmt.Sprint(at, " of ", end), slices.Equal(at, end)
	})
	counts, err := one.Counts(t.Context(), "")
	require.NoError(t, err)
	require.EqualValues(t, 2*partitions, counts.Live, "as of before")

	written, err := d.client.Ends(t.Context(), d.topic("status-tallies"), kafka.Uncommitted)
	require.NoError(t, err)
	require.NoError(t, d.client.DeleteRecords(t.Context(), d.topic("status-tallies"), 0, written[0]))
	_, err = d.client.ProduceTransaction(t.Context(), d.prefix+"stranger", false, held) // ends the open one
	require.NoError(t, err)

	d.requireExact(truth{Counts: map[string]int64{"CREATED": 3 * partitions}, Live: 3 * partitions}, one)
}

func (d *deployment) ends(topic string) []int64 {
	d.t.Helper()
	ends, err := d.client.Ends(d.t.Context(), topic, kafka.Committed)
	require.NoError(d.t, err)
	return ends
}

// A replica is down until its rows are evicted and compaction has removed both rows and tombstones. It returns
// on its old disk, serves none of the evicted rows, and takes over.
func TestEvictedRowsDoNotReturnFromAnOldDisk(t *testing.T) {
	beforeRelease(t, "TestOnKafka/compaction_past_a_standby")
	t.Parallel()
	cluster := ownBroker(t, "log.cleaner.backoff.ms=200")
	d := newDeploymentOn(t, cluster)
	d.createTopics("--partitions=" + strconv.Itoa(partitions))
	for _, table := range []string{"latest-delivery-table", "count-per-status-table"} {
		require.NoError(t, d.client.Configure(t.Context(), d.topic(table), map[string]string{
			"segment.ms": "500", "min.cleanable.dirty.ratio": "0.001", "min.compaction.lag.ms": "0", "max.compaction.lag.ms": "1000",
			"delete.retention.ms": "1000",
		}))
	}
	const lateness = "--allowed-lateness=1m"
	timesInStatus, away := d.serve("stays", lateness), d.serve("away", lateness)
	waitReady(t, timesInStatus, away)
	at := func(id, status string, seconds int) kafka.Record {
		r := d.record(id, status, seconds)
		r.Timestamp = start.Add(time.Duration(seconds) * time.Second)
		return r
	}
	const ghosts = 5 // in each partition
	for _, event := range []string{"CREATED", "DELIVERED"} {
		for p := range int32(partitions) {
			for n := range ghosts {
				d.produce(at(idIn(p, n), event, len(event))) // delivered 2 s later
			}
		}
		if event == "CREATED" {
			d.requireExact(truth{Counts: map[string]int64{event: ghosts * partitions}, Live: ghosts * partitions}, timesInStatus, away)
			code, err := away.Stop() // everything is on its disk
			require.NoError(t, err)
			require.Zero(t, code)
			d.waitOwns(timesInStatus, partitions)
		}
	}
	seconds := 120 // the deliveries are evicted by then
	eventually(t, "the log knows nothing of the ghosts", func() (string, bool) {
		seconds++
		for p := range int32(partitions) {
			d.produce(at(idIn(p, ghosts), "CREATED", seconds)) // keeps segments rolling
		}
		left := 0
		table, err := d.client.ReadAll(t.Context(), d.topic("latest-delivery-table"))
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
	want := truth{Counts: map[string]int64{"CREATED": partitions}, Live: partitions}
	d.requireExact(want, timesInStatus)

	seen := watch(t, away)
	require.NoError(t, away.Start())
	waitReady(t, away)
	require.NoError(t, timesInStatus.Kill())
	d.mustRun([]string{"leave"}, "--instance-id=stays")
	d.waitOwns(away, partitions)
	d.requireExact(want, away)
	for _, a := range seen.stop() {
		require.Equal(t, want.Live, a.Live, "%+v", a)
	}
	// With a tombstone retention of a second, a view that was held up that long is restored again, and is
	// unavailable meanwhile.
	eventually(t, "the ghost is not found", func() (string, bool) {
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
	beforeRelease(t, "TestStoreIsWipedWhenItCannotBeUsed in processors/tablestore")
	t.Parallel()
	d := install(t)
	there := d.serve("one")
	waitReady(t, there)
	for p := range int32(partitions) {
		d.produce(d.record(idIn(p, 0), "CREATED", 0))
	}
	d.requireExact(truth{Counts: map[string]int64{"CREATED": partitions}, Live: partitions}, there)
	code, err := there.Stop()
	require.NoError(t, err)
	require.Zero(t, code)

	other := newDeploymentOn(t, ownBroker(t))
	other.prefix, other.dir = d.prefix, d.dir
	other.createTopics("--partitions=" + strconv.Itoa(partitions))
	want := truth{Counts: map[string]int64{"ASSIGNED": 3 * partitions}, Live: 3 * partitions}
	for p := range int32(partitions) {
		for n := range 3 {
			other.produce(other.record(idIn(p, 1+n), "ASSIGNED", n))
		}
	}
	here := other.serve("one")
	waitReady(t, here)
	other.requireExact(want, here)
	log, err := os.ReadFile(here.LogFile())
	require.NoError(t, err)
	require.Contains(t, string(log), "it belongs to another topic")
}
