package desk

import (
	"errors"
	"fmt"
)

// ErrStale is the error of taking a delivery on a replica that is behind. The delivery may have
// its next status already, and then no other replica would show it as taken.
var ErrStale = errors.New("this replica is behind and may not know the present status of the delivery: nothing was saved")

// Refusal is the error of a change that is not accepted. Field names what is wrong with it.
type Refusal struct{ Field, Reason string }

// Error implements error.
func (r *Refusal) Error() string { return r.Field + ": " + r.Reason }

func refuse(field, format string, args ...any) error {
	return &Refusal{field, fmt.Sprintf(format, args...)}
}

// TakenError is the error of a change to a delivery that somebody else has.
type TakenError struct{ Taken Taken }

// Error implements error.
func (e *TakenError) Error() string { return "it is taken by " + e.Taken.By }

// UnconfirmedError is the error of a change that Kafka did not confirm in time.
type UnconfirmedError struct {
	Maybe bool // it may have been saved all the same: what is in force next tells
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

// Unwrap returns what went wrong last.
func (e *UnconfirmedError) Unwrap() error { return e.Cause }
