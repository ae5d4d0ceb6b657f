//go:build e2e

package service_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// A rejected event is listed, repaired and replayed twice. It counts once.
func TestAReplayedFixedEventCountsOnce(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	id, good := idIn(2, 0), idIn(5, 0)
	broken := d.Record(id, "CREATED", 0)
	broken.Value = []byte(strings.Replace(string(broken.Value), `"status":"CREATED"`, `"status":7`, 1))
	broken.Headers = []kafka.Header{{Key: "trace", Value: []byte("t1")}}
	d.Produce(broken, d.Record(good, "CREATED", 0))
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, r)

	listed := d.Run([]string{"dead-letters", "list"}, "--reason=wrong_type", "--delivery-id="+id, "--output=json")
	require.Zero(t, listed.ExitCode, listed.Stderr)
	require.Len(t, harness.Lines(listed.Stdout), 1)
	path := filepath.Join(d.Dir, "mended.jsonl")
	repaired := strings.Replace(listed.Stdout, `\"status\":7`, `\"status\":\"CREATED\"`, 1)
	require.NotEqual(t, listed.Stdout, repaired)
	require.NoError(t, os.WriteFile(path, []byte(repaired), 0o600))
	dry := d.Run([]string{"dead-letters", "replay"}, "--from="+path, "--dry-run")
	require.Contains(t, dry.Stdout, "1 would be sent to "+d.Events())
	for range 2 {
		d.MustRun([]string{"dead-letters", "replay"}, "--from="+path)
	}

	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 2}, Live: 2}, r)
	d.MustRun([]string{"verify"}, "--from=events")
	log, err := d.Client.ReadAll(t.Context(), d.Events())
	require.NoError(t, err)
	require.Len(t, log[2], 3, "the dry run sent nothing")
	require.Equal(t, []kafka.Header{{Key: "trace", Value: []byte("t1")}, {Key: "deliverystat.rejection", Value: log[2][1].Headers[1].Value}}, log[2][1].Headers)
	require.Zero(t, d.CountsAtEnd(r).AsOf.RejectedEvents)
	require.Equal(t, map[string]int64{"wrong_type": 1}, d.DeadLetters())
	require.Contains(t, d.Run([]string{"explain", id}).Stdout, "the table agrees at position 3")
}

// serveAfterEviction serves an input in which the first events of delivery a come after it was closed and evicted.
func serveAfterEviction(t *testing.T, flags ...string) (*harness.Deployment, *replica.Replica) {
	t.Helper()
	d := harness.NewDeployment(t)
	d.CreateTopics("--partitions=1")
	d.Produce(recordedAt(d, "a", "DELIVERED", 10, 10), recordedAt(d, "b", "CREATED", 100, 100), recordedAt(d, "a", "CREATED", 0, 101), recordedAt(d, "a", "PICKED_UP", 5, 102))
	r := d.Serve("one", append(flags, "--allowed-lateness=1m", "--abandon-after=1h", "--max-future=1m")...)
	harness.AwaitReady(t, r)
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, r)
	return d, r
}

// recordedAt is record for an input of one partition, with a record timestamp.
func recordedAt(d *harness.Deployment, id, status string, second, recorded int) kafka.Record {
	r := d.Record(id, status, second)
	r.Partition, r.Timestamp = 0, harness.BaseTime.Add(time.Duration(recorded)*time.Second)
	return r
}

func TestOldEventsOfAnEndedDeliveryNeedNoRepair(t *testing.T) {
	t.Parallel()
	d, r := serveAfterEviction(t)
	require.Empty(t, d.DeadLetters())
	require.Zero(t, d.CountsAtEnd(r).AsOf.RejectedEvents)
}

// Without endings, those events are late. reread leaves them out, replay applies them on demand. Once the delivery has a row, its other events count.
func TestALateEventIsAppliedOnDemand(t *testing.T) {
	t.Parallel()
	d, r := serveAfterEviction(t, "--remember-endings=0")
	require.Equal(t, map[string]int64{"late": 2}, d.DeadLetters())

	reread := d.Run([]string{"reread"})
	require.Equal(t, 1, reread.ExitCode)
	require.Contains(t, reread.Stdout, "published 0 events to "+d.Events()+"\n  3 left out", "all events of the forgotten delivery")
	require.Contains(t, reread.Stderr, "deliverystat reconcile FILE --as-of=now --repair")
	without := d.Run([]string{"dead-letters", "replay"}, "--delivery-id=a")
	require.Zero(t, without.ExitCode, without.Stderr)
	require.Contains(t, without.Stdout, "0 sent; skipped: 2 late")
	for range 2 {
		d.MustRun([]string{"dead-letters", "replay"}, "--delivery-id=a", "--accept-late", "--limit=1")
	}

	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 2}, Live: 2}, r)
	d.Produce(recordedAt(d, "a", "PICKED_UP", 5, 103))
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 1, "PICKED_UP": 1}, Live: 2}, r)
	require.Equal(t, map[string]int64{"late": 2}, d.DeadLetters())
	require.Contains(t, d.Run([]string{"verify"}, "--from=events").Stdout, `(first: delivery "a") ended deliveries that are live again`)
	explained := d.Run([]string{"explain", "a"})
	require.Zero(t, explained.ExitCode, explained.Stdout)
	require.Contains(t, explained.Stdout, "the event is late, but has the accept-late header")
	require.Contains(t, explained.Stdout, "the table agrees at position 7")
}
