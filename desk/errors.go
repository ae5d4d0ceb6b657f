package desk

import (
	"errors"
	"fmt"
)

// ErrStale is the error of claiming a delivery on a stale replica. The delivery may already have
// its next status, and then no other replica would show the claim.
var ErrStale = errors.New("this replica is stale and may not know the current status of the delivery: nothing was saved")

// The errors of a change to a delivery that does not allow it.
var (
	ErrRecovering = errors.New("this replica is still recovering its tables")
	ErrNotLive    = errors.New("not live: only a live delivery can be claimed")
	ErrNotFound   = errors.New("the delivery is neither live nor recently closed")
)

// ErrNoBatch means that a batch has changed nothing, or that its records were deleted.
var ErrNoBatch = errors.New("no change is stored under this batch ID: batches are kept for up to a day")

// AuthorError is the error of taking back a note or a batch of another person.
type AuthorError struct{ Author string }

// Error implements error.
func (e *AuthorError) Error() string { return "only its author, " + e.Author + ", can take it back" }

// NotesFullError is the error of a note for which there is no room.
type NotesFullError struct{ Reason string }

// Error implements error.
func (e *NotesFullError) Error() string { return "the note was not saved: " + e.Reason }

// OutdatedError is the error of saving over a calendar that has changed since its sender read it.
type OutdatedError struct{ Version int64 }

// Error implements error.
func (e *OutdatedError) Error() string {
	return fmt.Sprintf("this calendar has changed since version %d: read /v1/rules again", e.Version)
}

// Refusal is a rejection: the error of an invalid change. Field names the invalid field of the request.
// Reason is a complete clause, which can be shown without Field.
type Refusal struct{ Field, Reason string }

// Error implements error.
func (r *Refusal) Error() string { return r.Field + ": " + r.Reason }

func reject(field, format string, args ...any) error {
	return &Refusal{field, fmt.Sprintf(format, args...)}
}

// ClaimedError is the error of a change to a delivery that somebody else has claimed.
type ClaimedError struct{ Claim Claim }

// Error implements error.
func (e *ClaimedError) Error() string { return "the delivery is claimed by " + e.Claim.By }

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
