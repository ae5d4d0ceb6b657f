package comparison

import "time"

// Days counts times by their age in days.
type Days struct {
	// End is the time from which the days are counted back.
	End time.Time

	byAge   map[int64]int64
	busiest int64
}

// Add counts a time.
func (d *Days) Add(at time.Time) {
	if d.byAge == nil {
		d.byAge = map[int64]int64{}
	}
	age := int64(d.End.Sub(at) / (24 * time.Hour))
	d.byAge[age]++
	d.busiest = max(d.busiest, d.byAge[age])
}

// Busiest returns the largest count of one day. The last day alone would not do, because it may have been a day off.
func (d *Days) Busiest() int64 { return d.busiest }
