package humanize

import (
	"fmt"
	"strings"
)

// Count returns "1 record" or "2 records". The noun must form its plural with an s, or with ies in place of a y after a consonant.
func Count[N ~int | ~int64](n N, noun string) string {
	if stem, found := strings.CutSuffix(noun, "y"); found && n != 1 && strings.TrimRight(stem, "aeiou") == stem {
		noun = stem + "ies"
	} else if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// Thousands formats a count of 1234567 as 1,234,567.
func Thousands[N ~int | ~int64](n N) string {
	digits := fmt.Sprint(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}
