package companytest

import (
	"slices"
	"time"
)

// timeOn returns a time of day on the local date of day, by the clock on the wall.
func (c *Company) timeOn(day time.Time, timeOfDay time.Duration) time.Time {
	year, month, date := day.In(c.Zone).Date()
	return time.Date(year, month, date, 0, 0, int(timeOfDay.Seconds()), 0, c.Zone)
}

func (c *Company) worksOn(day time.Time) bool {
	return !slices.Contains(c.DaysOff, day.In(c.Zone).Weekday())
}

func (c *Company) closesOn(day time.Time) time.Duration {
	if day.Before(c.NewHoursFrom) {
		return c.Closes
	}
	return c.Closes - c.EarlierBy
}

// IsOpen reports whether deliveries begin at a time.
func (c *Company) IsOpen(at time.Time) bool {
	return c.worksOn(at) && !at.Before(c.timeOn(at, c.Opens)) && at.Before(c.timeOn(at, c.closesOn(at)))
}

func (c *Company) nextOpening(after time.Time) time.Time {
	opening := c.timeOn(after, c.Opens)
	for !opening.After(after) || !c.worksOn(opening) {
		opening = opening.AddDate(0, 0, 1)
	}
	return opening
}
