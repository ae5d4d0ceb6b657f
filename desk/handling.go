package desk

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/cespare/xxhash/v2"
)

// Handling is what the desk has recorded about a delivery ID. Some of it may be about an earlier delivery with that ID.
type Handling struct {
	Claim     *Claim       // the latest one, which may have ended; nil after a release
	Notes     []NoteRecord // the oldest first; immutable
	TakenOver bool         // the note of the claim was written in an earlier claim

	claimNote string // its ID
}

// Handling returns the claim and the notes of a delivery.
func (s *State) Handling(id string) Handling {
	h := Handling{Notes: s.notes[id]}
	t, claimed := s.Claims[id]
	if !claimed {
		return h
	}
	for _, writer := range slices.Backward(t.writers()) {
		if !slices.ContainsFunc(s.notes[id], writer.wrote) {
			h.Notes = withNote(h.Notes, writer.containedNote())
		}
	}
	h.setClaim(&t)
	return h
}

// ClaimNote returns the note of the claim, or nil.
func (h *Handling) ClaimNote() *NoteRecord { return h.note(h.claimNote) }

func (h *Handling) note(id string) *NoteRecord {
	if i := indexOfNote(h.Notes, id); i >= 0 {
		return &h.Notes[i]
	}
	return nil
}

// setClaim takes the claim from its record, which may be nil. The claim has no note if h.Notes lacks it.
func (h *Handling) setClaim(record *Claim) {
	h.Claim, h.claimNote, h.TakenOver = nil, "", false
	if record == nil || record.Released {
		return
	}
	h.Claim = record
	if record.Note == "" {
		return
	}
	writer := record.writers()[0]
	h.TakenOver = writer != record
	for _, note := range h.Notes {
		if writer.wrote(note) {
			h.claimNote = note.ID
			if h.TakenOver { // its author may have written the same text again since
				return
			}
		}
	}
}

// record returns the record of the claim, or nil. It is the inverse of setClaim.
func (h *Handling) record() *Claim {
	if h.Claim == nil {
		return nil
	}
	t := *h.Claim
	t.Note, t.Previous = "", nil
	if note := h.ClaimNote(); note != nil {
		t.Note = note.Text
		if h.TakenOver {
			t.Previous = &Claim{By: note.By, Note: note.Text, At: note.At, Status: t.Status, seen: t.seen}
		}
	}
	return &t
}

// writers returns the claims in a record whose holders wrote their notes, the latest first. A takeover instead copies
// the note, together with the start of the delivery's status.
func (t *Claim) writers() (claims []*Claim) {
	for ; t != nil; t = t.Previous {
		earlier := t.Previous
		copied := earlier != nil && !earlier.Released && earlier.Note == t.Note && earlier.Since.Equal(t.Since)
		if t.Note != "" && !copied {
			claims = append(claims, t)
		}
	}
	return claims
}

// wrote reports whether note can be the one that the holder wrote in this claim.
func (t *Claim) wrote(note NoteRecord) bool {
	return note.By == t.By && note.Text == t.Note && !note.At.Before(t.At)
}

// containedNote returns the note of a stored claim that has no record of its own. All replicas derive the same ID.
func (t *Claim) containedNote() NoteRecord {
	id := xxhash.Sum64(fmt.Appendf(nil, "%q %q %d %d", t.By, t.Note, t.At.Unix(), t.Since.UnixNano()))
	return NoteRecord{ID: strconv.FormatUint(id, 36), By: t.By, Text: t.Note, At: t.At, seen: t.seen}
}
