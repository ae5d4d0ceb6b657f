package timeparse

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
)

// Parser holds the settings that resolve ambiguous times. The zero value rejects them.
type Parser struct {
	Zone  *time.Location // for times without a zone
	Order DateOrder      // of dates such as 01/02/2026
	// UsedZone, if not nil, is set to true when a time is read in Zone.
	UsedZone *bool
	// Day, if not nil, makes a date without a time of day valid. It returns the instant that stands for
	// the date, which is given as its midnight in UTC.
	Day func(date time.Time, zone *time.Location) int64
}

// local converts a local time in Zone to Unix time.
func (c Parser) local(wall int64) int64 {
	if c.UsedZone != nil {
		*c.UsedZone = true
	}
	return instant(wall, c.Zone)
}

// DateOrder says what comes first in a date such as 01/02/2026.
type DateOrder uint8

// Date orders.
const (
	orderUnknown DateOrder = iota
	DayFirst
	MonthFirst
)

// maxTimeText limits the length of a time. The longest known format, JavaScript's with a zone name,
// has about 80 bytes.
const maxTimeText = 120

// timeText parses extended and basic ISO 8601, RFC 2822 and its variants, and the default formats
// of databases and languages. Ambiguous text is rejected unless the Parser resolves it.
type timeText struct {
	rest   string
	parser Parser

	year, month, day     int // month and day are 0 until they are known
	yearKnown, shortYear bool
	hour, minute, second int
	nanos                int
	afternoon, forenoon  bool
	dateOnly             bool
	offset               int64 // seconds east of UTC, if hasOffset
	hasOffset            bool
	region, abbreviation string
	first, other         int // of a date whose order is not known, if first is not 0
}

// parseTimeText returns the Unix nanoseconds of s, or the reason why it is invalid.
func parseTimeText(s string, c Parser) (nanos int64, problem string) {
	if len(s) > maxTimeText {
		return 0, notTime
	}
	if strings.Contains(s, "년") || strings.Contains(s, "年") {
		s = strings.NewReplacer("년 ", "-", "월 ", "-", "일", "", "年", "-", "月", "-", "日", "").Replace(s)
	}
	t := timeText{rest: strings.TrimSpace(s), parser: c}
	if strings.HasPrefix(t.rest, "/Date(") && strings.HasSuffix(t.rest, ")/") {
		return parseDotNetDate(t.rest[len("/Date(") : len(t.rest)-len(")/")])
	}
	if problem := t.read(); problem != "" {
		return 0, problem
	}
	return t.unixNano()
}

// ZoneIn returns the zone or the offset that the text of a time names, or nil.
func (c Parser) ZoneIn(v jsonvalue.Value) *time.Location {
	t := timeText{rest: strings.TrimSpace(v.Text), parser: c}
	if v.Kind != gjson.String || len(v.Text) > maxTimeText || t.read() != "" {
		return nil
	}
	if t.region != "" {
		return zoneInAnyCase(t.region)
	}
	if !t.hasOffset {
		if t.offset, t.hasOffset = abbreviated(t.abbreviation, 0, nil); !t.hasOffset {
			return nil
		}
	}
	return time.FixedZone("", int(t.offset))
}

// parseDotNetDate parses the content of legacy .NET's "/Date(1798106400123+0900)/": Unix
// milliseconds, which the offset does not change.
func parseDotNetDate(s string) (nanos int64, problem string) {
	if i := strings.LastIndexAny(s, "+-"); i > 0 {
		s = s[:i]
	}
	ms, ok := jsonvalue.ParseInteger(s)
	if !ok || ms < 0 || ms > 9_223_372_036_854 {
		return 0, notTime
	}
	return ms * int64(time.Millisecond), ""
}

func (t *timeText) read() (problem string) {
	if t.atTimeOfDay() {
		return t.readTimeFirst()
	}
	switch ok := t.readDate(); {
	case t.shortYear:
		return shortYear
	case !ok:
		return notTime
	}
	if t.skipSpace(); t.parser.Day != nil && t.readEndOfDate() {
		return ""
	}
	if t.rest == "" || !t.readSeparator() {
		return onlyDate
	}
	if !t.readTimeOfDay() {
		return notTime
	}
	return t.readRest()
}

// readRest reads what follows both the date and the time of day.
func (t *timeText) readRest() (problem string) {
	for t.skipSpace(); t.rest != ""; t.skipSpace() {
		if !t.readMore() {
			return notTime
		}
	}
	return ""
}

// readSeparator reads the separator before the time of day. A hyphen must precede Db2's 10.15.00 or
// a compact 101500, because -05:00 is the offset of a date.
func (t *timeText) readSeparator() bool {
	switch t.rest[0] {
	case 'T', 't', ',', ':', '_':
		t.rest = t.rest[1:]
	case '-':
		t.rest = t.rest[1:]
		if digits := jsonvalue.SkipDigits(t.rest, 0); digits != 6 && (digits != 2 || !strings.HasPrefix(t.rest[2:], ".")) {
			return false
		}
	}
	t.skipSpace()
	t.rest = strings.TrimPrefix(t.rest, "at ")
	for _, half := range []string{"오전", "AM ", "오후", "PM "} { // where Korean texts have it
		if rest, ok := strings.CutPrefix(t.rest, half); ok {
			t.rest = rest
			t.forenoon = half == "오전" || half == "AM "
			t.afternoon = !t.forenoon
			break
		}
	}
	t.skipSpace()
	return true
}

// skipSpace also skips the narrow spaces that ICU puts before AM and PM.
func (t *timeText) skipSpace() {
	if t.rest != "" && (t.rest[0] <= ' ' || t.rest[0] > '~') { // TrimLeft is slow to find nothing
		t.rest = strings.TrimLeft(t.rest, " \t\u00a0\u202f")
	}
}

// number reads up to maxDigits digits, and returns how many there were.
func (t *timeText) number(maxDigits int) (n, digits int) {
	for digits < maxDigits && digits < len(t.rest) && jsonvalue.IsDigit(t.rest[digits]) {
		n = 10*n + int(t.rest[digits]-'0')
		digits++
	}
	t.rest = t.rest[digits:]
	return n, digits
}

// word reads a zone name, AM or PM.
func (t *timeText) word() string {
	end := 0
	for end < len(t.rest) {
		r, size := utf8.DecodeRuneInString(t.rest[end:])
		if r < utf8.RuneSelf && (r|0x20 < 'a' || r|0x20 > 'z') && (end == 0 || r != '/' && r != '_') || r == 0xa0 || r == 0x202f {
			break
		}
		end += size
	}
	word := t.rest[:end]
	t.rest = t.rest[end:]
	return word
}

// name reads the name of a month or a day.
func (t *timeText) name() string {
	end := 0
	for end < len(t.rest) && (t.rest[end]|0x20 >= 'a' && t.rest[end]|0x20 <= 'z') {
		end++
	}
	name := t.rest[:end]
	t.rest = t.rest[end:]
	return name
}

func (t *timeText) atDigit() bool { return t.rest != "" && jsonvalue.IsDigit(t.rest[0]) }

func (t *timeText) accept(c byte) bool {
	if t.rest == "" || t.rest[0] != c {
		return false
	}
	t.rest = t.rest[1:]
	return true
}

// readTimeOfDay reads "10:15", "10:15:00.123", "101500", and "10.15.00.123".
func (t *timeText) readTimeOfDay() bool {
	n, digits := t.number(6)
	switch digits {
	case 1, 2:
		if t.rest == "" || t.rest[0] != ':' && t.rest[0] != '.' {
			return false
		}
		separator := t.rest[0]
		t.rest = t.rest[1:]
		t.hour = n
		if t.minute, digits = t.number(2); digits != 2 {
			return false
		}
		if t.accept(separator) {
			if t.second, digits = t.number(2); digits != 2 {
				return false
			}
			return t.readFraction()
		}
		return separator == ':'
	case 4:
		t.hour, t.minute = n/100, n%100
		return true
	case 6:
		t.hour, t.minute, t.second = n/10000, n/100%100, n%100
		return t.readFraction()
	}
	return false
}

// readFraction reads a fraction of a second, after a dot, a comma, or the colon of SQL Server.
// Digits beyond nanoseconds are truncated.
func (t *timeText) readFraction() (ok bool) {
	if t.rest == "" || t.rest[0] != '.' && t.rest[0] != ',' && t.rest[0] != ':' {
		return true
	}
	t.nanos, t.rest, ok = Fraction(t.rest, t.rest[0])
	return ok
}

// readMore reads one element after the time of day.
func (t *timeText) readMore() bool {
	switch c := t.rest[0]; {
	case t.accept(','):
		return true
	case c == '(': // a comment that repeats the zone
		var closed bool
		_, t.rest, closed = strings.Cut(t.rest, ")")
		return closed && (t.hasOffset || t.abbreviation != "")
	case c == '[': // java.time's zone ID; a preceding offset takes precedence
		region, rest, closed := strings.Cut(t.rest[1:], "]")
		if !closed || t.region != "" {
			return false
		}
		t.region, t.rest = region, rest
		return true
	case c == '+', c == '-', strings.HasPrefix(t.rest, "\u2212"):
		return !t.hasOffset && t.readOffset()
	case jsonvalue.IsDigit(c):
		year, digits := t.number(4)
		if digits != 4 || t.yearKnown {
			return false
		}
		t.year, t.yearKnown = year, true
		return true
	case strings.HasPrefix(t.rest, "m="): // Go prints its monotonic clock
		t.rest = ""
		return true
	}
	return t.readWord()
}

func (t *timeText) readWord() bool {
	if len(t.rest) >= 4 && (strings.EqualFold(t.rest[:4], "a.m.") || strings.EqualFold(t.rest[:4], "p.m.")) {
		t.rest = t.rest[:1] + "m" + t.rest[4:]
	}
	word := t.word()
	switch {
	case word == "":
		return false
	case strings.EqualFold(word, "Z"):
		known := t.hasOffset
		t.hasOffset = true
		return !known
	case len(word) == 2 && strings.EqualFold(word, "AM"), len(word) == 2 && strings.EqualFold(word, "PM"):
		if t.afternoon || t.forenoon {
			return false
		}
		t.afternoon = word[0]|0x20 == 'p'
		t.forenoon = !t.afternoon
		return true
	case strings.Contains(word, "/"):
		if t.region != "" {
			return false
		}
		end := strings.IndexAny(t.rest+" ", " ])") // as in Etc/GMT+9
		t.region, t.rest = word+t.rest[:end], t.rest[end:]
		return true
	case t.abbreviation != "": // Oracle's TZR TZD has both
		return false
	case t.region == "" && len(word) > len("CEST") && zoneInAnyCase(word) != nil: // such as JAPAN
		t.region = word
		return true
	case strings.EqualFold(word, "UTC") || strings.EqualFold(word, "GMT"):
		word = strings.ToUpper(word)
	}
	t.abbreviation = word
	if (word == "GMT" || word == "UTC") && t.rest != "" && (t.rest[0] == '+' || t.rest[0] == '-') {
		return !t.hasOffset && t.readOffset()
	}
	return true
}

// readOffset reads "+09:00", "+0900", "+09", "+9" and "+09:00:00".
func (t *timeText) readOffset() bool {
	sign, size := utf8.DecodeRuneInString(t.rest)
	t.rest = t.rest[size:]
	n, digits := t.number(6)
	hours, minutes, seconds := n, 0, 0
	switch digits {
	case 1, 2:
		for _, part := range []*int{&minutes, &seconds} {
			if !t.accept(':') {
				break
			}
			if *part, digits = t.number(2); digits != 2 {
				return false
			}
		}
	case 4:
		hours, minutes = n/100, n%100
	case 6:
		hours, minutes, seconds = n/10000, n/100%100, n%100
	default:
		return false
	}
	t.offset, t.hasOffset = int64(hours*3600+minutes*60+seconds), true
	if sign != '+' {
		t.offset = -t.offset
	}
	return hours <= 23 && minutes <= 59 && seconds <= 59
}

// unixNano combines the parsed parts.
func (t *timeText) unixNano() (nanos int64, problem string) {
	if t.first != 0 {
		return 0, fmt.Sprintf("may be %d %s %d or %d %s %d: set \"dates: day-first\" or \"dates: month-first\" in a profile (--profile)",
			t.first, time.Month(t.other), t.year, t.other, time.Month(t.first), t.year)
	}
	if t.afternoon || t.forenoon {
		if t.hour < 1 || t.hour > 12 {
			return 0, noSuchTime
		}
		t.hour %= 12
		if t.afternoon {
			t.hour += 12
		}
	}
	if !t.yearKnown {
		return 0, "has no year"
	}
	wall, ok := wallTime(t.year, t.month, t.day, t.hour, t.minute, t.second)
	if !ok {
		return 0, noSuchTime
	}
	if !isZoneOffset(t.offset) {
		return 0, noSuchOffset
	}
	if t.dateOnly {
		return t.dayInZone(wall)
	}
	unix, problem := t.unix(wall)
	if problem != "" {
		return 0, problem
	}
	if t.second == 60 && !isLeapSecond(unix-1) {
		return 0, noSuchTime
	}
	return unix*int64(time.Second) + int64(t.nanos), ""
}

// unix converts the local time wall to Unix time, in the zone of the text or else of the profile.
func (t *timeText) unix(wall int64) (seconds int64, problem string) {
	if t.hasOffset {
		return wall - t.offset, ""
	}
	zone := t.parser.Zone
	if t.region != "" {
		if zone = Zone(t.region); zone == nil {
			zone = zoneInAnyCase(t.region)
		}
		if zone == nil {
			return 0, fmt.Sprintf("has an unknown time zone %.64q", t.region)
		}
	}
	if t.abbreviation != "" { // disambiguates the repeated hour at the end of daylight saving time
		offset, ok := abbreviated(t.abbreviation, wall, zone)
		if !ok {
			return 0, fmt.Sprintf("has an unknown or ambiguous time zone %.64q: "+zoneHint, t.abbreviation)
		}
		return wall - offset, ""
	}
	if t.region != "" {
		return instant(wall, zone), ""
	}
	if zone == nil {
		return 0, noZone
	}
	return t.parser.local(wall), ""
}

const (
	zoneHint = "set one in a profile (--profile), as in \"zone: Asia/Seoul\""
	noZone   = "has no time zone: " + zoneHint

	notTime    = "is not a timestamp"
	noSuchTime = "is a time that does not exist"
	shortYear  = "has a two-digit year, which is ambiguous: use four digits"
	onlyDate   = "has a date but no time of day"

	noSuchOffset = "has a UTC offset that no time zone has; if it is a promised slot, map it as in \"promised_by: {slot: PATH}\""
)

// wallTime returns a local date and time in seconds since 1970, as if it were UTC. It accepts ISO
// 8601's 24:00, and second 60.
func wallTime(year, month, day, hour, minute, second int) (seconds int64, ok bool) {
	if year < firstYear || year > lastYear || month < 1 || month > 12 || day < 1 || minute > 59 || second > 60 ||
		hour > 24 || hour == 24 && minute+second > 0 {
		return 0, false
	}
	t := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	return t.Unix() + int64(hour*3600+minute*60+second), t.Month() == time.Month(month)
}

// isLeapSecond reports whether a leap second may follow a Unix time, at the end of a month in UTC.
// Unix time has no leap seconds, so one counts as the following second.
func isLeapSecond(after int64) bool {
	t := time.Unix(after, 0).UTC()
	return t.Second() == 59 && t.Minute() == 59 && t.Hour() == 23 && t.AddDate(0, 0, 1).Day() == 1
}
