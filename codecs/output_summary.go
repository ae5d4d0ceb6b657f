package codecs

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/model/named"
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
	if values := row.CurrentNamed(); named.Any(values) {
		b = append(b, `"attributes":{`...)
		for v := range values.All() {
			b = appendMember(b, v.Name, v.Text)
		}
		b = append(bytes.TrimSuffix(b, []byte(",")), "},"...)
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
	promises := row.Schedule.Times()
	b = times.appendOptional(times.appendOptional(b, "promised_by", promises.PromisedBy), "first_promised_by", promises.FirstPromisedBy)
	if delay, known := l.Delay(row, closing); known {
		b = append(appendSeconds(append(b, `"delay_seconds":`...), delay), ',')
	}
	b = times.appendOptional(b, "starts_at", promises.StartsAt)
	if row.Partial() {
		b = append(b, `"partial":true,`...)
	}
	var starts [32]StatusStart
	stays := stayList{l.Stays(starts[:0], row, closing), closing}
	b = append(b, `"timeline":[`...)
	for _, t := range timeline {
		b = append(append(b, `{"status":"`...), l.Name(t.Status)...)
		b = times.append(append(b, `","first":"`...), t.First)
		b = times.append(append(b, `","last":"`...), t.Last)
		b = append(b, `",`...)
		b = appendCorrection(b, "correction", row.Corrections.OfStatus(l.Name(t.Status)))
		b = endEntry(b, stays.total(t.Status), closed || t.Status != row.Winner.Status)
	}
	b[len(b)-1] = ']'
	if row.Interleaved() || !slices.EqualFunc(timeline, stays.starts, func(t StatusTimes, s StatusStart) bool { return t.Status == s.Status && t.First == s.Since }) {
		b = append(b, `,"stays":[`...)
		for i, s := range stays.starts {
			b = append(append(append(b, `{"status":"`...), l.Name(s.Status)...), `",`...)
			b = endEntry(times.appendMember(b, "since", s.Since), stays.length(i), closed || i+1 < len(stays.starts))
		}
		b[len(b)-1] = ']'
	}
	return append(b, '}')
}

// endEntry ends an entry of a list, with its length in nanoseconds if it has ended, and appends a comma.
func endEntry(b []byte, length int64, ended bool) []byte {
	if ended {
		b = append(appendSeconds(append(b, `"seconds":`...), length), ',')
	}
	b[len(b)-1] = '}' // in place of the last comma
	return append(b, ',')
}

type stayList struct {
	starts  []StatusStart
	closing Closing
}

// length returns the nanoseconds of one stay; 0 if it has not ended.
func (s stayList) length(i int) int64 {
	if i+1 < len(s.starts) {
		return s.starts[i+1].Since - s.starts[i].Since
	}
	return max(0, s.closing.ClosedAt-s.starts[i].Since)
}

func (s stayList) total(status Status) (sum int64) {
	for i := range s.starts {
		if s.starts[i].Status == status {
			sum += s.length(i)
		}
	}
	return sum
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
	seconds, fraction := nanos/int64(time.Second), nanos%int64(time.Second)
	if nanos < 0 {
		b, seconds, fraction = append(b, '-'), -seconds, -fraction
	}
	return appendFraction(strconv.AppendInt(b, seconds, 10), fraction)
}

func appendMember(b []byte, name, value string) []byte {
	return appendValue(append(append(b, '"'), name...), value)
}

// appendValue ends the name of a member, and appends its text and a comma.
func appendValue(b []byte, value string) []byte {
	b = append(b, `":`...)
	if !jsonvalue.NeedsNoEscapes(value) {
		return append(gjson.AppendJSONString(b, value), ',')
	}
	return append(append(append(b, '"'), value...), '"', ',')
}
