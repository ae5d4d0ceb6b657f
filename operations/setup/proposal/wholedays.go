package proposal

import (
	"time"

	"deliverystat/operations/setup/trial"
)

// moveToEndOfDay changes the times of the rows whose status has only its day, and usually follows the other statuses.
// At midnight, such a closing would seem to be a step that deliveries move on from.
func (r *roles) moveToEndOfDay(s *Sample, times []int64) {
	const day = int64(24 * time.Hour)
	for _, status := range r.status.order[:min(len(r.status.order), maxStatuses)] {
		own, others := trial.Clocks{}, trial.Clocks{}
		for i, at := range times {
			if s.rows[i].text(r.status.field) == status {
				own[trial.ClockOf(at)]++
			} else {
				others[trial.ClockOf(at)]++
			}
		}
		midnight, found := own.Midnight(others)
		if !found {
			continue
		}
		var dated []int
		earlier, later := 0, 0 // the other rows of those deliveries, on other days
		for _, rows := range r.groups {
			for _, i := range rows {
				if times[i] == 0 || trial.ClockOf(times[i]) != midnight || s.rows[i].text(r.status.field) != status {
					continue
				}
				dated = append(dated, i)
				for _, other := range rows {
					if times[other] < times[i] {
						earlier++
					} else if times[other] >= times[i]+day {
						later++
					}
				}
			}
		}
		if earlier > 10*later {
			for _, i := range dated {
				times[i] += day - 1
			}
		}
	}
}
