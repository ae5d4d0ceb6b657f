package timeparse

import (
	"cmp"
	"time"

	"deliverystat/internal/jsonvalue"
)

// This file reads dates without a time of day; see [Parser.Day].

const secondsPerDay = 24 * 60 * 60

// ParseDay is [Parser.Parse] for a date that may be written as its midnight. Other times stay times.
func (c Parser) ParseDay(v jsonvalue.Value) (nanos int64, problem string) {
	local := false
	c.UsedZone = &local
	if nanos, problem = c.Parse(v); problem != "" {
		return 0, problem
	}
	at, zones := time.Unix(0, nanos), []*time.Location{cmp.Or(c.Zone, time.UTC)}
	if written := c.ZoneIn(v); written != nil && offsetAt(at.Unix(), written) != 0 {
		zones[0] = written
	} else if !local { // a time in UTC is either the converted start of a local day, or a date with zeros appended
		zones = append(zones, time.UTC)
	}
	for _, in := range zones {
		if year, month, day := at.In(in).Date(); day != at.Add(-1).In(in).Day() {
			return c.Day(time.Date(year, month, day, 0, 0, 0, 0, time.UTC), zones[0]), ""
		}
	}
	return nanos, ""
}

func (c Parser) date(year, month, day int) (nanos int64, problem string) {
	if c.Day == nil {
		return 0, onlyDate
	}
	text := timeText{parser: c, year: year, yearKnown: true, month: month, day: day, dateOnly: true}
	return text.unixNano()
}

// isDayNumber reports whether text counts the days since 1970, as Debezium encodes a DATE column. The
// range is from 2015 until the serial dates of spreadsheets begin.
func isDayNumber(text string) bool {
	return len(text) == len("16436") && jsonvalue.SkipDigits(text, 0) == len(text) && text >= "16436" && text < "42005"
}

func readDayNumber(text string, c Parser) (nanos int64, problem string) {
	days, _ := jsonvalue.ParseInteger(text)
	return (&timeText{parser: c}).dayInZone(days * secondsPerDay)
}

// readEndOfDate reports whether the text ends after its date, or has only the zone that XML Schema allows.
func (t *timeText) readEndOfDate() bool {
	offset, zoned := ParseOffset(t.rest)
	// Debezium appends a Z to every date, so that one does not overrule the zone of the profile.
	if zoned && (len(t.rest) > 1 || t.parser.Zone == nil) {
		t.offset, t.hasOffset = offset/int64(time.Second), true
	}
	t.dateOnly = zoned || t.rest == ""
	return t.dateOnly
}

// dayInZone returns the instant that stands for the date whose midnight in UTC is this Unix time.
func (t *timeText) dayInZone(midnight int64) (nanos int64, problem string) {
	zone := t.parser.Zone
	if t.hasOffset {
		zone = time.FixedZone("", int(t.offset))
	}
	if zone == nil {
		return 0, noZone
	}
	return t.parser.Day(time.Unix(midnight, 0).UTC(), zone), ""
}
