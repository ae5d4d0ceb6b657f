package timeparse

import (
	"cmp"
	"math"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
)

// Earliest is the earliest plausible event time, 2015-01-01 UTC, in Unix nanoseconds.
const Earliest = 1_420_070_400 * int64(time.Second)

// Parse returns the Unix nanoseconds of v, or the reason why it is not a time.
func (c Parser) Parse(v jsonvalue.Value) (nanos int64, problem string) {
	switch {
	case v.Kind == gjson.JSON && v.Text[0] == '[':
		return readTimeParts(v.Text, c)
	case v.Kind == gjson.JSON:
		return readTimeObject(v.Text, c)
	case isSerialDate(v.Text):
		return 0, serialDate
	case c.Day != nil && isDayNumber(v.Text):
		return readDayNumber(v.Text, c)
	case v.Kind == gjson.Number, jsonvalue.IsNumber(v.Text):
		return readTimeNumber(v.Text, v.Note == jsonvalue.WallClock, c)
	}
	return parseTimeText(v.Text, c)
}

const serialDate = "looks like an Excel serial date (days since 1900): format the column as yyyy-mm-dd hh:mm:ss and save the file again"

// isSerialDate reports whether text is how a spreadsheet counts the days of 2015 to 2099, with a
// decimal point or comma.
func isSerialDate(text string) bool {
	const days = len("42005")
	if jsonvalue.SkipDigits(text, 0) != days || text[:days] < "42005" || text[:days] > "73050" {
		return false
	}
	return len(text) == days || (text[days] == '.' || text[days] == ',') && jsonvalue.SkipDigits(text, days+1) == len(text)
}

// readTimeNumber parses a Unix time, with an optional fraction, in the unit that its magnitude
// implies (see [unixUnit]). An implausible one is tried as a compact date: 20261224101500.
//
// If wall is set, the number is local time in c.Zone encoded as UTC, as Debezium sends columns
// without a zone.
func readTimeNumber(text string, wall bool, c Parser) (nanos int64, problem string) {
	n, ok := jsonvalue.ParseDecimal(text)
	if !ok {
		return 0, notTime
	}
	nanos, ok = unixNano(n)
	if ok && nanos >= Earliest-int64(24*time.Hour) {
		if wall && c.Zone != nil {
			seconds := nanos / int64(time.Second)
			return c.local(seconds)*int64(time.Second) + nanos%int64(time.Second), ""
		}
		return nanos, ""
	}
	if digits := n.Whole; !n.Negative && (len(digits) == 12 || len(digits) == 14 || len(digits) == 17) {
		more := n.Fraction
		if len(digits) == 17 {
			digits, more = digits[:14], digits[14:]
		}
		text := digits[:8] + "T" + digits[8:]
		if more != "" {
			text += "." + more
		}
		if nanos, problem := parseTimeText(text, c); problem == "" || problem == noZone {
			return nanos, problem
		}
	}
	if digits := n.Whole; len(digits) == 8 && digits >= "20150101" && digits < "21" && digits[4] < '2' {
		if c.Day != nil {
			return parseTimeText(digits, c)
		}
		return 0, onlyDate
	}
	if !ok {
		return 0, notTime
	}
	return nanos, ""
}

// unixUnit returns the nanoseconds of the unit that n is in. The magnitude decides: 10^11 is the year 5138 in seconds,
// and 1973 in milliseconds.
func unixUnit(n int64) int64 {
	switch {
	case n > -1e11 && n < 1e11:
		return int64(time.Second)
	case n > -1e14 && n < 1e14:
		return int64(time.Millisecond)
	case n > -1e17 && n < 1e17:
		return int64(time.Microsecond)
	}
	return 1
}

// readTimeParts parses [2026,12,24,10,15,0,123000000], Jackson's default for a LocalDateTime. It
// has no zone, and omits zero seconds. As in Jackson, the last part is nanoseconds or, below 1000,
// milliseconds.
func readTimeParts(text string, c Parser) (nanos int64, problem string) {
	var parts [7]int
	n := 0
	valid := true
	gjson.Parse(text).ForEach(func(_, value gjson.Result) bool {
		v, ok := jsonvalue.ParseInteger(value.Raw)
		if valid = ok && n < len(parts) && v >= 0 && v < 1e9; valid {
			parts[n] = int(v)
			n++
		}
		return valid
	})
	if valid && n == 3 {
		return c.date(parts[0], parts[1], parts[2])
	}
	if !valid || n < 5 {
		return 0, notTime
	}
	if parts[6] < 1000 {
		parts[6] *= int(time.Millisecond)
	}
	t := timeText{
		parser: c, yearKnown: true,
		year: parts[0], month: parts[1], day: parts[2], hour: parts[3], minute: parts[4], second: parts[5], nanos: parts[6],
	}
	return t.unixNano()
}

// readTimeObject reads a time that was written as an object:
//
//	{"$date":1798106400123}                       MongoDB, also with a text or {"$numberLong":"…"}
//	{"$timestamp":{"t":1798106400,"i":1}}         MongoDB
//	{"seconds":1798106400,"nanos":123000000}      protobuf, Gson; also _seconds, epochSecond
//	{"year":2026,"monthValue":12,"dayOfMonth":24,"hour":10,…}                 Jackson without its module for times
//	{"date":{"year":2026,"month":12,"day":24},"time":{"hour":10,…}}           Gson
func readTimeObject(text string, c Parser) (nanos int64, problem string) {
	o := timeObject{calendar: timeText{parser: c, yearKnown: true}}
	o.scan(gjson.Parse(text), 0)
	switch {
	case !o.date.Absent():
		return c.Parse(o.date)
	case o.hasSeconds:
		if o.seconds < 0 || o.seconds > 9_223_372_035 {
			return 0, notTime
		}
		return o.seconds*int64(time.Second) + int64(o.calendar.nanos), ""
	case o.calendar.year != 0 && !o.hasHour:
		return c.date(o.calendar.year, o.calendar.month, o.calendar.day)
	case o.calendar.year != 0:
		return o.calendar.unixNano()
	}
	return 0, notTime
}

type timeObject struct {
	date       jsonvalue.Value // of {"$date":…}
	seconds    int64
	hasSeconds bool
	calendar   timeText
	hasHour    bool
}

func (o *timeObject) scan(object gjson.Result, depth int) {
	object.ForEach(func(key, value gjson.Result) bool {
		n, isInteger := jsonvalue.ParseInteger(cmp.Or(value.Str, value.Raw))
		part := func(to *int) {
			if isInteger && n >= 0 && n < 1e9 {
				*to = int(n)
			}
		}
		switch key.Str {
		case "$date":
			o.date = jsonvalue.Of(value)
			if value.IsObject() {
				o.date = jsonvalue.Value{Kind: gjson.Number, Text: value.Get("$numberLong").Str}
			}
		case "$timestamp", "date", "time", "dateTime":
			if value.IsObject() && depth < 3 {
				o.scan(value, depth+1)
			}
		case "offset":
			if total := value.Get("totalSeconds"); total.Exists() {
				o.calendar.offset, o.calendar.hasOffset = jsonvalue.ParseInteger(total.Raw)
			}
		case "seconds", "_seconds", "epochSecond", "t":
			o.seconds, o.hasSeconds = n, isInteger
		case "nanos", "_nanoseconds", "nano":
			part(&o.calendar.nanos)
		case "year":
			part(&o.calendar.year)
		case "monthValue", "month": // month may be a name beside monthValue
			part(&o.calendar.month)
		case "day", "dayOfMonth":
			part(&o.calendar.day)
		case "hour":
			part(&o.calendar.hour)
			o.hasHour = true
		case "minute":
			part(&o.calendar.minute)
		case "second":
			part(&o.calendar.second)
		}
		return true
	})
}

// unixNano converts d, in the unit that its magnitude implies, to nanoseconds, truncating the rest.
func unixNano(d jsonvalue.Decimal) (int64, bool) {
	n, ok := jsonvalue.ParseInteger(d.Whole)
	if !ok {
		return 0, false
	}
	unit := unixUnit(n)
	if n >= math.MaxInt64/unit && unit > 1 {
		return 0, false
	}
	nanos := n * unit
	for i := 0; i < len(d.Fraction) && unit > 1; i++ {
		unit /= 10
		nanos += unit * int64(d.Fraction[i]-'0')
	}
	if d.Negative {
		nanos = -nanos
	}
	return nanos, true
}
