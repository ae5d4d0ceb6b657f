package replacement

import (
	"strconv"
	"time"
)

// DoubtHeader says that a run of reread leaves deliveries in doubt, and has the wall time of that run.
const DoubtHeader = "deliverystat.doubt"

// FormatDoubt returns the value of a [DoubtHeader].
func FormatDoubt(at time.Time) []byte { return strconv.AppendInt(nil, at.UnixNano(), 10) }

// ParseDoubt returns the time in the value of a [DoubtHeader], in Unix nanoseconds.
func ParseDoubt(value []byte) (at int64, valid bool) {
	at, err := strconv.ParseInt(string(value), 10, 64)
	return at, err == nil && at > 0
}
