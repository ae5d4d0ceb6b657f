package api

import (
	"strconv"
	"time"

	"deliverystat/codecs"
)

// appendComparison appends the members of as_of about the comparison with the database.
func (a *API) appendComparison(b []byte) []byte {
	r := a.inForce().State.Comparison()
	b = append(b, `,"compared_at":`...)
	if r == nil || r.ComparedAt.IsZero() {
		return appendTime(b, codecs.None)
	}
	b = appendTime(b, r.ComparedAt.UnixNano())
	b = strconv.AppendInt(append(b, `,"comparison":{"differences":`...), r.Differences(), 10)
	b = strconv.AppendBool(append(b, `,"overdue":`...), r.Overdue(time.Now()))
	if r.Repaired > 0 {
		b = strconv.AppendInt(append(b, `,"repaired":`...), r.Repaired, 10)
	}
	if r.LeftOut > 0 {
		b = strconv.AppendInt(append(b, `,"left_out":`...), r.LeftOut, 10)
	}
	if len(r.NotProved) > 0 {
		b = append(append(b, `,"not_proved":`...), mustMarshal(r.NotProved)...)
	}
	return append(b, '}')
}
