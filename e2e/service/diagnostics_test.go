//go:build e2e

package service_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// diagnose runs a command that has to end with an exit code and to print what the patterns match.
func diagnose(d *harness.Deployment, command string, code int, patterns ...string) string {
	d.T.Helper()
	got := d.Run(strings.Fields(command))
	d.T.Logf("$ deliverystat %s\n%s%s", command, got.Stdout, got.Stderr)
	require.Equal(d.T, code, got.ExitCode)
	for _, pattern := range patterns {
		require.Regexp(d.T, pattern, got.Stdout+got.Stderr)
	}
	return got.Stdout
}

// moveGroup resets the offset of partition 0 while replica "one" is stopped.
func moveGroup(d *harness.Deployment, group, topic string, offset int64) {
	d.T.Helper()
	d.Run([]string{"leave"}, "--instance-id=one") // fails if its session has timed out already
	harness.Eventually(d.T, "the group is empty and takes the offset", func() (string, bool) {
		err := d.Client.ResetOffsets(d.T.Context(), d.Topic(group), topic, []int64{offset})
		return fmt.Sprint(err), err == nil
	})
}

func TestDiagnosticsShowASecondPartitioner(t *testing.T) {
	t.Parallel()
	d := harness.InstallWithUsersInput(t)
	id := idIn(2, 0)
	misplaced := d.Record(id, "DELIVERED", 1)
	misplaced.Partition = 5
	d.Produce(d.Record(id, "CREATED", 0))
	one := d.Serve("one")
	d.CountsAtEnd(one)
	d.Produce(misplaced)
	d.CountsAtEnd(one)

	for _, command := range []string{"verify --from=events", "verify --from=events --url=http://" + one.HTTP} {
		require.NotContains(t, diagnose(d, command, 1, `rejected as wrong_partition: 1 event of \S+/5 .* never took effect; .*partitioner=murmur2_random`), "no difference")
	}
	const shown = `parcels/5/0 .* DELIVERED +rejected +wrong_partition`
	require.NotContains(t, diagnose(d, "explain "+id, 0, shown), "the table agrees")

	d.MustRun([]string{"dead-letters", "replay"})
	d.CountsAtEnd(one)
	diagnose(d, "verify --from=events", 0, "note: rejected as wrong_partition: 1 event", "0 live and 1 closed")
	stopCleanly(t, one)
	require.NoError(t, d.Client.DeleteTopic(t.Context(), d.Topic("delivery-events-dead-letter")))
	diagnose(d, "explain "+id, 0, shown+".*resent and applied", "the table agrees")
}

func TestVerifyAfterRetentionAndARecreatedInput(t *testing.T) {
	t.Parallel()
	d := harness.NewDeployment(t)
	d.CreateTopics("--partitions=1")
	one := d.Serve("one")
	wave(d, d.Events(), 1, "CREATED", 0)
	d.CountsAtEnd(one)
	require.NoError(t, d.Client.DeleteRecords(t.Context(), d.Events(), 0, 100))
	diagnose(d, "verify --from=events", 0, "starts at offset 100, and has the latest event of 200 of 300 rows", "300 live")

	stopCleanly(t, one)
	wave(d, d.Events(), 1, "DELIVERED", 1)
	moveGroup(d, "latest-delivery", d.Events(), 400)
	require.NoError(t, one.Start())
	d.CountsAtEnd(one)
	diagnose(d, "verify --from=events", 1, `skipped: 100 events of \S+/0 in offsets 300 to 399 \(first: delivery "W-0"\)`)

	stopCleanly(t, one)
	require.NoError(t, d.Client.DeleteTopic(t.Context(), d.Events()))
	harness.Eventually(t, "the input is created again", func() (string, bool) {
		err := d.Client.CreateTopics(t.Context(), kafka.Topic{Name: d.Events(), Partitions: 1})
		return fmt.Sprint(err), err == nil
	})
	d.Client = harness.Connect(t, d.Cluster) // the other one remembers the former topic
	wave(d, d.Events(), 1, "RETURNING", 2)
	require.NoError(t, one.Start())
	awaitWave(d, one, "RETURNING")
	diagnose(d, "verify --from=events", 0, "was recreated, and has the latest event of 300 of 300 rows", "300 live")
	diagnose(d, "explain W-1", 0, "the input was recreated")
}

func TestDiagnosticsCoverSources(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	source := d.Topic("orders")
	d.Flags = []string{"--sources=" + source}
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	d.Produce(kafka.Record{Topic: source, Key: []byte("order-1"), Value: []byte(`{"delivery_id":"W-1","status":"ASSIGNED","occurred_at":"soon"}`)})
	wave(d, source, 1, "CREATED", 0)
	one := d.Serve("one")
	awaitWave(d, one, "CREATED")
	diagnose(d, "verify --from=events", 0, "note: rejected as invalid_time: 1 event of "+source, "no difference: 300 live")
	diagnose(d, "explain W-1", 0, source+`/0/0 .* rejected +invalid_time`)
	require.NotRegexp(t, ` rejected  `, diagnose(d, "explain W-2", 0, "the table agrees"))

	stopCleanly(t, one)
	wave(d, source, 1, "DELIVERED", 1)
	diagnose(d, "verify --from=events --timeout=20s", 1, `not consumed: \S+ has been stalled at offset 301 of 601`, "skipped: 300 events")
	moveGroup(d, "normalize-"+source, source, 401)
	require.NoError(t, one.Start())
	d.AwaitSources(map[string]int32{source: 1})
	diagnose(d, "verify --from=events", 1, "skipped: 100 events of "+source+"/0 in offsets 301 to 400")

	stopCleanly(t, one)
	moveGroup(d, "normalize-"+source, source, 301)
	require.NoError(t, one.Start())
	awaitWave(d, one, "DELIVERED")
	// Events that are on their way are not missing.
	flags := d.Flags
	d.Flags = nil
	load := d.Simulate("--events-topic="+source, "--events=10000", "--deliveries=2000", "--rate=3000", "--out-of-order=0.1")
	d.Flags = flags
	for running := true; running; {
		select {
		case <-load.Done:
			running = false
		default:
		}
		d.MustRun([]string{"verify"}, "--from=events")
	}
	load.Wait(t)

	require.NoError(t, d.Client.DeleteTopic(t.Context(), source))
	harness.Eventually(t, "verify fails without the source", func() (string, bool) {
		got := d.Run([]string{"verify"}, "--from=events")
		return got.Stdout + got.Stderr, got.ExitCode == 1 && strings.Contains(got.Stdout, "source "+source+" does not exist")
	})
}

// The procedure of docs/how-to/add-a-status.md.
func TestAddingAStatusAndADimension(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"input", "source"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			d := harness.Install(t)
			file, topic := filepath.Join(d.Dir, "profile.yaml"), d.Events()
			profile := func(statuses string) {
				require.NoError(t, os.WriteFile(file, []byte("name: mine\nlifecycle: ["+statuses+"]"), 0o600))
			}
			d.Flags = []string{"--profile=" + file}
			if kind == "source" {
				topic = d.Topic("orders")
				d.Flags = append(d.Flags, "--sources="+topic)
				require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: harness.Partitions}))
			}
			stories := map[string]string{"held": "CREATED HELD HELD", "lost": "CREATED HELD LOST", "done": "CREATED HELD DONE"}
			for id, story := range stories {
				for second, status := range strings.Fields(story) {
					r := d.Record(id, status, second)
					r.Topic, r.Value = topic, append([]byte(`{"region":"seoul",`), r.Value[1:]...)
					d.Produce(r)
				}
			}
			profile("{name: CREATED}, {name: DONE, terminal: true}")
			one, two := d.Serve("one"), d.Serve("two")
			for id, status := range map[string]string{"held": "UNKNOWN", "lost": "UNKNOWN", "done": "DONE"} {
				d.AwaitStatus(two, id, status)
			}
			harness.AwaitReady(t, one, two)
			stopCleanly(t, one, two)

			profile("{name: DONE, terminal: true}")
			require.Contains(t, startupError(d, "fewer"), "(status CREATED removed)")
			profile("{name: CREATED}, {name: HELD}, {name: DONE, terminal: true}, {name: LOST, terminal: true}")
			const changes = "live status HELD added, terminal status LOST added"
			diagnose(d, "verify", 2, changes)

			one, two = d.Serve("one", "--dimensions=region"), d.Serve("two", "--dimensions=region")
			harness.AwaitReady(t, one, two)
			// Of two replicas that start at once, each can be ready before it has seen the other's settings.
			harness.AwaitWarningTypes(t, one, "profile_changed")
			harness.AwaitWarningTypes(t, two, "profile_changed")
			diagnose(d, "verify --from=events", 0, "(?m)^note: warning profile_changed", "^There is no difference: 1 live and 2 closed")
			diagnose(d, "reread", 0, "corrected 3 deliveries") // as the new terminal status asks
			d.RequireExact(harness.Truth{Counts: map[string]int64{"HELD": 1}, Live: 1, Closed: map[string]int64{"LOST": 1, "DONE": 1}}, one, two)
			counts, err := two.Counts(t.Context(), "region=seoul")
			require.NoError(t, err)
			require.EqualValues(t, 1, counts.Counts["HELD"])
			for id := range stories {
				diagnose(d, "explain "+id, 0, "the table agrees")
			}
			require.NotContains(t, harness.FullLog(t, one)+harness.FullLog(t, two), `"ERROR"`)
		})
	}
}
