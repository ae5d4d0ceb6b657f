package codecs

// Taken says who takes care of a live delivery, and since which state of it.
type Taken struct {
	By    string // the name of the person or system
	Note  string
	At    int64 // when it was taken, in Unix nanoseconds
	Until int64 // leave it alone until then, in Unix nanoseconds; None: without an end

	// The status that the delivery had when it was taken, and since when.
	Status Status
	Since  int64
}

// Holds reports whether t still holds for a delivery that is in status since a time: it ends
// with the next status. A late event can only show that a status began earlier.
func (t *Taken) Holds(status Status, since int64) bool {
	return t.Status == status && since <= t.Since
}
