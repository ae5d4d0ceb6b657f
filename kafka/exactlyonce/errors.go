package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// ErrFencedInstance ends Run: another live process has this instance ID, and a restart would fence it in turn.
var ErrFencedInstance = errors.New("another process has the same instance ID")

// errUnknownOutcome marks a commit that may or may not have happened.
var errUnknownOutcome = errors.New("transaction outcome unknown")

// errProducerFailed refuses a commit after a failed transaction, whose error ends the attempt.
var errProducerFailed = errors.New("an earlier transaction has failed")

// errRestart ends an attempt that has stopped cleanly for [Runtime.Restart].
var errRestart = errors.New("restart requested")

// errNoSideTable is a bug in the State.
var errNoSideTable = errors.New("an epoch has side rows, but Config.SideTable is not set")

// Permanent marks an error as not retriable: Run returns it.
func Permanent(err error) error { return &permanentError{err} }

type permanentError struct{ error }

func (e *permanentError) Unwrap() error { return e.error }

func isPermanent(err error) bool {
	return errors.As(err, new(*permanentError)) || errors.Is(err, ErrFencedInstance)
}

// commitError is a failed commit, with the session's member ID for instanceIDInUse.
type commitError struct {
	memberID string
	error
}

func (e *commitError) Unwrap() error { return e.error }

// recordTooLargeError is a bug in the State.
type recordTooLargeError struct {
	topic string
	size  int
}

func (e *recordTooLargeError) Error() string {
	return fmt.Sprintf("record for %s is %d bytes, at most %d are allowed", e.topic, e.size, MaxRecordBytes)
}

// Reasons are the values that Observer.AttemptEnded is given.
func Reasons() []string {
	return []string{"fenced", "unknown_outcome", "recovery", "callback", "group", "broker", "disk", "state", "stalled", "topic", "other"}
}

// stageError names the part of an attempt that an error comes from.
type stageError struct {
	stage string // one of Reasons
	error
}

func (e *stageError) Unwrap() error { return e.error }

func at(stage string, err error) error {
	if err == nil {
		return nil
	}
	return &stageError{stage, err}
}

func reason(err error) string {
	var stage *stageError
	switch {
	case errors.Is(err, ErrFencedInstance), errors.Is(err, sarama.ErrProducerFenced),
		errors.Is(err, sarama.ErrInvalidProducerEpoch), errors.Is(err, sarama.ErrFencedInstancedId),
		errors.Is(err, sarama.ErrUnknownMemberId), errors.Is(err, sarama.ErrIllegalGeneration),
		errors.Is(err, sarama.ErrInvalidTxnState): // the broker or another process has ended the transaction
		return "fenced"
	case errors.Is(err, errUnknownOutcome):
		return "unknown_outcome"
	case errors.As(err, new(*fs.PathError)): // which is a net.Error too
		return "disk"
	case errors.As(err, &stage):
		return stage.stage
	case errors.As(err, new(*kafka.TopicError)):
		return "topic"
	case errors.Is(err, sarama.ErrOutOfBrokers), errors.As(err, new(net.Error)), errors.Is(err, context.DeadlineExceeded):
		return "broker"
	default:
		return "other"
	}
}
