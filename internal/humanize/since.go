package humanize

import (
	"fmt"
	"time"
)

// Since says how long ago a time was, such as "5 min ago". It rounds down to the largest unit of which there are two.
func Since(at, now time.Time) string {
	const day = 24 * time.Hour
	switch age := now.Sub(at); {
	case age < -time.Minute:
		return "at " + at.Format(time.RFC3339) + ", in the future"
	case age < 2*time.Minute:
		return fmt.Sprintf("%d s ago", max(0, age/time.Second))
	case age < 2*time.Hour:
		return fmt.Sprintf("%d min ago", age/time.Minute)
	case age < 2*day:
		return fmt.Sprintf("%d h ago", age/time.Hour)
	default:
		return fmt.Sprintf("%d days ago", age/day)
	}
}
