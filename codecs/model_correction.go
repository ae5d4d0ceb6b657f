package codecs

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"deliverystat/codecs/internal/wire"
)

// The kinds of [Correction], named after the commands that publish them.
const (
	CorrectionReconcile = "reconcile"
	CorrectionClose     = "close"
	// CorrectionRemove keeps a delivery out of all counts for as long as it is the latest event. It usually repeats
	// the delivery's status, which is all that it does before semantics version 4.
	CorrectionRemove = "remove"
	// CorrectionImport marks the user's own events from a file. They count like the originals, so
	// only the input record has the mark.
	CorrectionImport = "import"
)

// Correction says who published an event in place of the system of record, and why.
type Correction struct {
	Kind   string `json:"kind"`
	By     string `json:"by"`
	Reason string `json:"reason"`
	// AsOf is when the status was known to be true: the time of the export, or of the request.
	AsOf time.Time `json:"as_of"`
	// ClosedAt, unless it is zero, is when the delivery got the event's terminal status. It replaces the time that
	// the events give, because the correction must follow them all to be the latest. It is not after the event
	// time, and has no effect before semantics version 4.
	ClosedAt time.Time `json:"closed_at,omitzero"`
	// Estimated means that the system of record has not given ClosedAt, so the delivery is neither on time nor late.
	Estimated bool `json:"estimated,omitempty"`
	// LastEventAt, unless it is zero, is the last known event time of a delivery whose live status the correction
	// repeats. Its silence still counts from then. It is not after the event time.
	LastEventAt time.Time `json:"last_event_at,omitzero"`
}

// Recorded reports whether rows and summaries show c. It is false for nil.
func (c *Correction) Recorded() bool { return c != nil && c.Kind != CorrectionImport }

// Corrections holds the latest correction of each status of a row. It stays encoded, because
// nearly all rows have none and every event copies its row. The zero value is empty.
type Corrections string

// CorrectedEvent is an entry of [Corrections].
type CorrectedEvent struct {
	Correction
	Status     string // canonical name
	OccurredAt int64
	Hash       uint64
	Terminal   bool
}

func (e *CorrectedEvent) fields(c *wire.Coder) {
	asOf := e.AsOf.UnixNano()
	optional := func(field protowire.Number, t *time.Time) {
		var nanos int64
		if !t.IsZero() {
			nanos = t.UnixNano()
		}
		if c.Int(field, &nanos); nanos != 0 {
			*t = time.Unix(0, nanos).UTC()
		}
	}
	c.Text(1, &e.Status)
	c.Time(2, &e.OccurredAt)
	c.Hash(3, &e.Hash)
	c.Text(4, &e.Kind)
	c.Text(5, &e.By)
	c.Text(6, &e.Reason)
	c.Time(7, &asOf)
	c.Bool(8, &e.Terminal)
	optional(9, &e.ClosedAt)
	c.Bool(10, &e.Estimated)
	optional(11, &e.LastEventAt)
	e.AsOf = time.Unix(0, asOf).UTC()
}

func correctedEvents(all *[]CorrectedEvent) func(*wire.Coder) {
	return func(c *wire.Coder) {
		c.Versioned()
		wire.Repeated(c, 2, all, CorrectedEvent{Correction: Correction{AsOf: time.Unix(0, 0)}}, (*CorrectedEvent).fields)
	}
}

func (c Corrections) read() ([]CorrectedEvent, error) {
	if c == "" {
		return nil, nil // before anything escapes to the heap
	}
	var all []CorrectedEvent
	err := wire.ReadFields([]byte(c), "corrections", correctedEvents(&all))
	return all, err
}

// All returns the entries, ordered by status name.
func (c Corrections) All() []CorrectedEvent {
	all, _ := c.read() // validated when the row was read
	return all
}

// With returns c with the correction that e carries, unless c has a later one of that status.
func (c Corrections) With(l *Lifecycle, e *Event) Corrections {
	all := c.All()
	added := CorrectedEvent{*e.Correction, l.Name(e.Status), e.OccurredAt, e.Hash, l.Terminal(e.Status)}
	i, found := slices.BinarySearchFunc(all, added, func(a, b CorrectedEvent) int { return cmp.Compare(a.Status, b.Status) })
	switch {
	case !found:
		all = slices.Insert(all, i, added)
	case cmp.Or(cmp.Compare(added.OccurredAt, all[i].OccurredAt), cmp.Compare(added.Hash, all[i].Hash)) > 0:
		all[i] = added
	default:
		return c
	}
	return encodeCorrections(all)
}

// Since returns c without the corrections that are stamped before t.
func (c Corrections) Since(t int64) Corrections {
	all := slices.DeleteFunc(c.All(), func(e CorrectedEvent) bool { return e.OccurredAt < t })
	if len(all) == 0 {
		return ""
	}
	return encodeCorrections(all)
}

func encodeCorrections(all []CorrectedEvent) Corrections {
	return Corrections(wire.AppendFields(nil, correctedEvents(&all)))
}

// OfStatus returns the latest correction to the status of that name, or nil.
func (c Corrections) OfStatus(name string) *Correction {
	return c.find(func(e CorrectedEvent) bool { return e.Status == name })
}

// Correction returns the correction that set the current status, or nil if an ordinary event did.
func (r *Row) Correction() *Correction {
	return r.Corrections.find(func(e CorrectedEvent) bool { return e.Hash == r.Winner.Hash })
}

// StatedClosing returns the closing time that a correction to the current status of r has stated, unless that
// correction is stamped before since.
func (l *Lifecycle) StatedClosing(r *Row, since int64) (closedAt int64, stated bool) {
	c := r.Corrections.find(func(e CorrectedEvent) bool {
		status, _ := l.Parse(e.Status) // it may have been renamed
		return status == r.Winner.Status && e.OccurredAt >= since && !e.ClosedAt.IsZero()
	})
	if c == nil {
		return 0, false
	}
	return c.ClosedAt.UnixNano(), true
}

func (c Corrections) find(match func(CorrectedEvent) bool) *Correction {
	all := c.All()
	if i := slices.IndexFunc(all, match); i >= 0 {
		return &all[i].Correction
	}
	return nil
}
