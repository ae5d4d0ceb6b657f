package model

// Claim records who is handling a live delivery, and in which status.
type Claim struct {
	By    string // the name of the person or system
	Note  string
	At    int64 // when it was claimed, in Unix nanoseconds
	Until int64 // the end of a snooze, in Unix nanoseconds, or None

	// The delivery's status when it was claimed, and the start of that status.
	Status Status
	Since  int64
}

// Holds reports whether the claim still applies to a delivery that entered status at since. A claim
// ends with the next status. A late event can only move since earlier.
func (t *Claim) Holds(status Status, since int64) bool {
	return t.Status == status && since <= t.Since
}
