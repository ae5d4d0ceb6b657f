package audit_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/inspect/audit"
)

// verify exits with 3 for a timeout, and with 1 for a finding.
func TestATimeoutIsAFindingOnlyAfterTheWholeTableWasRead(t *testing.T) {
	t.Parallel()
	topics := model.Topics{DeliveryTable: "rows", CountsTable: "counts"}
	fake := kafkatest.Start(t, kfake.SeedTopics(2, "rows"), kfake.SeedTopics(1, "counts"))
	cluster, err := kafka.NewCluster(kafka.ClientConfig{Brokers: fake.ListenAddrs(), ClientID: "test"}, "rows")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	source := &audit.Source{Client: cluster, Topics: topics}

	for finding, read := range map[string]func(context.Context) (any, error){
		"waiting for the counts: ": func(ctx context.Context) (any, error) { return source.Published(ctx) },
		"the counts are at 7":      func(ctx context.Context) (any, error) { return source.Rows(ctx, []int64{7, 3}) },
	} {
		readFor := func(timeout time.Duration) error {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			_, err := read(ctx)
			return err
		}

		require.ErrorIs(t, readFor(0), context.DeadlineExceeded, finding)
		// On a busy machine, even an empty table may not be read in time.
		err := context.DeadlineExceeded
		for timeout := 100 * time.Millisecond; timeout < 20*time.Second && errors.Is(err, context.DeadlineExceeded); timeout *= 2 {
			err = readFor(timeout)
		}
		require.ErrorContains(t, err, finding)
		require.NotErrorIs(t, err, context.DeadlineExceeded)

		interrupted, interrupt := context.WithCancel(t.Context())
		time.AfterFunc(100*time.Millisecond, interrupt)
		_, err = read(interrupted)
		require.ErrorIs(t, err, context.Canceled, "an interrupt is no finding, whenever it comes")
	}
}
