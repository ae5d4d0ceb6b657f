package codecs

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
	"deliverystat/codecs/internal/timeparse"
)

// This file preserves the decoding of semantics version 1 where later versions differ.

// checkTime1 reads the event time: RFC 3339 with a zone, or a number.
func (f *fields) checkTime1(out *Decoded) (int64, bool) {
	v := f.occurredAt
	if v.Absent() {
		out.reject(MissingField, f.missing("occurred_at"))
		return 0, false
	}
	var nanos int64
	var ok bool
	switch {
	case v.Kind == gjson.String && f.timeAsText && jsonvalue.IsInteger(v.Text), v.IsInteger():
		nanos, ok = timeparse.ParseUnix(v.Text)
	case v.Kind == gjson.String:
		nanos, ok = f.parseTime1(v.Text)
	case v.Kind == gjson.Number && !strings.ContainsAny(v.Text, "eE"):
		nanos, ok = parseSeconds1(v.Text)
	case v.Kind == gjson.Number:
		out.reject(WrongType, "occurred_at is a number with an exponent")
		return 0, false
	default:
		out.reject(WrongType, "occurred_at is "+v.KindName()+", not a string or number")
		return 0, false
	}
	switch {
	case !ok:
		out.reject(InvalidTime, fmt.Sprintf("occurred_at %.64q is not an RFC 3339 timestamp with a time zone or an integer Unix time", v.Text))
	case nanos < MinEventTime:
		out.reject(InvalidTime, fmt.Sprintf("occurred_at %.64q is before 2015", v.Text))
	default:
		return nanos, true
	}
	return 0, false
}

// parseTime1 parses RFC 3339. If the profile sets an offset, it also accepts times without a zone,
// and a space before the hour.
func (f *fields) parseTime1(s string) (int64, bool) {
	nanos, ok := timeparse.ParseRFC3339(s)
	if ok || f.mapping == nil || f.mapping.zone == "" || len(s) < len("2006-01-02 15:04:05") || s[10] != ' ' && s[10] != 'T' {
		return nanos, ok
	}
	s = s[:10] + "T" + s[11:]
	if nanos, ok = timeparse.ParseRFC3339(s); ok {
		return nanos, ok
	}
	return timeparse.ParseRFC3339(s + f.mapping.zone)
}

// parseSeconds1 parses Unix seconds with a fraction, Jackson's default for an Instant. Digits
// beyond nanoseconds are truncated.
func parseSeconds1(s string) (int64, bool) {
	whole, _, _ := strings.Cut(s, ".")
	seconds, ok := jsonvalue.ParseInteger(whole)
	nanos, _, _ := timeparse.Fraction(s[len(whole):], '.') // JSON has digits there
	if !ok || seconds < 0 || seconds >= math.MaxInt64/int64(time.Second) {
		return 0, false
	}
	return seconds*int64(time.Second) + int64(nanos), true
}

// checkSequence1 accepts only JSON integers.
func (f *fields) checkSequence1(out *Decoded) (sequence int64, sequenced, ok bool) {
	if f.sequence.Absent() {
		return 0, false, true
	}
	if !f.sequence.IsInteger() {
		out.reject(WrongType, "sequence is "+f.sequence.KindName()+", not an integer")
		return 0, false, false
	}
	sequence, ok = jsonvalue.ParseInteger(f.sequence.Text)
	if !ok {
		out.reject(WrongType, "sequence does not fit in 64 bits")
	}
	return sequence, true, ok
}
