package desk

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"
)

// bounds limit all claims and all notes, far above normal use.
type bounds struct{ claims, noteBytes int }

// limits returns the bounds. Tests set lower ones, to reach them quickly.
func (s *State) limits() bounds {
	return cmp.Or(s.bounds, bounds{claims: 10_000, noteBytes: 16 << 20})
}

// sampleSize is how many deliveries with claims, and how many with notes, each change checks for obsolete records.
const sampleSize = 100

// spareShare is the part of a bound that a search for room frees in addition, because that search reads every delivery.
const spareShare = 100

// dropObsolete removes what no response shows any more, and reports whether there was any. In doubt, a record stays.
func (d *draft) dropObsolete() bool {
	notes, claim := len(d.Notes), d.Claim
	if slices.ContainsFunc(d.Notes, d.isObsolete) {
		d.Notes = slices.DeleteFunc(slices.Clone(d.Notes), d.isObsolete)
	}
	if claim != nil {
		over := !d.standing.Unknown && !d.standing.Live && claim.reachedBy(d.standing)
		if over && len(d.Notes) == 0 || claim.Precedes(d.standing.Began) || d.now.Sub(claim.At) > maxClaimAge {
			d.Claim = nil
		}
	}
	return len(d.Notes) != notes || d.Claim != claim
}

// isObsolete reports whether the delivery of a note was evicted. Positions cannot show that after a change of the input
// topic, or if the ID is in use again. The note then stays as long as a claim would.
func (d *draft) isObsolete(note NoteRecord) bool {
	absent := !d.standing.Unknown && !d.standing.Live && !d.standing.Closed && !d.standing.Removed
	old := d.now.Sub(note.At) > maxClaimAge
	return absent && (old || note.reachedBy(d.standing)) || old && note.Precedes(d.standing.Began)
}

// sampleObsolete returns the drafts of some further deliveries that have obsolete records. The order of a map is
// random, so every delivery is sampled eventually.
func (e *edit) sampleObsolete() (found []*draft) {
	sampled := map[string]bool{}
	for _, ids := range []iter.Seq[string]{maps.Keys(e.state.Claims), maps.Keys(e.state.notes)} {
		left := sampleSize
		for id := range ids {
			if left--; left < 0 {
				break
			}
			if e.drafts[id] != nil || sampled[id] {
				continue
			}
			sampled[id] = true
			d := e.read(id)
			_, recorded := e.state.Claims[id]
			if d.dropObsolete() || recorded && d.Claim == nil && len(d.Notes) == 0 {
				found = append(found, d)
			}
		}
	}
	return found
}

// makeRoomForClaim deletes the oldest ended claims if the delivery needs a record beyond the bound. Their notes stay.
func (e *edit) makeRoomForClaim(d *draft) error {
	if _, recorded := e.state.Claims[d.id]; recorded {
		return nil
	}
	bound := e.state.limits().claims
	if e.claims >= bound {
		e.free(&e.endedClaims, maps.Keys(e.state.Claims), func() bool { return e.claims < bound-bound/spareShare },
			func(other *draft) (time.Time, bool) { return e.state.Claims[other.id].At, other.current() == nil },
			func(other *draft) {
				other.Claim = nil
				e.claims--
			})
	}
	if e.claims >= bound {
		return reject("id", "%d deliveries are already claimed, which is the maximum: release unused claims", bound)
	}
	e.claims++
	return nil
}

// makeRoomForNote deletes the notes of evicted deliveries, and then those of closed or removed ones, if a note would
// exceed the bound.
func (e *edit) makeRoomForNote(size int) error {
	bound := e.state.limits().noteBytes
	if e.noteBytes+size > bound {
		e.free(&e.closedNotes, maps.Keys(e.state.notes), func() bool { return e.noteBytes+size <= bound-bound/spareShare },
			func(other *draft) (time.Time, bool) {
				other.dropObsolete()
				if len(other.Notes) == 0 {
					return time.Time{}, true
				}
				last := other.Notes[len(other.Notes)-1]
				ended := other.standing.Closed || other.standing.Removed
				return last.At, ended && (last.reachedBy(other.standing) || last.TopicID != other.standing.At.TopicID)
			},
			func(other *draft) {
				other.dropObsolete()
				if len(other.Notes) > 0 {
					other.Handling = Handling{} // the claim has a copy of a note
				}
				e.noteBytes -= sizeOfNotes(other.id, e.state.notes[other.id])
			})
	}
	if e.noteBytes+size > bound {
		return &NotesFullError{fmt.Sprintf("the notes of the live deliveries fill all %d MiB: withdraw notes, or close deliveries that have ended", bound>>20)}
	}
	e.noteBytes += size
	return nil
}

// free calls drop with the drafts of dispensable deliveries, the oldest first, until there is enough room. It searches
// all for them once in an edit, and keeps the rest in candidates.
func (e *edit) free(candidates *[]string, all iter.Seq[string], enough func() bool, dispensable func(*draft) (time.Time, bool), drop func(*draft)) {
	if *candidates == nil {
		times := map[string]time.Time{}
		for id := range all {
			if at, ok := dispensable(e.read(id)); ok {
				times[id] = at
			}
		}
		*candidates = slices.AppendSeq([]string{}, maps.Keys(times))
		slices.SortFunc(*candidates, func(a, b string) int { return times[a].Compare(times[b]) })
	}
	for ; len(*candidates) > 0 && !enough(); *candidates = (*candidates)[1:] {
		if id := (*candidates)[0]; e.drafts[id] == nil {
			drop(e.open(id))
		}
	}
}
