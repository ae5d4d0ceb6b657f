package timeparse

import "time"

// The years that fit completely in an int64 of nanoseconds.
const (
	firstYear = 1678
	lastYear  = 2261
)

// ParseRFC3339 returns a time as Unix nanoseconds, and truncates further digits. Package time is
// not used, because it accepts invalid forms (a one-digit hour, a comma, a 30-hour offset) and
// rejects lower-case t and z.
func ParseRFC3339(s string) (int64, bool) {
	if len(s) < len("2006-01-02T15:04:05Z") ||
		s[4] != '-' || s[7] != '-' || s[10]|0x20 != 't' || s[13] != ':' || s[16] != ':' {
		return 0, false
	}
	century, c := twoDigits(s[0:2])
	yy, y := twoDigits(s[2:4])
	month, m := twoDigits(s[5:7])
	day, d := twoDigits(s[8:10])
	hour, h := twoDigits(s[11:13])
	minute, n := twoDigits(s[14:16])
	second, sec := twoDigits(s[17:19])
	if !(c && y && m && d && h && n && sec) || hour > 23 || minute > 59 || second > 59 {
		return 0, false
	}
	nanos, rest, ok := Fraction(s[19:], '.')
	if !ok {
		return 0, false
	}
	offset, ok := ParseOffset(rest)
	year := 100*century + yy
	if !ok || year < firstYear || year > lastYear || month < 1 || month > 12 || day < 1 {
		return 0, false
	}
	days := daysBefore(year, month) + day - 1
	if day > 28 && days >= daysBefore(year, month+1) {
		return 0, false
	}
	return (int64(days)*secondsPerDay+int64(hour*3600+minute*60+second))*int64(time.Second) + int64(nanos) - offset, true
}

// HasZoneOffset reports whether a time that [ParseRFC3339] accepts is in UTC, or has an offset that a zone has.
func HasZoneOffset(s string) bool {
	offset, _ := ParseOffset(s[len(s)-len("+09:00"):]) // 0 for a time that ends in Z
	return isZoneOffset(offset / int64(time.Second))
}

// daysBefore returns the days from 1970 to the start of a month, from 1 to 13. It costs a fraction of
// [time.Date], and an event may have three times.
func daysBefore(year, month int) int {
	y, m := uint(year), uint(month) // counted from March, so that a leap day comes last
	if m < 3 {
		y, m = y-1, m+12
	}
	return int(365*y+y/4-y/100+y/400+(153*(m-3)+2)/5) - 719_468
}

// Fraction parses a leading fraction such as ".123", if any, as nanoseconds. point precedes its digits.
func Fraction(s string, point byte) (nanos int, rest string, ok bool) {
	if s[0] != point {
		return 0, s, true
	}
	unit := int(time.Second)
	i := 1
	for ; i < len(s) && s[i] >= '0' && s[i] <= '9'; i++ {
		unit /= 10
		nanos += unit * int(s[i]-'0')
	}
	return nanos, s[i:], i > 1
}

// ParseOffset reads "Z" or "+09:00" as nanoseconds east of UTC.
func ParseOffset(s string) (offset int64, ok bool) {
	if s == "Z" || s == "z" {
		return 0, true
	}
	if len(s) != len("+09:00") || s[0] != '+' && s[0] != '-' || s[3] != ':' {
		return 0, false
	}
	hours, h := twoDigits(s[1:3])
	minutes, m := twoDigits(s[4:6])
	if !h || !m || hours > 23 || minutes > 59 {
		return 0, false
	}
	offset = int64(hours)*int64(time.Hour) + int64(minutes)*int64(time.Minute)
	if s[0] == '-' {
		offset = -offset
	}
	return offset, true
}

func twoDigits(s string) (int, bool) {
	tens, ones := s[0]-'0', s[1]-'0'
	return 10*int(tens) + int(ones), tens <= 9 && ones <= 9
}
