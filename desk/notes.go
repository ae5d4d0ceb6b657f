package desk

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// maxNotes is how many notes one delivery holds.
const maxNotes = 100

// NoteRecord is a note about a delivery. It never changes.
type NoteRecord struct {
	ID   string    `json:"-"` // unique among the notes of the delivery
	By   string    `json:"by"`
	Text string    `json:"note"`
	At   time.Time `json:"at"`
	seen
}

// Precedes reports whether the note is about an earlier delivery than the one that began at this time.
func (n *NoteRecord) Precedes(began time.Time) bool { return n.precedes(n.At, began) }

// noteOverhead is about what a record needs besides the name, the text and the delivery ID.
const noteOverhead = 200

// size returns what a note counts toward the bound of all notes.
func (n *NoteRecord) size(delivery string) int {
	return noteOverhead + len(delivery) + len(n.By) + len(n.Text)
}

var chosenID = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// CheckID validates the ID that a client has chosen for a note or a batch. The error is a *Refusal.
func CheckID(field, id string) error {
	if !chosenID.MatchString(id) {
		return reject(field, "the ID must have 1 to 64 letters, digits, hyphens or underscores")
	}
	return nil
}

// AddNote returns the records that add a note to a live or closed delivery; none if it was added before. A note of the
// holder becomes the note of the claim. If there is no room, the error is a *NotesFullError.
func (s *State) AddNote(delivery, id, by, text string, now time.Time, lookup Standings) ([]Record, error) {
	e := s.edit(now, lookup)
	d := e.open(delivery)
	switch note := d.note(id); {
	case note != nil && note.By == by && note.Text == text:
		return nil, nil
	case note != nil:
		return nil, reject("note_id", "another note of the delivery has this ID")
	case d.standing.Unknown:
		return nil, ErrRecovering
	case !d.standing.Live && !d.standing.Closed:
		return nil, ErrNotFound
	}
	if err := e.addNote(d, id, by, text); err != nil {
		return nil, err
	}
	return e.records(), nil
}

// WithdrawNote returns the records that delete a note; none if it does not exist. For the note of another person, the
// error is an *AuthorError.
func (s *State) WithdrawNote(delivery, id, by string, now time.Time, lookup Standings) ([]Record, error) {
	e := s.edit(now, lookup)
	d := e.open(delivery)
	switch note := d.note(id); {
	case note == nil:
		return nil, nil
	case note.By != by:
		return nil, &AuthorError{note.By}
	}
	d.removeNote(id)
	return e.records(), nil
}

func (e *edit) addNote(d *draft, id, by, text string) error {
	note := NoteRecord{ID: id, By: by, Text: text, At: e.now, seen: seenOf(d.standing)}
	count := 0
	for _, earlier := range d.Notes {
		if !earlier.Precedes(d.standing.Began) {
			note.At = latest(note.At, earlier.At) // the clock of another replica may be ahead
			count++
		}
	}
	if count >= maxNotes {
		return &NotesFullError{fmt.Sprintf("the delivery has %d notes, which is the maximum: withdraw one", maxNotes)}
	}
	if err := e.makeRoomForNote(note.size(d.id)); err != nil {
		return err
	}
	if d.isHeldBy(by) {
		note.At = latest(note.At, d.Claim.At)
		d.claimNote, d.TakenOver = id, false
	}
	d.Notes = withNote(d.Notes, note)
	return nil
}

func (d *draft) removeNote(id string) { d.Notes = withoutNote(d.Notes, id) }

// withNote returns a copy of notes with a further one, which follows all that are not younger.
func withNote(notes []NoteRecord, note NoteRecord) []NoteRecord {
	i := len(notes)
	for i > 0 && notes[i-1].At.After(note.At) {
		i--
	}
	return slices.Insert(slices.Clip(notes), i, note)
}

func withoutNote(notes []NoteRecord, id string) []NoteRecord {
	if i := indexOfNote(notes, id); i >= 0 {
		return slices.Concat(notes[:i], notes[i+1:])
	}
	return notes
}

func indexOfNote(notes []NoteRecord, id string) int {
	return slices.IndexFunc(notes, func(n NoteRecord) bool { return n.ID == id })
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

var errNoDeliveryID = errors.New("the key lacks an ID")

func noteKey(id, delivery string) string { return notePrefix + id + "/" + delivery }

// splitKey returns the two IDs in the key of a note or of a step.
func splitKey(key, prefix string) (id, delivery string, err error) {
	id, delivery, _ = strings.Cut(strings.TrimPrefix(key, prefix), "/")
	if id == "" || delivery == "" {
		return "", "", errNoDeliveryID
	}
	return id, delivery, nil
}

// setNote applies a note's record to s.notes, which must not be shared with another State.
func (s *State) setNote(r Record) error {
	id, delivery, err := splitKey(r.Key, notePrefix)
	if err != nil {
		return err
	}
	before := s.notes[delivery]
	after := withoutNote(before, id)
	if r.Value != nil {
		note := NoteRecord{ID: id}
		if err := json.Unmarshal(r.Value, &note); err != nil {
			return err
		}
		after = withNote(after, note)
	}
	s.noteBytes += sizeOfNotes(delivery, after) - sizeOfNotes(delivery, before)
	s.ClaimsVersion = r.Offset + 1
	if s.notes[delivery] = after; len(after) == 0 {
		delete(s.notes, delivery)
	}
	return nil
}

func sizeOfNotes(delivery string, notes []NoteRecord) (bytes int) {
	for i := range notes {
		bytes += notes[i].size(delivery)
	}
	return bytes
}
