package model

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Spellings maps normalized names to statuses, which matches "Delivered", "picked-up", "pickedUp"
// and "Canceled". They are not aliases, which would change the lifecycle version of every table.
type Spellings map[string]Status

// NewSpellings returns the spellings of the names and aliases of l, except the ambiguous ones.
func NewSpellings(l *Lifecycle) Spellings {
	all := Spellings{}
	excluded := []string{Spelling(UnknownName), ""}
	for name, status := range l.bySentName {
		spelled := Spelling(name)
		if other, exists := all[spelled]; exists && other != status {
			excluded = append(excluded, spelled) // ambiguous, so only exact names match
		}
		all[spelled] = status
	}
	for _, name := range excluded {
		delete(all, name)
	}
	return all
}

// SynonymsIn returns the synonyms of l for the statuses that are also in counted.
func (l *Lifecycle) SynonymsIn(counted *Lifecycle) Spellings {
	all := Spellings{}
	for name, synonyms := range l.synonyms {
		if status, ok := counted.Parse(name); ok {
			for _, synonym := range synonyms {
				all[Spelling(synonym)] = status
			}
		}
	}
	return all
}

// Spelling normalizes a name. It ignores case, and hyphens, underscores, spaces and dots next to
// letters, and equates cancelled with canceled. It also composes Korean syllables, which macOS
// decomposes, and folds full-width letters.
//
// Names may be numbers, and -1 is not 1, nor 1.0 the same as 10.
func Spelling(name string) string {
	var b strings.Builder
	b.Grow(len(name))
	separated, afterLetter := false, false
	for _, r := range strings.ToUpper(strings.TrimSpace(norm.NFKC.String(name))) {
		if strings.ContainsRune("-_ .", r) {
			separated = true
			continue
		}
		isLetter := unicode.IsLetter(r)
		if separated && !afterLetter && !isLetter {
			b.WriteByte('-')
		}
		b.WriteRune(r)
		separated, afterLetter = false, isLetter
	}
	spelled := b.String()
	for _, end := range []string{"ED", "ING", "ATION"} {
		spelled = strings.ReplaceAll(spelled, "LL"+end, "L"+end)
	}
	return spelled
}
