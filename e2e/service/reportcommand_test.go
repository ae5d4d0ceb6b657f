//go:build e2e

package service_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

func TestReportCountsCommittedSummariesAndRefusesAPeriodWithDeletedOnes(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	topic, today := d.Topic("delivery-summaries"), d.Created.UTC().Truncate(24*time.Hour)
	date := func(daysAgo int) string { return today.AddDate(0, 0, -daysAgo).Format(time.DateOnly) }
	summary := func(id string, daysAgo int) kafka.Record {
		noon := today.AddDate(0, 0, -daysAgo).Add(12 * time.Hour)
		value := fmt.Sprintf(`{"delivery_id":%q,"outcome":"DELIVERED","opened_at":%q,"closed_at":%[2]q}`, id, noon.Format(time.RFC3339))
		return kafka.Record{Topic: topic, Key: []byte(id), Value: []byte(value), Timestamp: noon}
	}
	d.Produce(summary("first", 20), summary("second", 10), summary("third", 5))
	_, err := d.Client.ProduceTransaction(t.Context(), d.Topic("aborts"), false, summary("aborted", 4))
	require.NoError(t, err)
	one := d.Serve("one")
	d.Produce(d.RecordAgo("today", "DELIVERED", time.Minute, ""))
	harness.AwaitReady(t, one)
	d.CountsAtEnd(one)
	_, err = one.Stop()
	require.NoError(t, err)
	figures := func(since string) string {
		got := d.Run([]string{"report"}, "--since="+since, "--output=json")
		require.Zero(t, got.ExitCode, got.Stderr)
		return gjson.Get(got.Stdout, "[total.deliveries,warnings.#.type]").Raw
	}

	require.Equal(t, `[4,["before_data"]]`, figures(date(30)))
	require.Equal(t, `[3,[]]`, figures(date(15)))

	require.NoError(t, d.Client.DeleteRecords(t.Context(), topic, 0, 1))

	refused := d.Run([]string{"report"}, "--since="+date(30))
	require.Equal(t, 2, refused.ExitCode, refused.Stdout)
	require.Contains(t, refused.Stderr, "the earliest possible date is --since="+date(9)+"; for earlier days, query the archive")
	require.Equal(t, 2, d.Run([]string{"report"}, "--since="+date(10)).ExitCode)
	require.Equal(t, `[2,[]]`, figures(date(9)))
}

func TestReportNamesTheMissingACLAndRunsWithThoseOfItsRole(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	d := harness.NewDeploymentOn(t, s.Cluster)
	d.CreateTopics()
	login := s.CreateUser("service")
	require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(d, "service", "--roles=processors,api,corrections")...))
	require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(d, "manager", "--roles=report")...))
	one := d.Serve("one", login...)
	d.Produce(d.RecordAgo("D-1", "DELIVERED", time.Minute, ""))
	harness.AwaitReady(t, one)
	d.CountsAtEnd(one)
	flags := []string{"--since=1d", "--output=json"}

	refused := d.Run([]string{"report"}, slices.Concat(login, flags)...)
	allowed := d.Run([]string{"report"}, slices.Concat(s.CreateUser("manager"), flags)...)

	require.Equal(t, 2, refused.ExitCode, refused.Stderr)
	require.Regexp(t, "missing ACLs: Read on topic "+d.Topic("delivery-summaries")+"; .* run: deliverystat topics acls .*--roles=report\n", refused.Stderr)
	require.Equal(t, `[1,false,[]]`, gjson.Get(allowed.Stdout, "[total.deliveries,as_of.stale,notes]").Raw, allowed.Stderr)
}
