package codecs

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// spellings finds the statuses of a lifecycle by names that are spelled in another way:
// "Delivered", "picked-up", "pickedUp", "Canceled". These are no aliases of the
// lifecycle, whose version every table keeps.
type spellings map[string]Status

func newSpellings(l *Lifecycle) spellings {
	all := spellings{}
	several := map[string]bool{}
	for name, status := range l.meaning {
		spelled := spelling(name)
		if other, taken := all[spelled]; taken && other != status {
			several[spelled] = true // only the exact name tells
		}
		all[spelled] = status
	}
	for name := range several {
		delete(all, name)
	}
	delete(all, spelling(UnknownName))
	delete(all, "")
	return all
}

// synonymsIn returns the synonyms of l whose statuses counted has.
func (l *Lifecycle) synonymsIn(counted *Lifecycle) spellings {
	all := spellings{}
	for name, synonyms := range l.synonyms {
		if status, ok := counted.Parse(name); ok {
			for _, synonym := range synonyms {
				all[spelling(synonym)] = status
			}
		}
	}
	return all
}

// spelling returns what all spellings of a name have in common: its letters without their
// case, hyphens, underscores, spaces and dots beside them left out, and cancelled as canceled.
// Korean syllables may come in parts, as macOS writes them, and letters in full width.
//
// Names may be numbers, and -1 is not 1, nor 1.0 the same as 10.
func spelling(name string) string {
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
