//go:build e2e

package service_test

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// The profile takes the event time from the record, so a copy with another timestamp must still be the same event.
func TestAForwardedEventKeepsItsTime(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, after map[string]string // settings of the input, before and after the event is written
		kept          bool              // the copy has the timestamp of the original
	}{
		"CreateTime":                 {kept: true},
		"LogAppendTime":              {before: map[string]string{"message.timestamp.type": "LogAppendTime"}},
		"old timestamps are refused": {after: map[string]string{"message.timestamp.before.max.ms": "60000"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := harness.Install(t)
			d.Flags = []string{"--profile=" + d.WriteFile("undated.yaml", "name: undated\nevent: {delivery_id: id, status: status, occurred_at: $record}\n")}
			configure := func(settings map[string]string) {
				if settings != nil {
					require.NoError(t, d.Client.Configure(t.Context(), d.Events(), settings))
				}
			}
			configure(c.before)
			id := idIn(2, 0)
			d.Produce(kafka.Record{
				Topic: d.Events(), Partition: 5, Value: fmt.Appendf(nil, `{"id":%q,"status":"CREATED"}`, id),
				Timestamp: harness.BaseTime, Headers: []kafka.Header{{Key: "trace", Value: []byte("t1")}},
			})
			configure(c.after)

			r := d.Serve("one")
			harness.AwaitReady(t, r)

			counts := d.CountsAtEnd(r)
			log, err := d.Client.ReadAll(t.Context(), d.Events())
			require.NoError(t, err)
			original, forwarded := log[5][0], log[2][0]
			require.Nil(t, forwarded.Key)
			require.Equal(t, "t1", harness.Header(forwarded, "trace"))
			require.Equal(t, c.kept, forwarded.Timestamp.Equal(original.Timestamp))
			eventTime, err := time.Parse(time.RFC3339Nano, counts.AsOf.EventTime)
			require.NoError(t, err)
			require.Equal(t, original.Timestamp.UnixMilli(), eventTime.UnixMilli())
			diagnose(d, "verify --from=events", 0, "no difference: 1 live")
			diagnose(d, "explain "+id, 0, `/5/0 .* applied`, "the table agrees")
			diagnose(d, "reread "+d.Events(), 0, "published 0 events")
		})
	}
}

// The processors have the ACLs that `topics acls` prints, but at first and in the end not Write on the input.
func TestForwardingNeedsTheACLToWriteTheInput(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	d := harness.NewDeploymentOn(t, s.Cluster)
	d.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
	printed := harness.ACLs(d, "works")
	write := kafka.Permission{User: "works", Operation: "Write", Kind: "Topic", Name: d.Events()}
	withoutWrite := slices.DeleteFunc(slices.Clone(printed), func(p kafka.Permission) bool { return p == write })
	require.Len(t, withoutWrite, len(printed)-1)
	require.NoError(t, s.Client.Allow(t.Context(), withoutWrite...))
	r := d.Serve("works", s.CreateUser("works")...)
	harness.AwaitReady(t, r)
	sendWithoutKey := func(id string) {
		record := d.Record(id, "CREATED", 0)
		record.Key = nil
		d.Produce(record)
	}

	sendWithoutKey("D-1")

	acl := "Write on topic " + d.Events()
	counts := d.CountsAtEnd(r)
	require.Zero(t, counts.Live)
	require.Equal(t, []string{"events_misplaced"}, harness.WarningTypes(counts.Warnings))
	require.Contains(t, counts.Warnings[0].Detail, acl)
	diagnose(d, "dead-letters list --output=json", 0, "not forwarded, because the processors lack the ACL "+acl)

	require.NoError(t, s.Client.Allow(t.Context(), printed...))
	harness.Eventually(t, "the replica notices the ACL", func() (string, bool) {
		log, err := os.ReadFile(r.LogFile())
		require.NoError(t, err)
		return string(log), bytes.Contains(log, []byte("are forwarded from now on"))
	})
	sendWithoutKey("D-2")
	require.EqualValues(t, 1, d.CountsAtEnd(r).Live, "the dead letter is not counted by itself")

	d.MustRun([]string{"reread"})
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 2}, Live: 2}, r)
	require.Empty(t, d.CountsAtEnd(r).Warnings)

	require.NoError(t, s.Client.RevokeOnTopic(t.Context(), write))
	sent := int64(2)
	harness.Eventually(t, "events are rejected again", func() (string, bool) {
		sent++
		sendWithoutKey(fmt.Sprint("D-", sent))
		counts = d.CountsAtEnd(r)
		return fmt.Sprintf("%+v", counts), counts.AsOf.RejectedEvents > 0
	})
	require.Equal(t, sent, counts.Live+counts.AsOf.RejectedEvents)
}
