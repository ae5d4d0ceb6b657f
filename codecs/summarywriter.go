package codecs

import (
	"bytes"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// AppendSummary appends the delivery-summaries record of a delivery: its closing, or a retraction
// if closing is zero. The schema is delivery-summary.schema.json. The record depends only on the
// row, so a delivery's last summary is independent of the order in which its events are read.
func AppendSummary(l *model.Lifecycle, b []byte, id string, row *model.Row, closing model.Closing, arrival model.Arrival) []byte {
	closed := closing != (model.Closing{})
	outcome := model.ReopenedName
	if closed {
		outcome = l.Name(closing.Status)
	}
	b = append(b, '{')
	b = jsonvalue.AppendMember(b, "delivery_id", id)
	b = append(append(b, `"outcome":"`...), outcome...) // status names need no escapes
	b = append(append(b, `","status":"`...), l.Name(row.Latest.Status)...)
	b = append(b, `",`...)
	if row.RawStatus != "" {
		b = jsonvalue.AppendMember(b, "raw_status", row.RawStatus)
	}
	for a := range row.Dimensions {
		if v := row.Dimensions[a].Value; v != "" {
			b = jsonvalue.AppendMember(b, model.Dimension(a).String(), v)
		}
	}
	if values := row.CurrentAttributes(); attr.Any(values) {
		b = append(b, `"attributes":{`...)
		for v := range values.All() {
			b = jsonvalue.AppendMember(b, v.Name, v.Text)
		}
		b = append(bytes.TrimSuffix(b, []byte(",")), "},"...)
	}
	b = input.AppendCorrection(b, "correction", row.Correction())
	var buf [16]model.StatusTimes
	timeline := l.SummaryTimeline(buf[:0], row, closing)
	var times jsonvalue.TimeWriter
	opened := timeline[0].First
	b = times.AppendMember(b, "opened_at", opened)
	if closed {
		b = times.AppendMember(b, "closed_at", closing.ClosedAt)
		b = append(b, `"duration_seconds":`...)
		b = append(jsonvalue.AppendSeconds(b, closing.ClosedAt-opened), ',')
	}
	promises := row.Schedule.Times()
	b = times.AppendOptional(times.AppendOptional(b, "promised_by", promises.PromisedBy), "first_promised_by", promises.FirstPromisedBy)
	b = times.AppendOptional(b, "arrived_at", arrival.At)
	if delay, known := l.SummaryDelay(row, closing, arrival); known {
		b = append(jsonvalue.AppendSeconds(append(b, `"delay_seconds":`...), delay), ',')
	}
	b = times.AppendOptional(b, "starts_at", promises.StartsAt)
	if row.Partial() {
		b = append(b, `"partial":true,`...)
	}
	var starts [32]model.StatusStart
	stays := stayList{l.Stays(starts[:0], row, closing), closing}
	b = append(b, `"timeline":[`...)
	for _, t := range timeline {
		b = append(append(b, `{"status":"`...), l.Name(t.Status)...)
		b = times.Append(append(b, `","first":"`...), t.First)
		b = times.Append(append(b, `","last":"`...), t.Last)
		b = append(b, `",`...)
		b = input.AppendCorrection(b, "correction", row.Corrections.OfStatus(l.Name(t.Status)))
		b = endEntry(b, stays.total(t.Status), closed || t.Status != row.Latest.Status)
	}
	b[len(b)-1] = ']'
	if row.Interleaved() || !slices.EqualFunc(timeline, stays.starts, func(t model.StatusTimes, s model.StatusStart) bool { return t.Status == s.Status && t.First == s.Since }) {
		b = append(b, `,"stays":[`...)
		for i, s := range stays.starts {
			b = append(append(append(b, `{"status":"`...), l.Name(s.Status)...), `",`...)
			b = endEntry(times.AppendMember(b, "since", s.Since), stays.length(i), closed || i+1 < len(stays.starts))
		}
		b[len(b)-1] = ']'
	}
	return append(b, '}')
}

// endEntry ends an entry of a list, with its length in nanoseconds if it has ended, and appends a comma.
func endEntry(b []byte, length int64, ended bool) []byte {
	if ended {
		b = append(jsonvalue.AppendSeconds(append(b, `"seconds":`...), length), ',')
	}
	b[len(b)-1] = '}' // in place of the last comma
	return append(b, ',')
}

type stayList struct {
	starts  []model.StatusStart
	closing model.Closing
}

// length returns the nanoseconds of one stay; 0 if it has not ended.
func (s stayList) length(i int) int64 {
	if i+1 < len(s.starts) {
		return s.starts[i+1].Since - s.starts[i].Since
	}
	return max(0, s.closing.ClosedAt-s.starts[i].Since)
}

func (s stayList) total(status model.Status) (sum int64) {
	for i := range s.starts {
		if s.starts[i].Status == status {
			sum += s.length(i)
		}
	}
	return sum
}
