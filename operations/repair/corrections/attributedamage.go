package corrections

import (
	"fmt"
	"strings"
	"unicode"

	"deliverystat/internal/humanize"
)

// Damage is what a program has done to the values of a column. Only a value that the table has too can show it.
type Damage uint8

// The kinds of damage.
const (
	Undamaged Damage = iota
	// ReformattedNumbers means that a spreadsheet or a data frame has dropped leading zeros, or changed separators.
	ReformattedNumbers
	// ReplacedCharacters means that a client has written a question mark for what its character set lacks.
	ReplacedCharacters
)

// MayAffect reports whether a value of a column with this damage may differ from that of the database.
func (d Damage) MayAffect(text string) bool {
	return d == ReformattedNumbers && formattedNumber.MatchString(strings.TrimSpace(text)) ||
		d == ReplacedCharacters && looksDamaged(text)
}

// Describe says why so many values of an attribute are not written, and what helps. It names no value.
func (d Damage) Describe(name string, values int) string {
	cause := "other numbers of that column have lost their leading zeros, or have another format than in the events: " +
		"export the column as the events spell it, and do not save the file with a spreadsheet"
	if d == ReplacedCharacters {
		cause = "other values of that column have a question mark in place of a character: export in UTF-8"
	}
	return fmt.Sprintf("%s%s is not written for %s, because %s", attributePrefix, name, humanize.Count(values, "delivery"), cause)
}

// Agrees reports whether the text of a row is the stored text, or what saving the file has made of that text. Saving
// adds no leading zeros, so a row with more of them corrects a value from a damaged file.
func (a *Attributes) Agrees(row *Row, text, stored string) (bool, Damage) {
	switch {
	case text == stored:
		return true, Undamaged
	case text == "" || stored == "":
		return false, Undamaged
	case a.unended == unendedValue{row.Line, text} && strings.HasPrefix(stored, text), PlainValue(text) == PlainValue(stored):
		return true, Undamaged
	case text == strings.Map(asciiOrQuestionMark, stored):
		return true, ReplacedCharacters
	case isSameNumber(text, stored) && leadingZeros(text) <= leadingZeros(stored):
		return true, ReformattedNumbers
	}
	return false, Undamaged
}

func isSameNumber(a, b string) bool {
	return !strings.ContainsFunc(a+b, unicode.IsLetter) && string(appendFolded(nil, a)) == string(appendFolded(nil, b))
}

func leadingZeros(number string) int {
	number = strings.TrimSpace(number)
	return len(number) - len(strings.TrimLeft(number, "0"))
}

// asciiOrQuestionMark is what a client makes of a character that its character set lacks.
func asciiOrQuestionMark(r rune) rune {
	if r > unicode.MaxASCII {
		return '?'
	}
	return r
}
