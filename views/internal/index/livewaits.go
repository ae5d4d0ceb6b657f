package index

import (
	"time"

	"deliverystat/model"
)

// Waits has, for each status and then for each of some ages, the number of live deliveries that have been in that
// status for longer than that age.
type Waits [][]int32

// NewWaits returns waits of which all are 0.
func NewWaits(statuses, ages int) Waits {
	w := make(Waits, statuses)
	for status := range w {
		w[status] = make([]int32, ages)
	}
	return w
}

// CountWaits adds each live delivery to the waits that of returns for its region. The ages must ascend. A scheduled
// delivery waits from its start. No rule of the desk has an effect.
func (l *Locked) CountWaits(now int64, ages []time.Duration, of func(region string) Waits) {
	for _, p := range l.partitions {
		byGroup := make([]Waits, p.rows.groups.End())
		for n := range uint32(len(p.rows.rows)) {
			r := &p.rows.rows[n]
			waited := time.Duration(now - p.rows.waitingSince(n))
			if r.text == 0 || waited <= ages[0] {
				continue
			}
			if byGroup[r.group] == nil {
				byGroup[r.group] = of(p.rows.values(r.group)[model.Region])
			}
			counts := byGroup[r.group][r.status]
			for i := 0; i < len(ages) && waited > ages[i]; i++ {
				counts[i]++
			}
		}
	}
}
