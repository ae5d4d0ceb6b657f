package desk

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/cespare/xxhash/v2"
)

// Bounds of batches.
const (
	MaxBatchPart = 500   // deliveries of one request
	maxBatch     = 2_000 // deliveries that one batch changes, in all its parts
	maxSteps     = 5_000 // of all batches; the oldest batches give way
	maxBatchAge  = 24 * time.Hour
)

// Batch is a request to claim or release several deliveries. Requests with the same ID are parts of one batch, and
// change each delivery at most once.
type Batch struct {
	ID         string
	By         string
	Release    bool // instead of claiming
	TakeOver   bool // an ended claim only gets the new owner, unless the batch sets Until
	Deliveries []BatchDelivery
	Note       string // to add to each delivery; may be empty

	Until     time.Time
	KeepUntil bool // of the claims that have not ended
}

// BatchDelivery is a delivery of a batch.
type BatchDelivery struct {
	ID   string
	From string // the other person whose claim the batch may take over or release; may be empty
}

// Outcome says what a batch, or undoing it, has done to a delivery.
type Outcome string

// The outcomes.
const (
	Changed        Outcome = "changed"       // claimed or released
	Unchanged      Outcome = "unchanged"     // the claim was as requested, or there was none to release
	AlreadyClaimed Outcome = "already_taken" // another person holds the claim
	NotLive        Outcome = "not_live"
	Undone         Outcome = "undone"
	ChangedSince   Outcome = "changed_since" // not undone: its claim has changed since the batch, or it has closed
)

// Result is the result of a batch for one delivery.
type Result struct {
	ID          string
	Outcome     Outcome
	Claim       *Claim // with AlreadyClaimed
	NoteID      string // of the note that the batch has added
	NoteRefused string // why it has not
}

type stepKey struct{ batch, delivery string }

// step is the record of what a batch has done to one delivery, with which any replica can undo it.
type step struct {
	By          string    `json:"by"`
	At          time.Time `json:"at"`
	Request     string    `json:"request"` // a hash of the action and the note
	Outcome     Outcome   `json:"outcome"`
	NoteID      string    `json:"note_id,omitempty"`
	NoteRefused string    `json:"note_refused,omitempty"`
	Before      *Claim    `json:"before"` // the claim that the batch has replaced
	After       string    `json:"after"`  // a hash of the claim that it has left

	offset int64 // of the record, which orders the batches of a delivery
}

func (s *step) result(id string) Result {
	return Result{ID: id, Outcome: s.Outcome, NoteID: s.NoteID, NoteRefused: s.NoteRefused}
}

func (k stepKey) record(value []byte) Record {
	return Record{Key: stepPrefix + k.batch + "/" + k.delivery, Value: value}
}

func hashOf(value []byte) string { return strconv.FormatUint(xxhash.Sum64(value), 36) }

// hash identifies the action and the note, which all parts of a batch share.
func (b *Batch) hash() string {
	action := strconv.FormatBool(b.Release)
	if b.TakeOver {
		action = "take_over"
	}
	return hashOf([]byte(action + " " + b.Note))
}

// Batch returns the records of a batch, and the result for each delivery. With an error, nothing changes.
func (s *State) Batch(b *Batch, now time.Time, lookup Standings) ([]Record, []Result, error) {
	e, steps := s.edit(now, lookup), s.stepsOf(b.ID)
	request := b.hash()
	for _, earlier := range steps {
		if earlier.By != b.By || earlier.Request != request || earlier.Outcome == Undone {
			return nil, nil, reject("batch_id", "another batch has this ID, or the batch was undone: choose a new ID")
		}
	}
	var written []Record
	results := make([]Result, len(b.Deliveries))
	for i, delivery := range b.Deliveries {
		if done, repeated := steps[delivery.ID]; repeated {
			results[i] = done.result(delivery.ID)
			continue
		}
		d := e.open(delivery.ID)
		done := step{By: b.By, At: e.now, Request: request, Before: d.record()}
		err := e.apply(b, delivery.From, d, &done)
		taken, isTaken := errors.AsType[*ClaimedError](err)
		switch results[i] = done.result(delivery.ID); {
		case isTaken:
			results[i].Outcome, results[i].Claim = AlreadyClaimed, &taken.Claim
		case errors.Is(err, ErrNotLive):
			results[i].Outcome = NotLive
		case err != nil:
			return nil, nil, err
		case done.Outcome == Changed || done.NoteID != "":
			steps[delivery.ID] = done
			written = append(written, stepKey{b.ID, delivery.ID}.record(encode(&done)))
		}
	}
	if len(steps) > maxBatch {
		return nil, nil, reject("deliveries", "a batch can change at most %d deliveries: choose a new ID", maxBatch)
	}
	if len(written) == 0 {
		return nil, results, nil
	}
	return slices.Concat(e.records(), written, s.expiredSteps(b.ID, len(written), e.now)), results, nil
}

// apply changes one delivery of a batch, and describes that in done.
func (e *edit) apply(b *Batch, from string, d *draft, done *step) (err error) {
	before, released := hashOf(d.encodedClaim()), false
	switch {
	case d.standing.Unknown:
		err = ErrRecovering
	case !d.standing.Live:
		err = ErrNotLive
	case b.Release:
		released, err = d.release(b.By, from)
	case b.TakeOver && b.KeepUntil && d.hasEndedClaimOf(from, b.By):
		d.passOn(b.By)
	default:
		err = e.take(d, &ClaimRequest{By: b.By, From: from, Until: b.Until, KeepUntil: b.KeepUntil})
	}
	if err != nil {
		return err
	}
	if b.Note != "" {
		done.NoteID = rand.Text()
		if full, refused := errors.AsType[*NotesFullError](e.addNote(d, done.NoteID, b.By, b.Note)); refused {
			done.NoteID, done.NoteRefused = "", full.Reason
		}
	}
	done.After, done.Outcome = hashOf(d.encodedClaim()), Unchanged
	if released || !b.Release && (done.After != before || done.NoteID != "") {
		done.Outcome = Changed
	}
	return nil
}

// Undo returns the records that give each delivery of a batch its former claim, and withdraw the batch's notes. A former
// claim that has ended stays ended. A delivery that has changed since is left as it is, until that change is undone.
// The error is [ErrNoBatch] or an *AuthorError if by has no such batch.
func (s *State) Undo(batch, by string, now time.Time, lookup Standings) ([]Record, []Result, error) {
	e, steps := s.edit(now, lookup), s.stepsOf(batch)
	if len(steps) == 0 {
		return nil, nil, ErrNoBatch
	}
	var written []Record
	var results []Result
	later := s.changedLater(steps)
	for _, id := range slices.Sorted(maps.Keys(steps)) {
		done := steps[id]
		if done.By != by {
			return nil, nil, &AuthorError{done.By}
		}
		if done.Outcome != Undone {
			d := e.open(id)
			if d.standing.Unknown {
				return nil, nil, ErrRecovering
			}
			if !d.standing.Live || later[id] || done.claimDiffers(d) {
				results = append(results, Result{ID: id, Outcome: ChangedSince})
				continue
			}
			d.removeNote(done.NoteID)
			d.setClaim(done.Before)
			// The record stays, so that a repeated request has the same result, and a delayed part is refused.
			written = append(written, stepKey{batch, id}.record(encode(&step{By: by, At: done.At, Outcome: Undone})))
		}
		results = append(results, Result{ID: id, Outcome: Undone})
	}
	if len(written) == 0 {
		return nil, results, nil
	}
	return append(e.records(), written...), results, nil
}

// claimDiffers reports whether the claim is no longer as the step has left it. The hash covers only the text of the
// claim's note, which a later note can repeat.
func (s *step) claimDiffers(d *draft) bool {
	own := indexOfNote(d.Notes, s.NoteID)
	return hashOf(d.encodedClaim()) != s.After || own >= 0 && indexOfNote(d.Notes, d.claimNote) > own
}

// changedLater returns the deliveries of steps that a later batch has changed, unless that was undone. Their claims may
// look the same again, but undoing the earlier batch first would make it impossible to undo the later one.
func (s *State) changedLater(steps map[string]step) map[string]bool {
	later := map[string]bool{}
	for key, other := range s.steps {
		if done, shared := steps[key.delivery]; shared && other.Outcome != Undone && other.offset > done.offset {
			later[key.delivery] = true
		}
	}
	return later
}

// BatchResults returns the results for the deliveries that a batch has changed, by ID.
func (s *State) BatchResults(batch string) (results []Result) {
	for id, done := range s.stepsOf(batch) {
		results = append(results, done.result(id))
	}
	slices.SortFunc(results, func(a, b Result) int { return cmp.Compare(a.ID, b.ID) })
	return results
}

// stepsOf returns the steps of a batch, by delivery ID.
func (s *State) stepsOf(batch string) map[string]step {
	steps := map[string]step{}
	for key, done := range s.steps {
		if key.batch == batch {
			steps[key.delivery] = done
		}
	}
	return steps
}

// expiredSteps returns the tombstones of the batches that are too old, or that must give way to further steps of the
// current one. A batch goes as a whole, because a partial one would be undone incompletely without a word.
func (s *State) expiredSteps(current string, further int, now time.Time) (tombstones []Record) {
	keys, times := map[string][]stepKey{}, map[string]time.Time{}
	for key, done := range s.steps {
		if key.batch != current {
			keys[key.batch], times[key.batch] = append(keys[key.batch], key), latest(times[key.batch], done.At)
		}
	}
	for _, batch := range slices.SortedFunc(maps.Keys(keys), func(a, b string) int { return times[a].Compare(times[b]) }) {
		if len(s.steps)+further-len(tombstones) <= maxSteps && now.Sub(times[batch]) <= maxBatchAge {
			break
		}
		for _, key := range keys[batch] {
			tombstones = append(tombstones, key.record(nil))
		}
	}
	return tombstones
}

// setStep applies the record of a step to s.steps, which must not be shared with another State.
func (s *State) setStep(r Record) error {
	batch, delivery, err := splitKey(r.Key, stepPrefix)
	if err != nil {
		return err
	}
	if r.Value == nil {
		delete(s.steps, stepKey{batch, delivery})
	} else {
		done := step{offset: r.Offset}
		if err := json.Unmarshal(r.Value, &done); err != nil {
			return err
		}
		s.steps[stepKey{batch, delivery}] = done
	}
	s.stepsVersion = r.Offset + 1
	return nil
}
