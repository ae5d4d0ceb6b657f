package codecs

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
)

// ReopenedName is the outcome of a summary that retracts the previous one.
const ReopenedName = "REOPENED"

// AppendSummary appends the delivery-summaries record of a delivery: its closing, or a retraction
// if closing is zero. The schema is delivery-summary.schema.json. The record depends only on the
// row, so a delivery's last summary is independent of the arrival order of its events.
func (l *Lifecycle) AppendSummary(b []byte, id string, row *Row, closing Closing) []byte {
	closed := closing != (Closing{})
	outcome := ReopenedName
	if closed {
		outcome = l.Name(closing.Status)
	}
	b = append(b, '{')
	b = appendMember(b, "delivery_id", id)
	b = append(append(b, `"outcome":"`...), outcome...) // status names need no escapes
	b = append(append(b, `","status":"`...), l.Name(row.Winner.Status)...)
	b = append(b, `",`...)
	if row.RawStatus != "" {
		b = appendMember(b, "raw_status", row.RawStatus)
	}
	for a := range row.Attributes {
		if v := row.Attributes[a].Value; v != "" {
			b = appendMember(b, Attribute(a).String(), v)
		}
	}
	b = appendCorrection(b, "correction", row.Correction())
	var buf [16]StatusTimes
	timeline := append(buf[:0], row.Timeline...)
	if at, stated := l.StatedClosing(row, None); stated && at == closing.ClosedAt { // so that no duration is negative
		for i := range timeline {
			if timeline[i].Status == closing.Status {
				timeline[i].First = at
			}
		}
	}
	slices.SortFunc(timeline, func(a, b StatusTimes) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Status, b.Status))
	})
	var times timeWriter
	opened := timeline[0].First
	b = times.appendMember(b, "opened_at", opened)
	if closed {
		b = times.appendMember(b, "closed_at", closing.ClosedAt)
		b = append(b, `"duration_seconds":`...)
		b = append(appendSeconds(b, closing.ClosedAt-opened), ',')
	}
	b = append(b, `"timeline":[`...)
	for i, t := range timeline {
		b = append(append(b, `{"status":"`...), l.Name(t.Status)...)
		b = times.append(append(b, `","first":"`...), t.First)
		b = times.append(append(b, `","last":"`...), t.Last)
		b = append(b, `",`...)
		b = appendCorrection(b, "correction", row.Corrections.OfStatus(l.Name(t.Status)))
		switch {
		case i+1 < len(timeline):
			b = append(b, `"seconds":`...)
			b = append(appendSeconds(b, timeline[i+1].First-t.First), ',')
		case closed:
			b = append(b, `"seconds":`...)
			b = append(appendSeconds(b, max(0, closing.ClosedAt-t.First)), ',')
		}
		b[len(b)-1] = '}' // in place of the last comma
		b = append(b, ',')
	}
	b[len(b)-1] = ']'
	return append(b, '}')
}

func (w *timeWriter) appendMember(b []byte, name string, nanos int64) []byte {
	b = append(append(append(b, '"'), name...), `":"`...)
	return append(w.append(b, nanos), `",`...)
}

// appendOptional is appendMember for a time that is 0 if there is none.
func (w *timeWriter) appendOptional(b []byte, name string, nanos int64) []byte {
	if nanos == 0 {
		return b
	}
	return w.appendMember(b, name, nanos)
}

// appendSeconds appends nanoseconds as seconds, exactly.
func appendSeconds(b []byte, nanos int64) []byte {
	if nanos < 0 {
		b = append(b, '-')
	}
	const second = int64(time.Second)
	return appendFraction(strconv.AppendInt(b, abs(nanos/second), 10), abs(nanos%second))
}

func abs(n int64) int64 {
	if n < 0 {
		return -n
	}
	return n
}

func appendMember(b []byte, name, value string) []byte {
	b = append(b, '"')
	b = append(b, name...)
	b = append(b, `":`...)
	if !jsonvalue.NeedsNoEscapes(value) {
		return append(gjson.AppendJSONString(b, value), ',')
	}
	return append(append(append(b, '"'), value...), '"', ',')
}
