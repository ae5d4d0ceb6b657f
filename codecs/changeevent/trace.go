package changeevent

import (
	"strings"

	"github.com/cespare/xxhash/v2"
)

// Trace is what a decoder notices in the records of one partition, apart from their events. The zero value is ready to use.
type Trace struct {
	// These describe the last record.
	Deletes bool    // it is a delete or a tombstone, of any table
	Doubts  []Doubt // their strings point into the record
	Times   Times   // of its last event

	// A tombstone's key without column names is taken for a delivery ID, unless the events show otherwise.
	OtherKeys bool     // an event has had a key that is not its delivery ID
	hadEvent  bool     // with a key
	assumed   []string // the keys that were taken for IDs before that

	deleted uint64 // the hash of the key of the last delete, until its tombstone is read
}

// maxAssumed bounds Trace.assumed. A few suffice to warn.
const maxAssumed = 1000

// Doubt is a delete after which a delivery may be counted wrongly. Only the table can tell whether that is so.
type Doubt struct {
	DeliveryID string `json:"-"`
	Cause      string `json:"cause"` // a model.Cause
	// At and Position are the event time and the sequence of the delete, or 0. An event that is later in either has come
	// from another partition, so its row has only moved.
	At       int64 `json:"at,omitempty"`
	Position int64 `json:"position,omitempty"`
	// Applied says that the delete has become an event, so it may have ended a delivery wrongly.
	Applied bool `json:"applied,omitempty"`
}

// Times are the times of a change that has a commit time, in Unix nanoseconds. They are 0 if the change lacks them.
type Times struct {
	Commit   int64
	Row      int64 // the row's own time, as the profile reads it
	RowAsUTC int64 // the same time read as UTC, if it is a number that is read as a local time
}

// Begin prepares t for the next record.
func (t *Trace) Begin() { t.Deletes, t.Doubts, t.Times = false, t.Doubts[:0], Times{} }

// NoteDelete records a delete that has a value.
func (t *Trace) NoteDelete(key string) { t.Deletes, t.deleted = true, xxhash.Sum64String(key) }

// AssumeID records that the key of a tombstone is taken for a delivery ID.
func (t *Trace) AssumeID(id string) {
	if !t.hadEvent && len(t.assumed) < maxAssumed {
		t.assumed = append(t.assumed, strings.Clone(id))
	}
}

// NoteKey records the key of an event. If that is not its delivery ID, NoteKey returns the keys that were wrongly taken for IDs.
// A key that a converter has wrapped only needs to contain the ID.
func (t *Trace) NoteKey(key, id string) (mistaken []string) {
	if key == "" {
		return nil
	}
	if key != id && (!strings.ContainsAny(key[:1], "\"[{\x00") || !strings.Contains(key, id)) {
		t.OtherKeys, mistaken = true, t.assumed
	}
	t.hadEvent, t.assumed = true, nil
	return mistaken
}

// NoteTombstone records a tombstone, and reports whether it only completes the previous delete.
func (t *Trace) NoteTombstone(key string) (followsDelete bool) {
	followsDelete = t.deleted == xxhash.Sum64String(key)
	t.Deletes, t.deleted = true, 0
	return followsDelete
}
