package backoff

import "time"

// Aligned returns the time from now until the first multiple of period after since. Periodic work
// that waits for it wakes the process together, and waking up is most of what an idle replica costs.
func Aligned(since time.Time, period time.Duration) time.Duration {
	return min(period, time.Until(since.Truncate(period).Add(period))) // the clock may have been set back
}
