// Package humanize reads and writes durations and numbers in the forms that people use.
package humanize

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// ParseDuration accepts the syntax of [time.ParseDuration], which may begin with days of 24 hours: 3d, 1.5d, 1d12h.
func ParseDuration(text string) (time.Duration, error) {
	days, rest, hasDays := strings.Cut(text, "d")
	if !hasDays {
		return time.ParseDuration(text)
	}
	number, negative := strings.CutPrefix(days, "-")
	if !negative {
		number = strings.TrimPrefix(days, "+")
	}
	hours, err := time.ParseDuration(number + "h")
	var more time.Duration
	if err == nil && rest != "" {
		more, err = time.ParseDuration("0s" + rest) // rejects a sign, and a zero without a unit
	}
	if err != nil || strings.Trim(number, "0123456789.") != "" || rest != "" && !startsWithNumber(rest) || hours > (math.MaxInt64-more)/24 {
		return 0, fmt.Errorf("invalid duration %q", text)
	}
	if negative {
		return -24*hours - more, nil
	}
	return 24*hours + more, nil
}

// Ago returns the time that a duration names. People write both 2h and -2h for two hours ago, so the sign is ignored.
func Ago(text string, now time.Time) (time.Time, error) {
	d, err := ParseDuration(strings.TrimSpace(text))
	return now.Add(-d.Abs()), err
}

func startsWithNumber(text string) bool { return text[0] == '.' || text[0] >= '0' && text[0] <= '9' }
