package timeparse

import (
	"fmt"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
)

// Join makes one event time of a date and a time of day that are in two fields. The
// field is absent if one of them is. A number may be what Debezium sends of a column TIME.
func Join(date, clock jsonvalue.Value, sinceMidnight bool) jsonvalue.Value {
	if date.Absent() || clock.Absent() {
		return jsonvalue.Value{}
	}
	return jsonvalue.Value{Kind: gjson.String, Text: dateText(date) + "T" + timeOfDayText(clock, sinceMidnight)}
}

// dateText returns a date as a text. One may be a text, [2026,12,24], 20261224, or the
// days since 1970 that Debezium sends. Some databases put a midnight behind it.
func dateText(v jsonvalue.Value) string {
	if v.Kind == gjson.JSON && v.Text[0] == '[' && len(v.Text) < maxTimeText {
		parts := gjson.Parse(v.Text).Array()
		if len(parts) == 3 {
			return fmt.Sprintf("%04d-%02d-%02d", parts[0].Int(), parts[1].Int(), parts[2].Int())
		}
	}
	if n, ok := jsonvalue.ParseInteger(v.Text); ok && v.IsInteger() && n > 0 && n < 1e6 {
		return time.Unix(n*24*60*60, 0).UTC().Format(time.DateOnly)
	}
	text := strings.TrimSpace(v.Text)
	if i := strings.IndexAny(text, "T "); i == len(time.DateOnly) && strings.HasPrefix(text[i+1:], "00:00") {
		text = text[:i]
	}
	return text
}

// timeOfDayText returns a time of day as a text. One may be a text, [10,15,0], 101500 or,
// if sinceMidnight, milliseconds, microseconds or nanoseconds.
func timeOfDayText(v jsonvalue.Value, sinceMidnight bool) string {
	if v.Kind == gjson.JSON && v.Text[0] == '[' && len(v.Text) < maxTimeText {
		parts := gjson.Parse(v.Text).Array()
		if len(parts) == 2 {
			return fmt.Sprintf("%02d:%02d", parts[0].Int(), parts[1].Int())
		}
		if len(parts) == 3 {
			return fmt.Sprintf("%02d:%02d:%02d", parts[0].Int(), parts[1].Int(), parts[2].Int())
		}
	}
	n, ok := jsonvalue.ParseInteger(v.Text)
	if !ok || !v.IsInteger() || n < 0 {
		return strings.TrimSpace(v.Text)
	}
	const day = int64(24 * time.Hour)
	unit := int64(1)
	switch {
	case !sinceMidnight && n <= 235959:
		return fmt.Sprintf("%06d", n)
	case n < day/int64(time.Millisecond):
		unit = int64(time.Millisecond)
	case n < day/int64(time.Microsecond):
		unit = int64(time.Microsecond)
	}
	return time.Unix(0, n*unit).UTC().Format("15:04:05.999999999")
}
