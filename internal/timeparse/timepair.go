package timeparse

import (
	"fmt"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
)

// Join combines a date and a time of day from two fields, and returns an absent value if either is
// absent. With sinceMidnight, a numeric time of day is a Debezium TIME column.
func Join(date, timeOfDay jsonvalue.Value, sinceMidnight bool) jsonvalue.Value {
	if date.Absent() || timeOfDay.Absent() {
		return jsonvalue.Value{}
	}
	return jsonvalue.Value{Kind: gjson.String, Text: dateText(date) + "T" + timeOfDayText(timeOfDay, sinceMidnight)}
}

// JoinOptional is [Join] for a time of day that may be absent or empty, which leaves the date.
func JoinOptional(date, timeOfDay jsonvalue.Value, sinceMidnight bool) jsonvalue.Value {
	if IsZero(date) {
		return jsonvalue.Value{}
	}
	if timeOfDay.Text == "" {
		return jsonvalue.Value{Kind: gjson.String, Text: dateText(date)}
	}
	return Join(date, timeOfDay, sinceMidnight)
}

// dateText converts a date to text. It accepts text, [2026,12,24], 20261224, and Debezium's days
// since 1970. It removes the midnight that some databases append.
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

// timeOfDayText converts a time of day to text. It accepts text, [10,15,0], 101500 and, if
// sinceMidnight, milliseconds, microseconds or nanoseconds.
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
