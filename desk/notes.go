package desk

import "slices"

// earlierClaims is the chain of [Taken.Previous] as a list, the latest first.
type earlierClaims []Taken

// chain returns t and the claims before it. t may be nil.
func (t *Taken) chain() (claims earlierClaims) {
	for ; t != nil; t = t.Previous {
		claims = append(claims, *t)
	}
	return claims
}

// beforeClaim returns the claims that precede next, a new claim that follows t. holds means that t has not ended.
func (t *Taken) beforeClaim(next *Taken, holds bool) earlierClaims {
	if t.By == next.By && t.Note == next.Note { // as when a release is undone
		return t.Previous.chain()
	}
	claims := t.chain().withOwnNotes()
	if len(claims) > 0 && !holds { // two people may both write "no answer", and the second note is then no copy
		claims[0].Released = true
	}
	return claims
}

// beforeNote returns the claims that precede t once its holder has saved a note.
//
// A new note keeps only the note that it replaces. Keeping every edit would fill the space of all claims, at the
// expense of the notes of other deliveries.
func (t *Taken) beforeNote(note string) earlierClaims {
	claims := t.Previous.chain()
	if note == t.Note {
		return claims
	}
	claims = claims.withoutReplacedNote(t.By)
	if note == "" {
		return claims
	}
	replaced := *t
	replaced.Replaced = true
	return slices.Insert(claims, 0, replaced)
}

// withoutReplacedNote removes the note that the holder has replaced in the current claim, if there is one.
func (claims earlierClaims) withoutReplacedNote(holder string) earlierClaims {
	if len(claims) > 0 && claims[0].Replaced && claims[0].By == holder {
		return claims[1:]
	}
	return claims
}

// withOwnNotes returns the claims that have a note by their own author.
func (claims earlierClaims) withOwnNotes() (kept earlierClaims) {
	for i, t := range claims {
		copied := i+1 < len(claims) && t.CopiesNoteOf(&claims[i+1])
		if t.Note != "" && !copied {
			kept = append(kept, t)
		}
	}
	return kept
}

// CopiesNoteOf reports whether the note of t is by the holder of an earlier claim, because t has taken that claim over.
// A takeover copies the note and the delivery's status. earlier may be nil.
func (t *Taken) CopiesNoteOf(earlier *Taken) bool {
	return earlier != nil && !earlier.Released && earlier.Note == t.Note && earlier.Since.Equal(t.Since)
}

// linked returns the chain to store: at most maxPrevious claims, each with a note by its own author.
func (claims earlierClaims) linked() (latest *Taken) {
	kept := claims.withOwnNotes()
	for len(kept) > maxPrevious {
		i := kept.mostDispensable()
		kept = slices.Delete(kept, i, i+1)
	}
	for _, t := range slices.Backward(kept) {
		t.Previous, latest = latest, &t
	}
	return latest
}

// mostDispensable returns the index of the note to drop: the oldest replaced note of an ended claim, or else the oldest note.
// If that is another person's, the note that the holder has replaced in the current claim goes instead.
func (claims earlierClaims) mostDispensable() int {
	drop := len(claims) - 1
	for i := 1; i < len(claims); i++ {
		if claims[i].Replaced {
			drop = i
		}
	}
	if claims[0].Replaced && claims[0].By != claims[drop].By {
		return 0
	}
	return drop
}
