//go:build e2e

package service_test

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// withKey returns r as the Java client sends it with another key.
func withKey(r kafka.Record, key string) kafka.Record {
	r.Key, r.Partition = []byte(key), kafka.JavaPartition([]byte(key), harness.Partitions)
	return r
}

// openQuotedAndClosePlain sends 100 deliveries from two producers, of which the first serializes its keys as JSON.
func openQuotedAndClosePlain(d *harness.Deployment) {
	for _, id := range numbered("D-", 100) {
		d.Produce(withKey(d.Record(id, "CREATED", 0), strconv.Quote(id)), d.Record(id, "DELIVERED", 60))
	}
}

func TestQuotedAndPlainKeysGiveOneRow(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	openQuotedAndClosePlain(d)
	for _, id := range numbered("L-", 30) {
		d.Produce(withKey(d.Record(id, "CREATED", 0), fmt.Sprintf(`{"schema":{"type":"string"},"payload":%q}`, id)))
	}

	r := d.Serve("one")
	harness.AwaitReady(t, r)

	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 30}, Live: 30, Closed: map[string]int64{"DELIVERED": 100}}, r)
	require.Empty(t, d.CountsAtEnd(r).Warnings)
	require.Empty(t, d.DeadLetters())
	diagnose(d, "verify --from=events", 0, "no difference")
	diagnose(d, "explain D-7", 0, "CREATED", "DELIVERED", "the table agrees")
	diagnose(d, "reread", 0, "published 0 events")

	// A correction has the most frequent form of key, and goes to the partition of the row.
	for _, id := range numbered("L-", 5) {
		d.MustRun([]string{"close"}, id, "--status=CANCELLED", "--by=kim", "--reason=duplicate")
	}
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 25}, Live: 25, Closed: map[string]int64{"DELIVERED": 100, "CANCELLED": 5}}, r)
	diagnose(d, "verify --from=events", 0, "no difference")
}

func TestATombstoneWithAWrappedKeyFollowsItsDelivery(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	const profile = "name: rows\nevent: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, deleted: remove}\n"
	d.Flags = []string{"--profile=" + d.WriteFile("rows.yaml", profile)}
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	for _, id := range numbered("D-", 50) {
		d.Produce(d.Record(id, "CREATED", 0))
	}
	for _, id := range numbered("D-", 20) {
		d.Produce(withKey(kafka.Record{Topic: d.Events()}, fmt.Sprintf(`{"delivery_id":%q}`, id)))
	}

	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 30}, Live: 30}, r)
	require.Empty(t, d.CountsAtEnd(r).Warnings)
	diagnose(d, "verify --from=events", 0, "no difference")
	diagnose(d, "reread", 0, "published 0 events")
}

func TestATableThatCannotForwardWarnsOfTwoFormsOfKey(t *testing.T) {
	t.Parallel()
	d := harness.InstallWithUsersInput(t)
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	for _, id := range numbered("Q-", 20) {
		d.Produce(withKey(d.Record(id, "CREATED", 0), strconv.Quote(id)))
	}
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 20}, Live: 20}, r)
	require.Empty(t, d.CountsAtEnd(r).Warnings, "one form is no fault")

	openQuotedAndClosePlain(d)

	warnings := d.CountsAtEnd(r).Warnings
	require.Len(t, warnings, 1)
	require.Equal(t, []string{"events_misplaced", "mixed_keys"}, []string{warnings[0].Type, warnings[0].Reason})
	diagnose(d, "status --allow-unsafe", 1, "counted twice", "rebuild with that topic as a source")
	diagnose(d, "verify --from=events", 0, "no difference")

	rebuilt := harness.Install(t)
	rebuilt.Flags = []string{"--sources=" + d.Events()}
	second := rebuilt.Serve("one")
	harness.AwaitReady(t, second)
	rebuilt.AwaitSources(map[string]int32{d.Events(): harness.Partitions})
	rebuilt.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 20}, Live: 20, Closed: map[string]int64{"DELIVERED": 100}}, second)
	require.Empty(t, rebuilt.CountsAtEnd(second).Warnings)
}

// The keys are order IDs in quotes, so they say nothing about the form of a delivery's key.
func TestAnImportCopiesNoFormFromForeignKeys(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	for _, id := range numbered("D-", 200) {
		d.Produce(withKey(d.Record(id, "CREATED", 0), strconv.Quote("order of "+id)))
	}
	rows := "delivery_id,status,occurred_at\n"
	for _, id := range numbered("I-", 20) {
		rows += id + ",ASSIGNED," + harness.BaseTime.Format(time.RFC3339) + "\n"
	}

	d.MustRun([]string{"import"}, d.WriteFile("open.csv", rows), "--by=kim", "--reason=start")
	r := d.Serve("one")
	harness.AwaitReady(t, r)

	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 200, "ASSIGNED": 20}, Live: 220}, r)
	require.Empty(t, d.DeadLetters())
	log, err := d.Client.ReadAll(t.Context(), d.Events())
	require.NoError(t, err)
	require.True(t, slices.ContainsFunc(slices.Concat(log...), func(r kafka.Record) bool { return string(r.Key) == "I-0" }))
	diagnose(d, "verify --from=events", 0, "no difference")
}
