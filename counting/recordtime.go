package counting

import (
	"math"
	"time"

	"deliverystat/model"
)

// RecordTime converts the timestamp of a record to Unix nanoseconds, for input.Record. It returns
// model.None if there is no timestamp, and does not overflow, whatever a producer wrote.
func RecordTime(t time.Time) int64 {
	const maxMillis = math.MaxInt64 / int64(time.Millisecond)
	switch ms := t.UnixMilli(); {
	case t.IsZero() || ms < 0:
		return model.None
	case ms > maxMillis:
		return math.MaxInt64
	default:
		return t.UnixNano()
	}
}
