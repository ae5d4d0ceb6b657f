package kafka_test

import (
	"cmp"
	"context"
	"log/slog"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
)

// metadata is a client whose lookups have one result.
type metadata struct {
	sarama.Client

	err error
}

func (m metadata) RefreshMetadata(...string) error { return m.err }

// failFor sends a request that fails for some time, and returns after how many whole seconds the request has ended.
func failFor(client sarama.Client, failure error, lasts time.Duration) (seconds int, err error) {
	began := time.Now()
	return kafka.Result(kafka.Request{Client: client, Topic: "orders"}, func() (int, error) {
		if time.Since(began) >= lasts {
			failure = nil
		}
		return int(time.Since(began).Seconds()), failure
	})
}

func TestACommandWaitsOnlyForWhatAnElectionCanCure(t *testing.T) {
	t.Parallel()
	const down, unknown = syscall.ECONNREFUSED, sarama.ErrUnknownTopicOrPartition
	for name, c := range map[string]struct {
		failure, lookup, want error
		timeout               time.Duration
		seconds               int
	}{
		"a crashed leader":       {failure: down, seconds: 20},
		"a reassigned partition": {failure: unknown, seconds: 20},
		"a missing topic":        {failure: unknown, lookup: unknown, want: unknown},
		"a refused login":        {failure: sarama.ErrSASLAuthenticationFailed, want: sarama.ErrSASLAuthenticationFailed},
		"--timeout":              {failure: down, timeout: 4 * time.Second, want: context.DeadlineExceeded, seconds: 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(c.timeout, time.Hour))
			defer cancel()
			client := kafka.WithRetries(ctx, metadata{err: c.lookup}, slog.New(slog.DiscardHandler))
			seconds, err := failFor(client, c.failure, 20*time.Second)
			require.ErrorIs(t, err, c.want, name)
			require.Equal(t, c.seconds, seconds, name)
		})
	}
}

func TestALastingFaultCostsACommandOneBudgetAndAProbeNone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		command := kafka.WithRetries(t.Context(), metadata{}, slog.New(slog.DiscardHandler))
		var waited []int
		for _, client := range []sarama.Client{metadata{}, command, command} {
			seconds, err := failFor(client, sarama.ErrLeaderNotAvailable, time.Hour)
			require.ErrorIs(t, err, sarama.ErrLeaderNotAvailable)
			waited = append(waited, seconds)
		}
		require.Equal(t, []int{0, 30, 0}, waited)
	})
}
