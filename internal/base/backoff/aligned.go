package backoff

import "time"

// Aligned returns the time from now until the first multiple of period after since. Periodic tasks that use it
// wake the process at the same moments, and waking up is most of the CPU time of an idle replica.
func Aligned(since time.Time, period time.Duration) time.Duration {
	return min(period, time.Until(since.Truncate(period).Add(period))) // the clock may have been set back
}
