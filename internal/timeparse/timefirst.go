package timeparse

import (
	"strings"

	"deliverystat/internal/jsonvalue"
)

// atTimeOfDay reports whether the text continues with an hour and a colon, as no date does.
func (t *timeText) atTimeOfDay() bool {
	digits := jsonvalue.SkipDigits(t.rest, 0)
	return (digits == 1 || digits == 2) && strings.HasPrefix(t.rest[digits:], ":")
}

// readTimeFirst reads a time of day that precedes its date, as in "02:30 PM, December 29 2026". AM or PM and
// the zone may be before or after the date.
func (t *timeText) readTimeFirst() (problem string) {
	if !t.readTimeOfDay() || strings.HasPrefix(t.rest, "-") { // 09:00-10:00 is a slot, and has no offset
		return notTime
	}
	for t.skipToDate(); t.rest != ""; t.skipToDate() {
		withDate := *t
		found := withDate.readDate()
		switch {
		case withDate.shortYear:
			return shortYear
		case found:
			*t = withDate
			return t.readRest()
		case t.atDigit() || !t.readMore():
			return notTime
		}
	}
	return notTime
}

// skipToDate skips what may separate a time of day from the date after it.
func (t *timeText) skipToDate() {
	t.skipSpace()
	for _, separator := range []string{",", "- ", "– ", "· ", "| ", "on "} {
		t.rest = strings.TrimPrefix(t.rest, separator)
		t.skipSpace()
	}
}
