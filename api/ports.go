package api

import (
	"context"
	"time"

	"deliverystat/model"
)

// Counts provides snapshots of the counts table.
type Counts interface {
	// Snapshot returns the newest complete counts, or nil before the first
	// recovery. Successive snapshots of one replica never have a lower position.
	Snapshot() *model.Counts
	// Wait returns the first snapshot that reaches p, at once if the newest
	// does; else the context's error. p has no topic ID.
	Wait(ctx context.Context, p model.Position) (*model.Counts, error)
}

// Deliveries provides the rows of the delivery table.
type Deliveries interface {
	// Get returns the delivery, or found false if it is neither live nor closed
	// within the window. d then has at most Removed. ready is false before the first recovery.
	// at is what the result reflects: the position of the delivery's partition,
	// the others being -1, or of all partitions if it was not found. So
	// len(at.Next) is always the number of partitions.
	Get(id string) (d model.Delivery, at model.Reflected, found, ready bool)
	// List returns the live deliveries that q asks for, all as of one position
	// that names every partition. ready is false before the first recovery, and
	// if the context ends.
	List(ctx context.Context, q *model.LiveQuery) (page model.LivePage, ready bool)
	// Wait returns nil once Get and List reflect p, at once if it does already, even if
	// the context has ended; else the context's error.
	Wait(ctx context.Context, p model.Position) error
}

// Freshness says how current a position is.
type Freshness interface {
	// Of returns the lag of p in records, negative if unknown, and an upper bound of its age: a
	// response at p reflects everything that read_committed consumers could see that long ago. known is
	// false if there is no such bound yet.
	Of(p model.Position) (lag int64, staleness time.Duration, known bool)
}

// Sources says how current a position is relative to the input and the topics that are
// republished to it.
type Sources interface {
	Of(p model.Position) model.Freshness
}
