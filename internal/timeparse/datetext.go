package timeparse

import (
	"slices"
	"strings"
	"time"
)

// readDate reads a date, optionally after a weekday. The year may still follow the time of day.
func (t *timeText) readDate() bool {
	if !t.atDigit() {
		word := t.name()
		if isWeekday(word) {
			t.accept(',')
			t.skipSpace()
			if t.atDigit() {
				return t.readDate()
			}
			word = t.name()
		}
		return t.readMonthFirst(word)
	}
	n, digits := t.number(8)
	switch digits {
	case 8: // 20261224
		t.year, t.month, t.day = n/10000, n/100%100, n%100
		t.yearKnown = true
		return t.month > 0 && t.day > 0
	case 7: // 2026358
		return t.setDayOfYear(n/1000, n%1000)
	case 4:
		t.year, t.yearKnown = n, true
		return t.readAfterYear()
	case 1, 2:
		return t.readDayFirst(n)
	}
	return false
}

// readMonthFirst reads "24, 2026" and "24 2026" after the name of a month. The year may
// come last, as in "Thu Dec 24 10:15:00 2026".
func (t *timeText) readMonthFirst(name string) bool {
	t.month = monthOf(name)
	t.accept('.')
	t.skipSpace()
	day, digits := t.number(2)
	t.skipOrdinal()
	if t.month == 0 || digits == 0 {
		return false
	}
	t.day = day
	t.accept(',')
	before := t.rest
	t.skipSpace()
	if year, digits := t.number(4); digits == 4 {
		t.year, t.yearKnown = year, true
		return true
	}
	t.rest = before
	return true
}

// skipOrdinal skips the suffix of a day such as 22nd.
func (t *timeText) skipOrdinal() {
	if len(t.rest) > 2 && slices.Contains([]string{"st", "nd", "rd", "th"}, t.rest[:2]) {
		t.rest = t.rest[2:]
	}
}

// readAfterYear reads what follows a year of four digits: a month and a day, a day of
// the year (-358), or a week and its day (-W52-4).
func (t *timeText) readAfterYear() bool {
	if t.accept('W') {
		return t.readWeek()
	}
	if t.rest == "" || !isDateSeparator(t.rest[0]) {
		return false
	}
	separator := t.rest[0]
	t.rest = t.rest[1:]
	t.skipSpace()
	switch {
	case t.accept('W'):
		return t.readWeek()
	case !t.atDigit():
		t.month = monthOf(t.name())
	default:
		n, digits := t.number(3)
		if digits == 3 {
			return separator == '-' && t.setDayOfYear(t.year, n)
		}
		t.month = n
	}
	if !t.accept(separator) {
		return false
	}
	t.skipSpace()
	day, digits := t.number(2)
	t.day = day
	if separator == '.' {
		t.accept('.') // Korean dates end in a dot: 2026. 12. 24.
	}
	return digits > 0 && t.month > 0 && day > 0
}

// readDayFirst reads the rest of a date that begins with a number of one or two digits: " Dec
// 2026", "-Dec-26", ".12.2026", or two numbers in either order.
func (t *timeText) readDayFirst(n int) bool {
	if t.skipOrdinal(); t.rest == "" {
		return false
	}
	separator := t.rest[0]
	if !isDateSeparator(separator) {
		t.day, t.month = n, monthOf(t.name()) // 22DEC2026
		return t.month > 0 && t.readYearLast(true)
	}
	t.rest = t.rest[1:]
	spaced := separator == '.' && t.accept(' ') // 22. 12. 2026, and 22. Dec 2026
	if !t.atDigit() {
		t.day, t.month = n, monthOf(t.name())
		if t.month == 0 || !t.accept(separator) && !spaced && !t.accept(',') {
			return false
		}
		t.skipSpace()
		return t.readYearLast(true)
	}
	other, digits := t.number(2)
	if digits == 0 || !t.accept(separator) || spaced && !t.accept(' ') || !t.readYearLast(false) {
		return false
	}
	switch {
	case separator == '.' || t.parser.Order == DayFirst: // no country writes 12.24.2026
		t.day, t.month = n, other
	case t.parser.Order == MonthFirst || other > 12 || n == other:
		t.month, t.day = n, other
	case n > 12:
		t.day, t.month = n, other
	default:
		t.first, t.other = n, other
	}
	return true
}

// readYearLast reads a year at the end of a date. Two digits are accepted only with a month name
// (short), where they cannot be a day.
func (t *timeText) readYearLast(short bool) bool {
	year, digits := t.number(4)
	t.shortYear = digits == 2 && !short
	if digits == 2 && short {
		year, digits = year+2000, 4
	}
	t.year, t.yearKnown = year, true
	return digits == 4
}

func (t *timeText) readWeek() bool {
	week, digits := t.number(2)
	t.accept('-')
	day, one := t.number(1)
	if digits != 2 || one != 1 || week < 1 || week > 53 || day < 1 || day > 7 {
		return false
	}
	// The fourth of January is in the first week.
	fourth := time.Date(t.year, time.January, 4, 0, 0, 0, 0, time.UTC)
	monday := fourth.AddDate(0, 0, -(int(fourth.Weekday())+6)%7)
	date := monday.AddDate(0, 0, 7*(week-1)+day-1)
	if year, w := date.ISOWeek(); year != t.year || w != week {
		return false
	}
	t.year, t.month, t.day = date.Year(), int(date.Month()), date.Day()
	return true
}

func (t *timeText) setDayOfYear(year, day int) bool {
	date := time.Date(year, time.January, day, 0, 0, 0, 0, time.UTC)
	if day == 0 || date.Year() != year {
		return false
	}
	t.year, t.month, t.day, t.yearKnown = year, int(date.Month()), date.Day(), true
	return true
}

func isDateSeparator(c byte) bool { return c == '-' || c == '/' || c == '.' || c == ' ' }

func monthOf(name string) int {
	for m := time.January; m <= time.December; m++ {
		if full := m.String(); strings.EqualFold(name, full) || strings.EqualFold(name, full[:3]) || m == time.September && strings.EqualFold(name, "Sept") {
			return int(m)
		}
	}
	return 0
}

func isWeekday(name string) bool {
	for d := time.Sunday; d <= time.Saturday; d++ {
		if full := d.String(); strings.EqualFold(name, full) || strings.EqualFold(name, full[:3]) {
			return true
		}
	}
	return false
}
