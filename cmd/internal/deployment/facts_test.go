package deployment_test

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/deployment"
	"deliverystat/codecs/stored"
	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/notify"
	"deliverystat/operations/exit"
)

func TestTheFactsFollowTheSettings(t *testing.T) {
	state, err := newAcme(t).Read(t.Context())

	require.NoError(t, err)
	require.Equal(t, "scans", state.Facts.Input)
	require.Equal(t, "Asia/Seoul", state.Facts.Now.Location().String())
	require.EqualError(t, state.DeskErr, "topic shared-desk does not exist")
}

func TestBothTablesAreRequired(t *testing.T) {
	for _, table := range []string{"acme-latest-delivery-table", "acme-count-per-status-table"} {
		a := newAcme(t)
		require.NoError(t, a.Cluster.Admin.DeleteTopic(table))

		_, err := a.Read(t.Context())

		require.ErrorContains(t, err, table)
		require.Equal(t, exit.Usage, exit.Code(err))
	}
}

func TestASourceIsReadUntilItsOldestUnreadRecordOrThatOfTheInput(t *testing.T) {
	a := newAcme(t)
	now := time.Now().Truncate(time.Second)
	checkpoint := &sarama.Record{Key: []byte(model.CheckpointRowKey), Value: stored.AppendCountsCheckpointRow(nil, &model.CountsCheckpointRow{})}
	require.NoError(t, a.write(t, "acme-count-per-status-table", 0, now, checkpoint).Commit(t.Context()))
	require.NoError(t, a.write(t, "scans", 1, now.Add(-time.Hour), &sarama.Record{}).Commit(t.Context()))
	for partition, age := range []time.Duration{time.Minute, 3 * time.Hour, 2 * time.Hour} {
		require.NoError(t, a.write(t, "orders", int32(partition), now.Add(-age), &sarama.Record{}).Commit(t.Context()))
	}

	state, err := a.Read(t.Context())

	require.NoError(t, err)
	for source, want := range map[string]time.Duration{"": time.Hour, "orders": 3 * time.Hour, "returns": time.Hour} {
		require.Equal(t, want, now.Sub(state.Facts.ReadUntil(source)), source)
	}
}

func TestWhichBacklogPausesNotifications(t *testing.T) {
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		behind map[string]time.Duration
		want   []string
	}{
		"a short lag":          {map[string]time.Duration{"orders": 4 * time.Minute}, nil},
		"one source":           {map[string]time.Duration{"returns": 6 * time.Minute}, []string{"returns"}},
		"the input delays all": {map[string]time.Duration{"": time.Hour, "orders": time.Hour, "returns": time.Hour}, []string{"scans"}},
	} {
		facts := &warnings.Facts{
			Counts: &model.Counts{Sources: []string{"orders", "returns"}}, Now: now,
			ReadUntil: func(source string) time.Time { return now.Add(-test.behind[source]) },
		}
		var got []string
		for _, pause := range deployment.WaitsOf(facts, "scans").Pauses {
			if pause.Cause == notify.Backlog {
				got = append(got, pause.Topic)
			}
		}
		require.Equal(t, test.want, got, name)
	}
}
