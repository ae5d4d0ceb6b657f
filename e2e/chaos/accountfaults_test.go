//go:build chaos

package chaos_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/proxy"
	"deliverystat/e2e/replica"
)

// sendZoneless sends events whose times are those of UTC, without the Z.
func (s *shop) sendZoneless(events []chaos.Event) {
	records := s.records(kafka.JavaPartition, events)
	for i, e := range events {
		records[i].Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q}`, e.Delivery, e.Status, e.At.UTC().Format(time.DateTime))
	}
	s.produce(records, events)
}

// useProfile gives the source an event mapping, from the next start on.
func (s *shop) useProfile(event string) {
	s.flags = []string{"--sources=" + s.topic + "=" + s.file("profile.yaml", "name: shop\nevent: "+event)}
}

// everyMinute spreads events over time, so that the last one keeps its time.
func everyMinute(events []chaos.Event) []chaos.Event {
	for i := range events {
		events[i].At = events[i].At.Add(time.Duration(i+1-len(events)) * time.Minute)
	}
	return events
}

func badRelease(s *shop) {
	const cause = "events_refused/invalid_time"
	s.open()
	s.sendZoneless(s.events(100, "DELIVERED", -2*time.Hour))
	s.expectWarning(cause)
	s.send(kafka.JavaPartition, s.events(600, "ASSIGNED", -time.Hour)[100:]) // after the rollback
	s.whileDown(func() { require.NoError(s.T, s.workers[0].WipeDisk()) })
	w := s.expectWarning(cause)
	require.EqualValues(s.T, 100, w.Count)

	s.exits(1, "reread", s.topic) // too early
	require.EqualValues(s.T, 100, s.expectWarning(cause).Count)
	s.useProfile(`{zone: "Z"}`)
	s.roll(s.workers, s.flags...)
	for range 2 {
		s.repair(w, 1)
		s.expectRepaired(cause)
	}
}

func smallShop(s *shop) {
	const cause = "events_refused/invalid_time"
	s.partitions = 12
	require.NoError(s.T, s.Client.AddPartitions(s.T.Context(), s.topic, s.partitions))
	s.start()
	s.sendZoneless(everyMinute(s.events(480, "CREATED", -20*time.Minute)))
	w := s.expectWarning(cause)
	require.EqualValues(s.T, 480, w.Count)
	s.repair(w, 3) // without a fix of the profile, so reconcile has to count them
	s.expectRepaired(cause)
}

// age evicts the deliveries that ended 96 hours ago in every partition of the input. The first day
// of an input is measured by its record timestamps, so this must precede the republished events.
func (s *shop) age() {
	for p := range int32(4) {
		_, err := s.Client.Produce(s.T.Context(), kafka.Record{Topic: s.Prefix + "delivery-events", Partition: p, Timestamp: s.began.Add(-100 * time.Hour)})
		require.NoError(s.T, err)
	}
	s.open()
	s.send(kafka.JavaPartition, s.events(100, "DELIVERED", -60*time.Hour))
	s.expectExact()
}

// sendBacklog sends old events with current record timestamps, as a connector does.
func (s *shop) sendBacklog(events []chaos.Event) {
	records := s.records(kafka.JavaPartition, events)
	for i := range records {
		records[i].Timestamp = time.Now()
	}
	s.produce(records, events)
}

// The backlog has the earlier events of deliveries whose end was counted and evicted, which a replay
// would revive, and deliveries that are unknown.
func connectorBacklog(s *shop) {
	s.age()
	s.send(kafka.JavaPartition, s.events(200, "PICKED_UP", -time.Hour)[150:])
	s.expectExact()
	s.sendBacklog(slices.Concat(s.events(100, "ASSIGNED", -70*time.Hour), s.events(270, "CREATED", -70*time.Hour)[200:]))
	s.uncounted = slices.DeleteFunc(s.uncounted, func(e chaos.Event) bool { return e.Status == "ASSIGNED" }) // endings have no timeline
	s.expectExact()
}

func closingDuringOutage(s *shop) {
	s.age()
	s.command("close", "D-150", "--status=CANCELLED", "--reason=looks stuck", "--by=desk")
	s.oracle.Acknowledged(s.events(151, "CANCELLED", -60*time.Hour)[150])
	s.sendBacklog(s.events(270, "CREATED", -70*time.Hour)[200:])
	s.expectExact()
}

func tableLosesRows(s *shop) {
	const cause = "events_lost/rows_missing"
	ctx, table := s.T.Context(), s.Prefix+"latest-delivery-table"
	s.open()
	head, err := s.Client.Ends(ctx, table, kafka.Uncommitted)
	require.NoError(s.T, err)
	s.send(kafka.JavaPartition, s.events(300, "PICKED_UP", -time.Hour)[200:])
	s.expectExact()
	s.whileDown(func() {
		require.NoError(s.T, s.Client.Configure(ctx, table, map[string]string{"cleanup.policy": "delete"}))
		harness.Eventually(s.T, "the first rows are deleted", func() (string, bool) {
			for p, offset := range head {
				if err := s.Client.DeleteRecords(ctx, table, int32(p), offset); err != nil {
					return err.Error(), false
				}
			}
			return "", true
		})
		require.NoError(s.T, s.Client.Configure(ctx, table, map[string]string{"cleanup.policy": "compact"}))
		for _, one := range s.workers {
			require.NoError(s.T, one.WipeDisk())
		}
	})
	w := s.await("all rows are missed", cause, func(j *checkedResponse) bool { return j.current && j.warning != nil && j.warning.Count == 200 }).warning
	s.repair(w, 2)
	s.expectRepaired(cause)
}

// One partition of the input aborts a transaction just before its coordinator commits it.
func halfCommit(s *shop) {
	const cause = "events_lost/transaction_lost"
	s.Cluster = harness.ClusterAt(s.proxy.Address())
	s.open()
	var struck atomic.Bool
	s.proxy.Judge(func(f proxy.Frame) proxy.Verdict {
		if f.API == proxy.EndTxn && !f.Answer && bytes.Contains(f.Body, []byte(s.group)) && !struck.Load() {
			aborted, err := s.Client.AbortOpen(s.T.Context(), s.Prefix+"delivery-events", 0)
			if err != nil {
				s.T.Error(err) // not in the goroutine of the test
			}
			struck.CompareAndSwap(false, aborted)
		}
		return proxy.Pass
	})
	deliver(s)
	harness.Eventually(s.T, "a transaction was split", func() (string, bool) { return "", struck.Load() })
	// The loss shows with the next event that takes the same path.
	s.send(kafka.JavaPartition, s.events(200, "ASSIGNED", -30*time.Minute)[100:])
	s.repair(s.expectWarning(cause), 1)
	s.expectRepaired(cause)
}

func removeSource(s *shop) {
	const cause = "events_skipped/source_removed"
	other := s.Prefix + "parcels"
	require.NoError(s.T, s.Client.CreateTopics(s.T.Context(), kafka.Topic{Name: other, Partitions: 1}))
	both, without := "--sources="+other+","+s.topic, "--sources="+other
	s.flags = []string{both}
	s.open()
	hashes := func() (all []string) {
		for _, one := range s.workers {
			m, err := one.Metrics(s.T.Context())
			require.NoError(s.T, err)
			for series := range m {
				if strings.HasPrefix(series, "deliverystat_settings_info{") {
					all = append(all, series)
				}
			}
		}
		return all
	}
	require.Equal(s.T, hashes()[0], hashes()[1])
	s.roll(s.workers[:1], without)
	require.NotEqual(s.T, hashes()[0], hashes()[1])
	s.roll(s.workers[1:], without)
	s.await("a source without unread records is removed silently", "", func(j *checkedResponse) bool {
		return j.current && len(j.Warnings) == 0 && len(j.AsOf.Sources) == 1
	})

	deliver(s)
	require.EqualValues(s.T, 100, s.expectWarning(cause).Count)
	s.roll(s.workers, both)
	s.expectRepaired(cause)

	s.roll(s.workers, without)
	retired := s.records(kafka.JavaPartition, s.events(5, "RETURNING", 0))
	s.produce(retired, nil)
	s.repair(s.expectWarning(cause), 1)
	s.produce(retired, nil)
	s.expectRepaired(cause)
}

func wrongZone(s *shop) {
	s.useProfile("{zone: Asia/Seoul}")
	s.start()
	events := everyMinute(s.events(90, "CREATED", 0))
	s.sendZoneless(events)
	w := s.expectWarning("event_time_shifted/zone")
	require.Contains(s.T, w.Detail, "9:00 hours behind")
	require.Contains(s.T, w.Detail, "correct zone in the profile, restart, and run deliverystat reread "+s.topic)

	s.repair(&replica.Warning{Detail: w.Detail[strings.LastIndex(w.Detail, "deliverystat "):]}, 1)
	// The acknowledgment accepts the wrong times, so the oracle must not judge these responses.
	for _, one := range s.replicas {
		harness.Eventually(s.T, "the warning is acknowledged", func() (string, bool) {
			counts, err := one.Counts(s.T.Context(), "")
			return fmt.Sprint(counts.Warnings, err), err == nil && len(counts.Warnings) == 0
		})
	}

	const changed = "profile_changed/profile_changed"
	s.useProfile(`{zone: "Z"}`)
	s.roll(s.workers, s.flags...)
	s.repair(s.await("responses ask for a reread", changed, func(j *checkedResponse) bool { return j.warning != nil }).warning, 1)
	s.expectRepaired(changed)
}

func quietNight(s *shop) {
	s.useProfile("{except: {status: [PING]}}")
	s.open()
	s.send(kafka.JavaPartition, s.events(100, "DELIVERED", -9*time.Hour))
	s.produce(s.records(kafka.JavaPartition, everyMinute(s.events(480, "PING", 0))), nil)
	s.expectExact()
	s.roll(s.workers, s.flags...)
	s.expectExact()
	counts, err := s.replicas[2].Counts(s.T.Context(), "")
	require.NoError(s.T, err)
	require.Equal(s.T, s.began.Add(-9*time.Hour).UTC().Format(time.RFC3339), counts.AsOf.Sources[0].EventTime)
	m, err := s.replicas[2].Metrics(s.T.Context())
	require.NoError(s.T, err)
	require.Equal(s.T, s.began.Add(-9*time.Hour).Unix(), m.By("deliverystat_source_newest_event_timestamp_seconds", "source")[s.topic])
}
