//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
)

// diagnose runs a command that has to end with an exit code and to print what the patterns match.
func (d *deployment) diagnose(command string, code int, patterns ...string) string {
	d.t.Helper()
	got := d.run(strings.Fields(command))
	d.t.Logf("$ deliverystat %s\n%s%s", command, got.Stdout, got.Stderr)
	require.Equal(d.t, code, got.ExitCode)
	for _, pattern := range patterns {
		require.Regexp(d.t, pattern, got.Stdout+got.Stderr)
	}
	return got.Stdout
}

// verifyMalformed verifies an input with malformed records. It may fail for events with a wrong key
// or partition, and for nothing else.
func (d *deployment) verifyMalformed() string {
	d.t.Helper()
	got := d.run([]string{"verify"}, "--from=events")
	require.Regexp(d.t, "no difference|events are missing from the table", got.Stdout+got.Stderr)
	require.NotRegexp(d.t, "(?m)^skipped|recounted", got.Stdout)
	return got.Stdout
}

// moveGroup resets the offset of partition 0 while replica "one" is stopped.
func (d *deployment) moveGroup(group, topic string, offset int64) {
	d.t.Helper()
	d.run([]string{"leave"}, "--instance-id=one") // fails if its session has timed out already
	eventually(d.t, "the group is empty and takes the offset", func() (string, bool) {
		err := d.client.ResetOffsets(d.t.Context(), d.topic(group), topic, []int64{offset})
		return fmt.Sprint(err), err == nil
	})
}

func TestDiagnosticsShowASecondPartitioner(t *testing.T) {
	t.Parallel()
	d := install(t)
	id := idIn(2, 0)
	misplaced := d.record(id, "DELIVERED", 1)
	misplaced.Partition = 5
	d.produce(d.record(id, "CREATED", 0))
	one := d.serve("one")
	d.countsAtEnd(one)
	d.produce(misplaced)
	d.countsAtEnd(one)

	for _, command := range []string{"verify --from=events", "verify --from=events --url=http://" + one.HTTP} {
		require.NotContains(t, d.diagnose(command, 1, `rejected as wrong_partition: 1 event of \S+/5 .* never took effect; .*--sources`), "no difference")
	}
	const shown = `delivery-events/5 +0 .* DELIVERED .* refused: wrong_partition`
	require.NotContains(t, d.diagnose("explain "+id, 0, shown), "the table agrees")

	d.mustRun([]string{"dead-letters", "replay"})
	d.countsAtEnd(one)
	d.diagnose("verify --from=events", 0, "note: rejected as wrong_partition: 1 event", "0 live and 1 closed")
	stopCleanly(t, one)
	require.NoError(t, d.client.DeleteTopic(t.Context(), d.topic("delivery-events-dead-letter")))
	d.diagnose("explain "+id, 0, shown+".*resent and applied", "the table agrees")
}

func TestVerifyAfterRetentionAndARecreatedInput(t *testing.T) {
	t.Parallel()
	d := newDeployment(t)
	d.createTopics("--partitions=1")
	one := d.serve("one")
	d.wave(d.events(), 1, "CREATED", 0)
	d.countsAtEnd(one)
	require.NoError(t, d.client.DeleteRecords(t.Context(), d.events(), 0, 100))
	d.diagnose("verify --from=events", 0, "starts at offset 100, and has the latest event of 200 of 300 rows", "300 live")

	stopCleanly(t, one)
	d.wave(d.events(), 1, "DELIVERED", 1)
	d.moveGroup("latest-delivery", d.events(), 400)
	require.NoError(t, one.Start())
	d.countsAtEnd(one)
	d.diagnose("verify --from=events", 1, `skipped: 100 events of \S+/0 in offsets 300 to 399 \(first: delivery "W-0"\)`)

	stopCleanly(t, one)
	require.NoError(t, d.client.DeleteTopic(t.Context(), d.events()))
	eventually(t, "the input is created again", func() (string, bool) {
		err := d.client.CreateTopics(t.Context(), kafka.Topic{Name: d.events(), Partitions: 1})
		return fmt.Sprint(err), err == nil
	})
	d.client = connect(t, d.cluster) // the other one remembers the former topic
	d.wave(d.events(), 1, "RETURNING", 2)
	require.NoError(t, one.Start())
	d.awaitWave(one, "RETURNING")
	d.diagnose("verify --from=events", 0, "was recreated, and has the latest event of 300 of 300 rows", "300 live")
	d.diagnose("explain W-1", 0, "the input was recreated")
}

func TestDiagnosticsCoverSources(t *testing.T) {
	t.Parallel()
	d := install(t)
	source := d.topic("orders")
	d.flags = []string{"--sources=" + source}
	require.NoError(t, d.client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	d.produce(kafka.Record{Topic: source, Key: []byte("order-1"), Value: []byte(`{"delivery_id":"W-1","status":"ASSIGNED","occurred_at":"soon"}`)})
	d.wave(source, 1, "CREATED", 0)
	one := d.serve("one")
	d.awaitWave(one, "CREATED")
	d.diagnose("verify --from=events", 0, "note: rejected as invalid_time: 1 event of "+source, "no difference: 300 live")
	d.diagnose("explain W-1", 0, source+`/0 +0 .* refused: invalid_time`)
	require.NotContains(t, d.diagnose("explain W-2", 0, "the table agrees"), "refused")

	stopCleanly(t, one)
	d.wave(source, 1, "DELIVERED", 1)
	d.diagnose("verify --from=events --timeout=20s", 1, `not consumed: \S+ has been stalled at offset 301 of 601`, "skipped: 300 events")
	d.moveGroup("normalize-"+source, source, 401)
	require.NoError(t, one.Start())
	d.awaitSources(map[string]int32{source: 1})
	d.diagnose("verify --from=events", 1, "skipped: 100 events of "+source+"/0 in offsets 301 to 400")

	stopCleanly(t, one)
	d.moveGroup("normalize-"+source, source, 301)
	require.NoError(t, one.Start())
	d.awaitWave(one, "DELIVERED")
	// Events that are on their way are not missing.
	flags := d.flags
	d.flags = nil
	load := d.simulate("--events-topic="+source, "--events=10000", "--deliveries=2000", "--rate=3000", "--out-of-order=0.1")
	d.flags = flags
	for running := true; running; {
		select {
		case <-load.done:
			running = false
		default:
		}
		d.mustRun([]string{"verify"}, "--from=events")
	}
	load.wait(t)

	require.NoError(t, d.client.DeleteTopic(t.Context(), source))
	eventually(t, "verify fails without the source", func() (string, bool) {
		got := d.run([]string{"verify"}, "--from=events")
		return got.Stdout + got.Stderr, got.ExitCode == 1 && strings.Contains(got.Stdout, "source "+source+" does not exist")
	})
}

// The procedure of docs/how-to/add-a-status.md.
func TestAddingAStatusAndADimension(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"input", "source"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			d := install(t)
			file, topic := filepath.Join(d.dir, "profile.yaml"), d.events()
			profile := func(statuses string) {
				require.NoError(t, os.WriteFile(file, []byte("name: mine\nlifecycle: ["+statuses+"]"), 0o600))
			}
			d.flags = []string{"--profile=" + file}
			if kind == "source" {
				beforeRelease(t, "TestAddingAStatusAndADimension/input")
				topic = d.topic("orders")
				d.flags = append(d.flags, "--sources="+topic)
				require.NoError(t, d.client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: partitions}))
			}
			stories := map[string]string{"held": "CREATED HELD HELD", "lost": "CREATED HELD LOST", "done": "CREATED HELD DONE"}
			for id, story := range stories {
				for second, status := range strings.Fields(story) {
					r := d.record(id, status, second)
					r.Topic, r.Value = topic, append([]byte(`{"region":"seoul",`), r.Value[1:]...)
					d.produce(r)
				}
			}
			profile("{name: CREATED}, {name: DONE, terminal: true}")
			one, two := d.serve("one"), d.serve("two")
			for id, status := range map[string]string{"held": "UNKNOWN", "lost": "UNKNOWN", "done": "DONE"} {
				d.requireStatus(two, id, status)
			}
			waitReady(t, one, two)
			stopCleanly(t, one, two)

			profile("{name: DONE, terminal: true}")
			require.Contains(t, d.startupError("fewer"), "(status CREATED removed)")
			profile("{name: CREATED}, {name: HELD}, {name: DONE, terminal: true}, {name: LOST, terminal: true}")
			const changes = "live status HELD added, terminal status LOST added"
			d.diagnose("verify", 2, changes)

			one, two = d.serve("one", "--dimensions=region"), d.serve("two", "--dimensions=region")
			waitReady(t, one, two)
			// Of two replicas that start at once, each can be ready before it has seen the other's settings.
			awaitWarningTypes(t, one, "profile_changed")
			awaitWarningTypes(t, two, "profile_changed")
			d.diagnose("verify --from=events", 0, "^note: warning profile_changed", "(?m)^no difference: 1 live and 2 closed")
			d.diagnose("reread", 0, "corrected 3 deliveries") // as the new terminal status asks
			d.requireExact(truth{Counts: map[string]int64{"HELD": 1}, Live: 1, Closed: map[string]int64{"LOST": 1, "DONE": 1}}, one, two)
			counts, err := two.Counts(t.Context(), "region=seoul")
			require.NoError(t, err)
			require.EqualValues(t, 1, counts.Counts["HELD"])
			for id := range stories {
				d.diagnose("explain "+id, 0, "the table agrees")
			}
			require.NotContains(t, fullLog(t, one)+fullLog(t, two), `"ERROR"`)
		})
	}
}
