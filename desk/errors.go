package desk

import (
	"errors"
	"fmt"
)

// ErrStale is the error of claiming a delivery on a stale replica. The delivery may already have
// its next status, and then no other replica would show the claim.
var ErrStale = errors.New("this replica is stale and may not know the current status of the delivery: nothing was saved")

// Refusal is a rejection: the error of an invalid change. Field names the invalid field of the request.
// Reason is a complete clause, which can be shown without Field.
type Refusal struct{ Field, Reason string }

// Error implements error.
func (r *Refusal) Error() string { return r.Field + ": " + r.Reason }

func reject(field, format string, args ...any) error {
	return &Refusal{field, fmt.Sprintf(format, args...)}
}

// TakenError is the error of a change to a delivery that somebody else has claimed.
type TakenError struct{ Taken Taken }

// Error implements error.
func (e *TakenError) Error() string { return "the delivery is claimed by " + e.Taken.By }

// UnconfirmedError is the error of a change that Kafka did not confirm in time.
type UnconfirmedError struct {
	Maybe bool // it may still have been saved: read the state again to find out
	Cause error
}

// Error implements error.
func (e *UnconfirmedError) Error() string {
	text := "Kafka did not confirm the change in time, and nothing was saved"
	if e.Maybe {
		text = "Kafka did not confirm the change in time, and it is not known whether it was saved"
	}
	if e.Cause != nil {
		text += ": " + e.Cause.Error()
	}
	return text
}

// Unwrap returns the last error.
func (e *UnconfirmedError) Unwrap() error { return e.Cause }
