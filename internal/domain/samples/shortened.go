package samples

import (
	"regexp"
	"strings"
)

// shortened is how spreadsheets write a long number, some with a decimal comma.
var shortened = regexp.MustCompile(`^[1-9]([.,][0-9]+)?E\+[0-9]{2,3}$`)

// IsShortened reports whether text is a long number of which a spreadsheet has kept the
// first digits only, as in 6.01234E+12. Many numbers become the same text.
func IsShortened(text string) bool {
	return strings.Contains(text, "E+") && shortened.MatchString(text)
}

// UnshortenAdvice says how to get all digits of such numbers.
const UnshortenAdvice = "In the spreadsheet, format the column as text before importing the numbers, or as a number without decimals, and save the file again"
