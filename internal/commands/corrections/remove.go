package corrections

import (
	"errors"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/base/exit"
	"deliverystat/internal/domain/counting"
	"deliverystat/processors"
)

// UpgradeStep says how a table gets the semantics version in which corrections can remove deliveries and state closing times.
const UpgradeStep = "run deliverystat topics create, and restart the replicas one at a time with --accept-new-meaning (docs/reference/upgrade-notes.md#enable-endings)"

// ErrCannotRemove means that the table would read a removal as a repeat of the status.
var ErrCannotRemove = errors.New("the table's semantics version is older than 4, and cannot remove deliveries: " + UpgradeStep)

// CheckRemovable returns an error unless the table can remove deliveries.
func (t *Table) CheckRemovable() error {
	if counting.Legacy(t.Settings.Rules) {
		return exit.With(exit.Usage, ErrCannotRemove)
	}
	return nil
}

// Removal returns the event that removes a delivery from a partition whose stream time is at. It is dated like a
// closing by hand, so every event up to then leaves the delivery removed, even one that is read for the first time.
// closedAt is kept for its return, if the delivery is closed.
func Removal(s *processors.Settings, at processors.StreamTime, id string, latest *codecs.OrderKey, closedAt int64, mark codecs.Correction) *Record {
	mark.Kind = codecs.CorrectionRemove
	if s.Lifecycle.Terminal(latest.Status) {
		mark.ClosedAt = time.Unix(0, closedAt)
	}
	return closing(s, at, id, latest, latest.Status, &mark)
}
