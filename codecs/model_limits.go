package codecs

import (
	"strings"
	"time"
)

// Limits say how long a delivery may be in a live status before it is stuck. They are
// not changed once they are in use.
type Limits struct {
	// Status has the limit of each status for deliveries that no rule of Where is about.
	// A status without an entry, or with 0, has none.
	Status map[Status]time.Duration
	// Where has the limits for single values of dimensions. The last one that is about a
	// delivery decides.
	Where []ValueLimit
}

// ValueLimit is the limit of a status for the deliveries with one value of a dimension, in
// whatever letter case: a person has typed it.
type ValueLimit struct {
	Status    Status
	Dimension Attribute
	Value     string
	After     time.Duration // 0: none
}

// Of returns how long a delivery with these attributes may be in a status; 0 for ever.
func (l *Limits) Of(status Status, attributes *[NumAttributes]string) time.Duration {
	for i := len(l.Where) - 1; i >= 0; i-- {
		if w := &l.Where[i]; w.Status == status && strings.EqualFold(attributes[w.Dimension], w.Value) {
			return w.After
		}
	}
	return l.Status[status]
}

// Least returns the shortest limit that any delivery in a status has, 0 if there is none,
// and whether all of them have that one.
func (l *Limits) Least(status Status) (least time.Duration, same bool) {
	least, same = l.Status[status], true
	for _, w := range l.Where {
		if w.Status != status || w.After == least {
			continue
		}
		same = false
		if least == 0 || w.After != 0 && w.After < least {
			least = w.After
		}
	}
	return least, same
}
