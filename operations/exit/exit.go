// Package exit maps errors to process exit codes. An operation attaches the code, because only it knows whose
// fault an error is.
package exit

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"

	"github.com/IBM/sarama"
)

// The exit codes.
const (
	OK          = 0
	CheckFailed = 1 // a check failed, or an unexpected error
	Usage       = 2 // invalid usage, configuration or topics
	Unreachable = 3 // Kafka, or a replica, could not be reached
)

type coded struct {
	error
	code int
}

func (c coded) Unwrap() error { return c.error }

// With attaches an exit code to err. It returns nil if err is nil.
func With(code int, err error) error {
	if err == nil {
		return nil
	}
	return coded{err, code}
}

// Code returns the exit code of err: OK if it is nil, Unreachable for any connection
// failure or timeout, otherwise the code attached by With, or CheckFailed if there is none.
func Code(err error) int {
	switch c, hasCode := errors.AsType[coded](err); {
	case err == nil:
		return OK
	case isUnreachable(err):
		return Unreachable
	case hasCode:
		return c.code
	default:
		return CheckFailed
	}
}

// isUnreachable reports whether err means that a broker or replica did not respond in time. That can happen on
// any request, and needs its own code: with CheckFailed, a broker failure during verify would look like a
// mismatch.
func isUnreachable(err error) bool {
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		return failed.Op != "listen" // a listen error concerns a local address
	}
	return slices.ContainsFunc([]error{
		io.EOF, context.DeadlineExceeded,
		sarama.ErrOutOfBrokers, sarama.ErrControllerNotAvailable, sarama.ErrNotConnected,
		sarama.ErrBrokerNotAvailable, sarama.ErrLeaderNotAvailable, sarama.ErrConsumerCoordinatorNotAvailable, sarama.ErrRequestTimedOut,
	}, func(target error) bool { return errors.Is(err, target) })
}
