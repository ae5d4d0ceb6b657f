package reconcile

import (
	"fmt"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/base/duration"
)

// ParseAsOf reads the flag --as-of; "" is the zero time. An export cannot be newer than the time at
// which it was saved, so that is what "now" means.
func ParseAsOf(text string, now, saved time.Time) (time.Time, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return time.Time{}, nil
	}
	if strings.EqualFold(text, "now") {
		return saved, nil
	}
	if ago, err := duration.Parse(text); err == nil {
		return now.Add(-ago.Abs()), nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z07", "2006-01-02T15:04Z07:00"} { // the second as psql prints it
		switch at, err := time.Parse(layout, strings.Replace(text, " ", "T", 1)); {
		case err != nil:
		case at.After(now.Add(time.Minute)):
			return at, fmt.Errorf("%s is in the future", text)
		case at.Before(time.Unix(0, codecs.MinEventTime)):
			return at, fmt.Errorf("%s is before 2015", text)
		default:
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("want now, a time with a zone such as 2026-12-25T03:00:00Z, or a duration such as 5m, got %.64q", text)
}

// asOf returns when the export was taken. Too early a time only hides recent differences, but too
// late a time makes new deliveries look absent. So a row from a fast clock does not count.
func (o *Options) asOf(newest int64) int64 {
	switch {
	case !o.AsOf.IsZero():
		return o.AsOf.UnixNano()
	case newest == codecs.None:
		return o.Saved.UnixNano()
	}
	return min(newest, o.Saved.UnixNano())
}
