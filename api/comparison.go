package api

import (
	"strconv"
	"time"

	"deliverystat/health/comparison"
	"deliverystat/model"
)

// appendComparison appends the members of as_of about the comparison with the database.
func (a *API) appendComparison(b []byte) []byte {
	r := a.inForce().State.Comparison()
	b = append(b, `,"compared_at":`...)
	if r == nil || r.ComparedAt.IsZero() {
		return appendTime(b, model.None)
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
		b = appendNames(append(b, `,"not_proved":`...), r.NotProved)
	}
	if r.Attributes != nil {
		b = appendAttributeDifferences(b, r.Attributes)
	}
	return append(b, '}')
}

// appendAttributeDifferences appends a comma and the member attributes of a comparison.
func appendAttributeDifferences(b []byte, found *comparison.Attributes) []byte {
	b = appendNames(append(b, `,"attributes":{"compared":`...), found.Compared)
	b = strconv.AppendInt(append(b, `,"differences":`...), found.Differences, 10)
	if found.Repaired > 0 {
		b = strconv.AppendInt(append(b, `,"repaired":`...), found.Repaired, 10)
	}
	if len(found.Disputed) > 0 {
		b = appendNames(append(b, `,"disputed":`...), found.Disputed)
	}
	return append(b, '}')
}

// appendNames appends an array without allocating, because every response has as_of.
func appendNames(b []byte, names []string) []byte {
	b = append(b, '[')
	for i, name := range names {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendString(b, name)
	}
	return append(b, ']')
}
