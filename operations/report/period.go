package report

import (
	"fmt"
	"time"

	"deliverystat/model"
)

// Period is the half-open range [From, To). Both times have the zone in which its days begin.
type Period struct{ From, To time.Time }

// Month returns the calendar month of a date, in a zone.
func Month(date time.Time, zone *time.Location) Period {
	first := firstOfMonth(date)
	return Period{model.StartOfDay(first, zone), model.StartOfDay(first.AddDate(0, 1, 0), zone)}
}

// LastMonth returns the month before that of now, in a zone.
func LastMonth(now time.Time, zone *time.Location) Period {
	return Month(firstOfMonth(now.In(zone)).AddDate(0, -1, 0), zone)
}

// firstOfMonth returns a date in UTC, where every day has a midnight.
func firstOfMonth(date time.Time) time.Time {
	return time.Date(date.Year(), date.Month(), 1, 0, 0, 0, 0, time.UTC)
}

func (p Period) contains(t time.Time) bool { return !t.Before(p.From) && t.Before(p.To) }

func (p Period) zone() *time.Location { return p.From.Location() }

// String begins a sentence about the period: "In December 2026 (Asia/Seoul)".
func (p Period) String() string {
	const minute = "2006-01-02 15:04"
	zone, month := p.zone(), Month(p.From, p.zone())
	wholeDays := p.From.Equal(model.StartOfDay(p.From, zone)) && p.To.Equal(model.StartOfDay(p.To, zone))
	first, last := p.From.Format(time.DateOnly), p.To.Add(-time.Nanosecond).Format(time.DateOnly)
	switch {
	case p.From.Equal(month.From) && p.To.Equal(month.To):
		return fmt.Sprintf("In %s (%s)", p.From.Format("January 2006"), zone)
	case wholeDays && first == last:
		return fmt.Sprintf("On %s (%s)", first, zone)
	case wholeDays:
		return fmt.Sprintf("From %s through %s (%s)", first, last, zone)
	}
	return fmt.Sprintf("From %s to %s (%s)", p.From.Format(minute), p.To.Format(minute), zone)
}
