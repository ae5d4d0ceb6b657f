//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// A rejected event is listed, repaired and replayed twice. It counts once.
func TestAReplayedFixedEventCountsOnce(t *testing.T) {
	t.Parallel()
	d := install(t)
	id, good := idIn(2, 0), idIn(5, 0)
	broken := d.record(id, "CREATED", 0)
	broken.Value = []byte(strings.Replace(string(broken.Value), `"status":"CREATED"`, `"status":7`, 1))
	broken.Headers = []kafka.Header{{Key: "trace", Value: []byte("t1")}}
	d.produce(broken, d.record(good, "CREATED", 0))
	r := d.serve("one")
	waitReady(t, r)
	d.requireExact(truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, r)

	listed := d.run([]string{"dead-letters", "list"}, "--reason=wrong_type", "--delivery-id="+id, "--output=json")
	require.Zero(t, listed.ExitCode, listed.Stderr)
	require.Len(t, lines(listed.Stdout), 1)
	path := filepath.Join(d.dir, "mended.jsonl")
	repaired := strings.Replace(listed.Stdout, `\"status\":7`, `\"status\":\"CREATED\"`, 1)
	require.NotEqual(t, listed.Stdout, repaired)
	require.NoError(t, os.WriteFile(path, []byte(repaired), 0o600))
	dry := d.run([]string{"dead-letters", "replay"}, "--from="+path, "--dry-run")
	require.Contains(t, dry.Stdout, "1 would be sent to "+d.events())
	for range 2 {
		d.mustRun([]string{"dead-letters", "replay"}, "--from="+path)
	}

	d.requireExact(truth{Counts: map[string]int64{"CREATED": 2}, Live: 2}, r)
	d.mustRun([]string{"verify"}, "--from=events")
	log, err := d.client.ReadAll(t.Context(), d.events())
	require.NoError(t, err)
	require.Len(t, log[2], 3, "the dry run sent nothing")
	require.Equal(t, []kafka.Header{{Key: "trace", Value: []byte("t1")}, {Key: "deliverystat.rejection", Value: log[2][1].Headers[1].Value}}, log[2][1].Headers)
	require.Zero(t, d.countsAtEnd(r).AsOf.RejectedEvents)
	require.Equal(t, map[string]int64{"wrong_type": 1}, d.deadLetters())
	require.Contains(t, d.run([]string{"explain", id}).Stdout, "the table agrees at position 3")
}

// serveAfterEviction serves an input in which the first events of delivery a come after it was closed and evicted.
func serveAfterEviction(t *testing.T, endings bool) (*deployment, *replica.Replica) {
	t.Helper()
	d := newDeployment(t)
	d.createTopics("--partitions=1")
	if !endings {
		require.NoError(t, d.client.DeleteTopic(t.Context(), d.topic("delivery-endings")))
	}
	d.produce(d.recordedAt("a", "DELIVERED", 10, 10), d.recordedAt("b", "CREATED", 100, 100), d.recordedAt("a", "CREATED", 0, 101), d.recordedAt("a", "PICKED_UP", 5, 102))
	r := d.serve("one", "--allowed-lateness=1m", "--abandon-after=1h", "--max-future=1m")
	waitReady(t, r)
	d.requireExact(truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, r)
	return d, r
}

// recordedAt is record for an input of one partition, with a record timestamp.
func (d *deployment) recordedAt(id, status string, second, recorded int) kafka.Record {
	r := d.record(id, status, second)
	r.Partition, r.Timestamp = 0, start.Add(time.Duration(recorded)*time.Second)
	return r
}

func TestOldEventsOfAnEndedDeliveryNeedNoRepair(t *testing.T) {
	t.Parallel()
	d, r := serveAfterEviction(t, true)
	require.Empty(t, d.deadLetters())
	require.Zero(t, d.countsAtEnd(r).AsOf.RejectedEvents)
}

// Without endings, those events are late. reread leaves them out, replay applies them on demand, and nothing else resurrects.
func TestALateEventIsAppliedOnDemand(t *testing.T) {
	t.Parallel()
	d, r := serveAfterEviction(t, false)
	require.Equal(t, map[string]int64{"late": 2}, d.deadLetters())

	reread := d.run([]string{"reread"})
	require.Equal(t, 1, reread.ExitCode)
	require.Contains(t, reread.Stdout, "published 0 events to "+d.events()+"\n  2 left out")
	require.Contains(t, reread.Stderr, "deliverystat reconcile FILE --apply")
	without := d.run([]string{"dead-letters", "replay"}, "--delivery-id=a")
	require.Zero(t, without.ExitCode, without.Stderr)
	require.Contains(t, without.Stdout, "0 sent; skipped: 2 late")
	for range 2 {
		d.mustRun([]string{"dead-letters", "replay"}, "--delivery-id=a", "--accept-late", "--limit=1")
	}

	d.requireExact(truth{Counts: map[string]int64{"CREATED": 2}, Live: 2}, r)
	d.produce(d.recordedAt("a", "PICKED_UP", 5, 103))
	d.requireExact(truth{Counts: map[string]int64{"CREATED": 2}, Live: 2}, r)
	require.Equal(t, map[string]int64{"late": 3}, d.deadLetters())
	d.mustRun([]string{"verify"}, "--from=events")
	explained := d.run([]string{"explain", "a"})
	require.Zero(t, explained.ExitCode, explained.Stdout)
	require.Contains(t, explained.Stdout, "the event is late, but has the accept-late header")
	require.Contains(t, explained.Stdout, "the table agrees at position 7")
}
