// Package novalue recognizes the texts with which databases and their clients say that a column has no value. Events
// and exports share these rules, so a column means the same on both sides of a comparison.
package novalue

import "strings"

// IsNull reports whether a cell of a table is how a database client prints a null.
func IsNull(cell string) bool {
	switch cell {
	case `\N`, "NULL", "null", "ᴺᵁᴸᴸ", "∅", "␀", "¤":
		return true
	}
	inBrackets := len(cell) == len("[null]") && strings.ContainsAny(cell[:1], "[(<{") &&
		strings.ContainsAny(cell[5:], "])>}")
	return inBrackets && strings.EqualFold(cell[1:5], "null")
}

// IsUnset reports whether text is what a flag or a time holds until it is set: false, or an empty, zero or endless
// time. The meaning of stored events depends on the result.
func IsUnset(text string) bool {
	const zeroBit = "aa=="             // MySQL's BIT(1), in base64
	if strings.HasPrefix(text, "20") { // nearly every time
		return false
	}
	switch strings.ToLower(text) {
	case "false", "f", "n", "no", "null", zeroBit:
		return true
	}
	return IsZeroTime(strings.TrimSpace(text)) || strings.HasPrefix(text, "9999-")
}

// IsZeroTime reports whether text is empty, 0, the first day of 1970 or of the year 1, or MySQL's zero date.
func IsZeroTime(text string) bool {
	if strings.HasPrefix(text, "20") { // nearly every time
		return false
	}
	if rest, ok := strings.CutPrefix(text, "/Date("); ok {
		text = strings.TrimSuffix(rest, ")/")
	}
	// The numbers are the year 1 in Unix time of any unit, and in days.
	for _, prefix := range [...]string{"0000-", "0001-01-01", "1970-01-01", "-62135", "-719162"} {
		if strings.HasPrefix(text, prefix) {
			return true
		}
	}
	return strings.Trim(text, "0.") == ""
}
