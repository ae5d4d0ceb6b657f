package desk

import (
	"bytes"
	"time"
)

// edit is a change of claims and notes. It works on drafts, and then writes how they differ from the state.
type edit struct {
	state  *State
	now    time.Time
	lookup Standings

	drafts map[string]*draft
	order  []*draft

	claims, noteBytes int // how much is in use, including what the edit has made room for
	// What may be deleted to make room, the most dispensable first. Each is nil until it is needed.
	endedClaims, closedNotes []string
}

// draft is the handling of one delivery during an edit.
type draft struct {
	Handling

	id       string
	standing Standing
	now      time.Time
}

func (s *State) edit(now time.Time, lookup Standings) *edit {
	return &edit{
		state: s, now: now.UTC().Truncate(time.Second), lookup: lookup,
		drafts: map[string]*draft{}, claims: len(s.Claims), noteBytes: s.noteBytes,
	}
}

// open returns the draft of a delivery, without its obsolete records.
func (e *edit) open(id string) *draft {
	if d := e.drafts[id]; d != nil {
		return d
	}
	d := e.read(id)
	d.dropObsolete()
	e.add(d)
	return d
}

// read returns a draft that is no part of the edit yet.
func (e *edit) read(id string) *draft {
	return &draft{Handling: e.state.Handling(id), id: id, standing: e.lookup(id), now: e.now}
}

func (e *edit) add(d *draft) {
	e.drafts[d.id] = d
	e.order = append(e.order, d)
}

// current returns the claim unless it has ended.
func (d *draft) current() *Claim {
	if d.Claim == nil || d.Claim.ended(d.now, d.standing) {
		return nil
	}
	return d.Claim
}

func (d *draft) isHeldBy(name string) bool {
	claim := d.current()
	return claim != nil && claim.By == name
}

// records returns the records of the edit. If there are any, it adds those of a cleanup.
func (e *edit) records() (records []Record) {
	for _, d := range e.order {
		records = e.appendChanges(records, d)
	}
	if len(records) == 0 {
		return nil
	}
	for _, d := range e.sampleObsolete() {
		records = e.appendChanges(records, d)
	}
	return records
}

// appendChanges appends the records by which a draft differs from the state. A reader may see only the first records of
// a transaction. So new notes precede the claim that copies them, and deleted notes follow the claim that did.
func (e *edit) appendChanges(records []Record, d *draft) []Record {
	records = e.state.appendNewNotes(records, d.id, d.Notes)
	var before []byte
	if t, ok := e.state.Claims[d.id]; ok {
		before = encode(&t)
	}
	if after := d.encodedClaim(); !bytes.Equal(before, after) {
		records = append(records, Record{Key: claimPrefix + d.id, Value: after})
	}
	for _, note := range e.state.notes[d.id] {
		if d.note(note.ID) == nil {
			records = append(records, Record{Key: noteKey(note.ID, d.id)})
		}
	}
	return records
}

// appendNewNotes appends the records of those notes of a delivery that have none.
func (s *State) appendNewNotes(records []Record, delivery string, notes []NoteRecord) []Record {
	for i, note := range notes {
		if indexOfNote(s.notes[delivery], note.ID) < 0 {
			records = append(records, Record{Key: noteKey(note.ID, delivery), Value: encode(&notes[i])})
		}
	}
	return records
}

// encodedClaim returns the value of the claim's record, or nil.
func (d *draft) encodedClaim() []byte {
	if d.Claim == nil {
		return nil
	}
	return encode(d.record())
}
