package processorstest

import (
	"fmt"
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// Line is what a report shows of a closed delivery. Times are Unix nanoseconds, and 0 if they are absent.
type Line struct {
	Outcome                     string
	OpenedAt, ClosedAt          int64
	FirstPromisedBy, PromisedBy int64
	Region, Service             string
	ArrivedAt                   int64
	OrderID, Attributes         string
}

// String shows the line in failure reports.
func (l Line) String() string {
	hour := func(at int64) string {
		if at == 0 {
			return "-"
		}
		return time.Unix(0, at).UTC().Format("01-02T15:04:05.999999999")
	}
	return fmt.Sprintf("%s from %s to %s, promised by %s and then %s, in %q by %q, arrived at %s, order %q, attributes %s",
		l.Outcome, hour(l.OpenedAt), hour(l.ClosedAt), hour(l.FirstPromisedBy), hour(l.PromisedBy), l.Region, l.Service, hour(l.ArrivedAt),
		l.OrderID, l.Attributes)
}

// LineOf returns the line that the reference model expects for a delivery. The region and the service must be dimensions.
func LineOf(rules *referencemodel.Rules, d referencemodel.Reported) Line {
	return Line{
		rules.Lifecycle.Name(d.Status), d.OpenedAt, d.ClosedAt, d.FirstPromisedBy, d.PromisedBy,
		d.Dimensions[model.Region], d.Dimensions[model.Service], d.Arrival.At,
		d.Dimensions[model.OrderID], fmt.Sprint(d.Attributes.Map()),
	}
}

// Standing returns those of the summaries of one ID that count, by the rule of docs/reference/archive/definitions.sql.
func Standing(summaries []codecs.Summary, lateness time.Duration) (standing []codecs.Summary) {
	for i, s := range summaries {
		later := summaries[i+1:]
		describesIt := func(other codecs.Summary) bool { return !other.OpenedAt.After(s.ClosedAt.Add(lateness)) }
		canceled := len(later) > 0 && later[0].Outcome == model.ReopenedName || slices.ContainsFunc(later, describesIt)
		if s.Outcome != model.ReopenedName && !canceled {
			standing = append(standing, s)
		}
	}
	return standing
}

// Lines returns the report of the summaries of one ID.
func Lines(summaries []codecs.Summary, lateness time.Duration) (lines []Line) {
	nanos := func(t time.Time) int64 {
		if t.IsZero() {
			return 0
		}
		return t.UnixNano()
	}
	for _, s := range Standing(summaries, lateness) {
		lines = append(lines, Line{
			s.Outcome, nanos(s.OpenedAt), nanos(s.ClosedAt), nanos(s.FirstPromisedBy), nanos(s.PromisedBy), s.Region, s.Service, nanos(s.ArrivedAt),
			s.OrderID, fmt.Sprint(s.Attributes),
		})
	}
	return lines
}
