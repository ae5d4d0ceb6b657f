package jsonvalue

import (
	"strconv"
	"time"
)

// TimeWriter formats UTC times as time.RFC3339Nano, five times as fast as package time. It caches
// the date, because the times of a delivery rarely span more than two days.
type TimeWriter struct {
	day  int64 // since 1970
	date [len("2006-01-02")]byte
}

// Append appends a time in Unix nanoseconds.
func (w *TimeWriter) Append(b []byte, nanos int64) []byte {
	const day = int64(24 * time.Hour)
	days, rest := nanos/day, nanos%day
	if rest < 0 {
		days, rest = days-1, rest+day
	}
	if w.date[0] == 0 || w.day != days {
		w.day = days
		year, month, date := time.Unix(0, nanos).UTC().Date()
		y, m, d := uint32(year), uint32(month), uint32(date)
		w.date = [...]byte{digit(y / 1000), digit(y / 100 % 10), digit(y / 10 % 10), digit(y % 10), '-', digit(m / 10), digit(m % 10), '-', digit(d / 10), digit(d % 10)}
	}
	seconds := uint32(rest / int64(time.Second))
	h, m, s := seconds/3600, seconds/60%60, seconds%60
	b = append(b, w.date[:]...)
	b = append(b, 'T', digit(h/10), digit(h%10), ':', digit(m/10), digit(m%10), ':', digit(s/10), digit(s%10))
	return append(appendFraction(b, rest%int64(time.Second)), 'Z')
}

func digit(n uint32) byte { return '0' + byte(n) }

// appendFraction appends less than a second of nanoseconds as a decimal fraction: ".25".
func appendFraction(b []byte, nanos int64) []byte {
	if nanos == 0 {
		return b
	}
	b = append(b, '.')
	for rest := uint32(nanos); rest > 0; rest = rest % 1e8 * 10 {
		b = append(b, digit(rest/1e8))
	}
	return b
}

// AppendMember appends a member with a time, and a comma.
func (w *TimeWriter) AppendMember(b []byte, name string, nanos int64) []byte {
	b = append(append(append(b, '"'), name...), `":"`...)
	return append(w.Append(b, nanos), `",`...)
}

// AppendOptional is [TimeWriter.AppendMember] for a time that is 0 if there is none.
func (w *TimeWriter) AppendOptional(b []byte, name string, nanos int64) []byte {
	if nanos == 0 {
		return b
	}
	return w.AppendMember(b, name, nanos)
}

// AppendSeconds appends nanoseconds as seconds, exactly.
func AppendSeconds(b []byte, nanos int64) []byte {
	seconds, fraction := nanos/int64(time.Second), nanos%int64(time.Second)
	if nanos < 0 {
		b, seconds, fraction = append(b, '-'), -seconds, -fraction
	}
	return appendFraction(strconv.AppendInt(b, seconds, 10), fraction)
}
