package corrections

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

var (
	// formattedNumber matches 20,417, 20.417, 20 417, 2,04,170 and 20418.0. Its first group has all digits of the integer.
	formattedNumber = regexp.MustCompile(`^(\d{1,3}(?:[,.'’_ \x{a0}\x{202f}]\d{2,3})*[,.'’_ \x{a0}\x{202f}]\d{3}|\d+)(?:[.,]0+)?$`)
	// formattedUUID matches a UUID with or without hyphens, in braces, or as MySQL prints binary columns.
	formattedUUID = regexp.MustCompile(`^(?:\{|0x)?([[:xdigit:]]{8}(?:-?[[:xdigit:]]{4}){3}-?[[:xdigit:]]{12})\}?$`)
)

// appendFolded appends what the spellings of an ID have in common. Database clients, reports and data frames
// change the case, pad with blanks or zeros, and format numbers and UUIDs.
func appendFolded(b []byte, id string) []byte {
	if !isLowerCaseUUID(id) {
		return appendFoldedText(b, id)
	}
	for _, group := range [...]string{id[:8], id[9:13], id[14:18], id[19:23], id[24:]} {
		b = append(b, group...)
	}
	return b
}

// isLowerCaseUUID recognizes the most frequent kind of ID, of which a command may fold tens of millions. Digits and
// letters alternate at random there, so the loop has no branch that depends on them.
func isLowerCaseUUID(id string) bool {
	const hexDigits uint64 = 1<<10 - 1 | (1<<6-1)<<('a'-'0') // one bit for each character from '0' on
	if len(id) != 36 {
		return false
	}
	var digits uint64
	for i := range len(id) {
		digits += hexDigits >> (id[i] - '0') & 1
	}
	return digits == 32 && [...]byte{id[8], id[13], id[18], id[23]} == [...]byte{'-', '-', '-', '-'}
}

// appendFoldedText is appendFolded for any ID.
func appendFoldedText(b []byte, id string) []byte {
	id = strings.TrimSpace(id)
	digits, others := 0, 0
	for _, r := range id {
		if '0' <= r && r <= '9' {
			digits++
		} else if unicode.IsLetter(r) || r == '-' {
			others++
		}
	}
	keep := func(rune) bool { return true }
	switch {
	case others == 0 && digits == len(id):
		id = strings.TrimLeft(id, "0")
	case others == 0:
		if m := formattedNumber.FindStringSubmatch(id); m != nil {
			id, keep = strings.TrimLeft(m[1], "0"), unicode.IsDigit
		}
	case len(id) == 36 && id[8] == '-' && id[23] == '-': // too frequent for the regular expression
		keep = func(r rune) bool { return r != '-' }
	case len(id) == 34 || len(id) == 38:
		if m := formattedUUID.FindStringSubmatch(id); m != nil {
			id, keep = m[1], func(r rune) bool { return r != '-' }
		}
	}
	for _, r := range id {
		if keep(r) {
			b = utf8.AppendRune(b, unicode.ToLower(r))
		}
	}
	return b
}

func differOnlyInCase(a, b string) bool { return a != b && strings.EqualFold(a, b) }

// looksDamaged reports whether a client may have replaced characters of a text, as it does with those that its
// character set lacks.
func looksDamaged(text string) bool {
	return strings.Contains(text, "?") || strings.ContainsRune(text, utf8.RuneError)
}
