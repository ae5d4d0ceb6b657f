// Package plural formats a number with its English noun.
package plural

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
