package counting

import (
	"time"

	"deliverystat/codecs"
)

// ReuseRule says when a closed delivery's ID is used for a new one. It applies from semantics version 4.
type ReuseRule struct {
	Lifecycle *codecs.Lifecycle
	Lateness  time.Duration // --allowed-lateness
}

// ReusableAfter returns the event time up to which every event still belongs to a delivery that closed at closedAt.
func (r ReuseRule) ReusableAfter(closedAt int64) int64 { return AddDuration(closedAt, r.Lateness) }

// StartsDelivery reports whether an event with a status and an event time starts a new delivery after a closing.
// Settlements repeat the outcome for weeks, so that starts none. Scans follow a final status for as long, so
// only the first status starts one then.
func (r ReuseRule) StartsDelivery(outcome codecs.Status, closedAt int64, status codecs.Status, occurredAt int64) bool {
	return status != outcome && occurredAt > r.ReusableAfter(closedAt) && (!r.Lifecycle.Final(outcome) || status == r.Lifecycle.First())
}
