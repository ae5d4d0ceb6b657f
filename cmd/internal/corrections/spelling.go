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
