// Package plural formats a number with its English noun.
package plural

import "fmt"

// Count returns "1 record" or "2 records". The noun must form its plural with an s.
func Count[N ~int | ~int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
