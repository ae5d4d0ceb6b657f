package monitor

import (
	"cmp"
	"slices"
	"strings"

	"deliverystat/model"
)

// A row keeps the name of its latest event only. So a partition counts the unlisted statuses that outcomes have overruled,
// or nobody would learn that the profile lacks one, such as a dispute.

// The status may be mapped to free text, and each commit writes the names. The partitions share sharedOverruledNames,
// because the checkpoint row of the counts has those of all.
const maxOverruledNames, minOverruledNames, sharedOverruledNames = 20, 4, 1000

type overruledStatuses []model.OverruledStatus

// CountOverruled counts an event whose unlisted status an outcome has just overruled.
func (m *Monitor) CountOverruled(name string) {
	limit := min(maxOverruledNames, max(minOverruledNames, sharedOverruledNames/int(m.cfg.Assignment.Partitions)))
	m.overruled.add(name, m.cfg.Stream.Time, limit)
}

// add counts an event. A full list drops its rarest name, and of those the one that was added first.
func (all *overruledStatuses) add(name string, at int64, limit int) {
	i := slices.IndexFunc(*all, func(s model.OverruledStatus) bool { return s.Name == name })
	if i < 0 {
		if len(*all) >= limit {
			rarest := slices.MinFunc(*all, func(a, b model.OverruledStatus) int { return cmp.Compare(a.Events, b.Events) })
			*all = slices.DeleteFunc(*all, func(s model.OverruledStatus) bool { return s == rarest })
		}
		i, *all = len(*all), append(*all, model.OverruledStatus{Name: strings.Clone(name)}) // name shares the memory of a record
	}
	(*all)[i].Events++
	(*all)[i].At = at
}

// expire drops the names without an event since a time, and those that the profile lists by now.
func (all *overruledStatuses) expire(before int64, l *model.Lifecycle) {
	*all = slices.DeleteFunc(*all, func(s model.OverruledStatus) bool { return s.At < before || l.Resolve(s.Name) != model.Unknown })
}
