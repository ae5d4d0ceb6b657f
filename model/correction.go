package model

import (
	"cmp"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"deliverystat/internal/wire"
)

// The kinds of [Correction], named after the commands that publish them.
const (
	CorrectionReconcile = "reconcile"
	CorrectionClose     = "close"
	// CorrectionRemove keeps a delivery out of all counts for as long as it is the latest event. It usually repeats
	// the delivery's status.
	CorrectionRemove = "remove"
	// CorrectionImport marks the user's own events from a file. They count like the originals, so
	// only the input record has the mark.
	CorrectionImport = "import"
	// CorrectionDelete marks the status that a profile gives to the deleted row of a change stream. Only the input record
	// has the mark.
	CorrectionDelete = "delete"
)

// The values of [Correction.DeletedRow].
const (
	DeletedKey      = "key"      // the delete counts nothing unless it follows a live event
	DeletedComplete = "complete" // the row itself shows that the delivery was live
)

// The values of [Correction.Requires].
const (
	RequiresKnown  = "known"  // the delete is ignored unless the table has a row of the delivery
	RequiresClosed = "closed" // it is ignored unless that row is closed, so it is at most a cleanup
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
	// time.
	ClosedAt time.Time `json:"closed_at,omitzero"`
	// Estimated means that the system of record has not given ClosedAt, so the delivery is neither on time nor late.
	Estimated bool `json:"estimated,omitempty"`
	// LastEventAt, unless it is zero, is the last known event time of a delivery whose live status the correction
	// repeats. Its silence still counts from then, and the correction yields to a later event of another status. It is not after the event time.
	LastEventAt time.Time `json:"last_event_at,omitzero"`
	// Since, unless it is zero, is when the delivery got the event's live status. It replaces the time that the events give,
	// until another status follows. It is not after the event time.
	Since time.Time `json:"since,omitzero"`
	// DeletedRow, unless it is empty, makes the event the delete of a change stream, and says how much of the row that had.
	// A delete yields to an earlier closing.
	DeletedRow string `json:"deleted_row,omitempty"`
	// Requires, unless it is empty, says which state of its delivery a delete needs. Only the input record has it.
	Requires string `json:"requires,omitempty"`
	// Undated says that a delete has only the timestamp of its record, as a tombstone does. Its place in the log then orders it.
	Undated bool `json:"undated,omitempty"`
	// CommittedIn, unless it is 0, is a hash of the topic of an undated delete that has its commit time, although the other
	// changes of that topic have the times of their rows. Its place in the log then orders it only among those changes.
	CommittedIn uint32 `json:"committed_in,omitempty"`
}

// Recorded reports whether rows and summaries show c. It is false for nil.
func (c *Correction) Recorded() bool {
	return c != nil && c.Kind != CorrectionImport && c.Kind != CorrectionDelete
}

// FromStream reports whether c marks the delete of a change stream, which the system of record has sent. A stored correction
// may show that only by its reason. It is false for nil.
func (c *Correction) FromStream() bool {
	return c != nil && (c.DeletedRow != "" || c.Kind == CorrectionRemove && c.Reason == RowDeleted || c.Marked())
}

// Marked reports whether c marks a record that matches the setting removed of its profile. It is false for nil.
func (c *Correction) Marked() bool {
	return c != nil && c.Kind == CorrectionRemove && c.Reason == RowMarked
}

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
	Sequence   int64
	Sequenced  bool // a stored correction may lack it
}

// CorrectedEventOf returns the entry of an event that has a correction.
func CorrectedEventOf(l *Lifecycle, e *Event) CorrectedEvent {
	entry := CorrectedEvent{*e.Correction, l.Name(e.Status), e.OccurredAt, e.Hash, l.Terminal(e.Status), e.Sequence, e.Sequenced}
	entry.Requires = ""
	return entry
}

// compare orders entries as they are stored: by status name, and then the latest first. Among those of one time, that has to
// be the one which the order of events prefers, or a row would lack the correction of its latest event.
func (e *CorrectedEvent) compare(other *CorrectedEvent) int {
	return cmp.Or(cmp.Compare(e.Status, other.Status), cmp.Compare(other.OccurredAt, e.OccurredAt),
		cmp.Compare(other.rank(), e.rank()), cmp.Compare(other.Hash, e.Hash))
}

// isAt reports whether e has this status, which may have been renamed since, and this event time.
func (e *CorrectedEvent) isAt(l *Lifecycle, status Status, at int64) bool {
	own, _ := l.Parse(e.Status)
	return own == status && e.OccurredAt == at
}

// isRepeatOrEstimate reports whether e is one of the corrections of reconcile that yield to real events.
func (e *CorrectedEvent) isRepeatOrEstimate() bool {
	lacksClosingTime := e.Terminal && (e.ClosedAt.IsZero() || e.Estimated)
	return !e.LastEventAt.IsZero() || (e.Kind == CorrectionReconcile && lacksClosingTime)
}

func (e *CorrectedEvent) rank() int64 {
	if !e.Sequenced {
		return math.MinInt64
	}
	return e.Sequence
}

func (e *CorrectedEvent) fields(c *wire.Coder) {
	asOf := e.AsOf.UnixNano()
	optional := func(field protowire.Number, t *time.Time) {
		nanos := OptionalNanos(*t)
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
	c.Int(12, &e.Sequence)
	c.Bool(13, &e.Sequenced)
	c.Text(14, &e.DeletedRow)
	c.Bool(15, &e.Undated)
	optional(16, &e.Since)
	committedIn := int64(e.CommittedIn)
	c.Int(17, &committedIn)
	e.CommittedIn = uint32(committedIn)
	e.AsOf = time.Unix(0, asOf).UTC()
}

// Read returns the entries, or an error if c is damaged.
func (c Corrections) Read() ([]CorrectedEvent, error) {
	if c == "" {
		return nil, nil // before anything escapes to the heap
	}
	return wire.ReadList([]byte(c), "corrections", CorrectedEvent{Correction: Correction{AsOf: time.Unix(0, 0)}}, (*CorrectedEvent).fields)
}

// All returns the entries, ordered by status name.
func (c Corrections) All() []CorrectedEvent {
	all, _ := c.Read() // validated when the row was read
	return all
}

// With returns c with the correction that e carries, unless c has a later one of that status.
func (c Corrections) With(l *Lifecycle, e *Event) Corrections {
	all := c.All()
	if slices.ContainsFunc(all, func(known CorrectedEvent) bool { return known.Hash == e.Hash }) {
		return c
	}
	return CorrectionsOf(append(all, CorrectedEventOf(l, e))).Latest()
}

// Latest returns c with only the latest entry of each status, as a row has it. A [History] may have more.
func (c Corrections) Latest() Corrections {
	return CorrectionsOf(slices.CompactFunc(c.All(), func(a, b CorrectedEvent) bool { return a.Status == b.Status }))
}

// Since returns c without the corrections that are stamped before t.
func (c Corrections) Since(t int64) Corrections {
	return CorrectionsOf(slices.DeleteFunc(c.All(), func(e CorrectedEvent) bool { return e.OccurredAt < t }))
}

// CorrectionsOf sorts and encodes entries.
func CorrectionsOf(all []CorrectedEvent) Corrections {
	if len(all) == 0 {
		return ""
	}
	slices.SortFunc(all, func(a, b CorrectedEvent) int { return a.compare(&b) })
	return Corrections(wire.AppendFields(nil, wire.List(&all, CorrectedEvent{}, (*CorrectedEvent).fields)))
}

// OfStatus returns the latest correction to the status of that name, or nil.
func (c Corrections) OfStatus(name string) *Correction {
	return c.find(func(e CorrectedEvent) bool { return e.Status == name })
}

// Correction returns the correction that set the current status, or nil if an ordinary event did.
func (r *Row) Correction() *Correction {
	return r.Corrections.find(func(e CorrectedEvent) bool { return e.Hash == r.Latest.Hash })
}

// StatedClosing returns the closing time that a correction to the current status of r has stated, unless that
// correction is stamped before since.
func (l *Lifecycle) StatedClosing(r *Row, since int64) (closedAt int64, stated bool) {
	c := r.Corrections.find(func(e CorrectedEvent) bool {
		status, _ := l.Parse(e.Status) // it may have been renamed
		return status == r.Latest.Status && e.OccurredAt >= since && !e.ClosedAt.IsZero()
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

// OptionalNanos returns t in Unix nanoseconds, or 0 for the zero time.
func OptionalNanos(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

// These reasons of corrections are a stored format: [Correction.FromStream] and [Correction.Marked] compare them
// with stored texts, so never reword them.
const (
	RowDeleted = "the row was deleted"
	RowMarked  = "the row is marked as removed"
)
