package command

import (
	"strings"
	"time"

	"deliverystat/internal/humanize"
)

// PinnedTime returns the argument with which a later command gets the same time from a flag. text is the value of the
// flag, and at is what it has meant. The result is nil unless text is a duration, which would mean a later time by then.
func PinnedTime(flag, text string, at time.Time) []string {
	if _, err := humanize.Ago(strings.TrimSpace(text), at); err != nil {
		return nil
	}
	return []string{"--" + flag + "=" + at.UTC().Format(time.RFC3339Nano)}
}
