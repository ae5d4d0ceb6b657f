//go:build e2e

package upgrade_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/counting/replacement"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// misreadingProfile takes the order for the delivery, and the planned status for the real one, where an event has them.
const misreadingProfile = `name: misreading
event:
  event_id: event_id
  delivery_id: [order_id, delivery_id]
  status: [planned, status]
  occurred_at: occurred_at
`

// rereadAndNotify stores what releases have since 0.5.0: replacements in the input, the past of a source, and notifications.
//
// The source has sent for three days and has been silent since. Only its stored past explains the warning source_silent.
// The captured deliveries are long overdue by the wall clock.
func rereadAndNotify(d *harness.Deployment, in *installation, r *replica.Replica) {
	const last = 72 // hours until the newest event
	source := d.Topic("orders")
	event := func(id, status string, hours float64, more ...string) kafka.Record {
		record := in.happened(id, status, hours, more...)
		record.Topic, record.Partition = source, 0
		return record
	}
	restartWith := func(flags ...string) {
		code, err := r.Stop()
		require.NoError(d.T, err)
		require.Zero(d.T, code)
		r.SetFlags(append(flags, "--session-timeout=6s", "--allow-unsafe")...)
		require.NoError(d.T, r.Start())
		harness.AwaitReady(d.T, r)
	}
	requireLive := func(want ...string) {
		d.AwaitSources(in.Sources)
		d.CountsAtEnd(r)
		live := gjson.GetBytes(ask(d.T, r, "deliveries?status=CREATED&order=id"), "deliveries.#.delivery_id")
		require.Equal(d.T, `["`+strings.Join(want, `","`)+`"]`, live.Raw)
	}

	records := []kafka.Record{
		event("stays-stuck", "CREATED", last-6),
		event("gets-delivered", "CREATED", last-6),
		event("wrong-id", "CREATED", last-6, "order_id", "O-1"),
		event("wrong-status", "CREATED", last-2, "planned", "DELIVERED"),
	}
	for i := range 2 * last {
		id, hours := fmt.Sprint("parcel-", i), float64(i)/2
		records = append(records, event(id, "CREATED", hours+0.25), event(id, "DELIVERED", hours+0.5))
	}
	slices.SortStableFunc(records, func(a, b kafka.Record) int { return a.Timestamp.Compare(b.Timestamp) })
	profile := filepath.Join(d.T.TempDir(), "misreading.yaml")
	require.NoError(d.T, os.WriteFile(profile, []byte(misreadingProfile), 0o600))
	restartWith("--sources=" + source + "=" + profile)
	d.Produce(records...)
	requireLive("O-1", "gets-delivered", "stays-stuck")

	restartWith(in.Serve...)
	harness.AwaitWarningTypes(d.T, r, scenario.ProfileChanged, scenario.SourceSilent)
	d.MustRun([]string{"reread"}, "--sources="+source)
	harness.AwaitWarningTypes(d.T, r, scenario.SourceSilent)
	requireLive("gets-delivered", "stays-stuck", "wrong-id", "wrong-status")
	in.Replaced = true

	d.CreateTopics("--notify", "--partitions="+strconv.Itoa(int(in.Partitions)))
	in.Serve = append(in.Serve, "--notify", "--stuck-after=3h")
	restartWith(in.Serve...)
	notified := func(id, state, reason string, dueHours int) string {
		return notificationLine(&notifications.Notification{
			DeliveryID: id, Kind: "stuck", State: state, Reason: reason, DueAt: in.start.Add(time.Duration(dueHours) * time.Hour),
		})
	}
	in.Notified = []string{
		notified("stays-stuck", notifications.Raised, "time_in_status", last-3),
		notified("gets-delivered", notifications.Raised, "time_in_status", last-3),
		notified("wrong-id", notifications.Raised, "time_in_status", last-3),
	}

	// A release that misses the open notifications raises stays-stuck again, and clears nothing.
	in.next(event("gets-delivered", "DELIVERED", last+1), event("wrong-id", "PICKED_UP", last+2))
	in.NotifiedNext = []string{
		notified("gets-delivered", notifications.Cleared, "closed", last-3),
		notified("wrong-id", notifications.Cleared, "status_changed", last-3),
		notified("wrong-status", notifications.Raised, "time_in_status", last+1),
	}
}

// notificationLine returns the part of a notification that does not depend on the wall clock.
func notificationLine(n *notifications.Notification) string {
	return strings.Join([]string{n.DeliveryID, n.Kind, n.State, n.Reason, n.DueAt.UTC().Format(time.RFC3339)}, " ")
}

// requireNotifications waits until the topic has the notifications in want, and requires that it has no others. Only release 0.5.0
// waits for the sparse source, so later releases also raise what is due by the wall clock, but not as safe.
// Reading the topic also checks that each cleared record repeats the ID of its raised one.
func (in *installation) requireNotifications(d *harness.Deployment, want ...[]string) {
	d.T.Helper()
	all := slices.Concat(want...)
	if len(all) == 0 {
		return
	}
	var got []string
	harness.Eventually(d.T, fmt.Sprintf("the notifications are %q", all), func() (string, bool) {
		log, err := notifications.Read(d.T.Context(), d.Client, d.Topic("delivery-notifications"))
		require.NoError(d.T, err)
		got = nil
		for i := range log.All {
			n := &log.All[i]
			byWallClock := n.State == notifications.Raised && !n.Safe && n.JudgedAt.After(day.AddDate(0, 0, 7)) // after all events
			if slices.Contains(all, notificationLine(n)) || !byWallClock {
				got = append(got, notificationLine(n))
			}
		}
		return fmt.Sprintf("%q", got), len(got) >= len(all)
	})
	require.ElementsMatch(d.T, all, got)
}

// requireReplacementsApply requires that the stored replacements are read as their release read them: without them, a
// recount of the input has the deliveries of the wrong profile. The stored profile must not look like a changed one either.
func (in *installation) requireReplacementsApply(d *harness.Deployment, r *replica.Replica) {
	d.T.Helper()
	if !in.Replaced {
		return
	}
	input, err := d.Client.ReadAll(d.T.Context(), d.Events())
	require.NoError(d.T, err)
	require.True(d.T, slices.ContainsFunc(slices.Concat(input...), isReplacement), "the input has a replacement")
	d.MustRun([]string{"verify"}, "--from=events")
	require.Equal(d.T, []string{scenario.SourceSilent}, harness.WarningTypesIn(d.T, ask(d.T, r, "counts")))
}

func isReplacement(record kafka.Record) bool { return replacement.Is(record.Value) }
