package exit_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/operations/exit"
)

func TestCode(t *testing.T) {
	for _, test := range []struct {
		err  error
		want int
	}{
		{nil, 0},
		{errors.New("counts differ"), 1},
		{exit.With(exit.Usage, errors.New("no such topic")), 2},
		{exit.With(exit.Usage, &net.OpError{Op: "listen", Err: errors.New("address already in use")}), 2},
		{exit.With(exit.Unreachable, errors.New("wrong password")), 3},
		{errors.Join(errors.New("stopped"), &net.OpError{Op: "read", Err: errors.New("connection reset by peer")}), 3},
		{exit.With(exit.Usage, fmt.Errorf("creating topic: %w", sarama.ErrOutOfBrokers)), 3},
		{&sarama.ConsumerError{Err: sarama.ErrLeaderNotAvailable}, 3},
		{fmt.Errorf("reading rows: %w", context.DeadlineExceeded), 3},
	} {
		require.Equal(t, test.want, exit.Code(test.err), "%v", test.err)
	}
}
