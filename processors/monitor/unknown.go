package monitor

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"deliverystat/counting"
	"deliverystat/health/ledger"
	"deliverystat/model"
)

const (
	// lastingAfter is how long a delivery has to be UNKNOWN to suggest that the unknown status is its last one.
	lastingAfter = time.Hour
	// maxUnknownNames limits the memory if the status is mapped to free text. The share of UNKNOWN warns of that.
	maxUnknownNames = 1000
)

// Unknown counts the live deliveries of a partition that are UNKNOWN, by the name that their producer has sent. It is
// rebuilt from the rows by a recovery. The zero value is ready to use.
type Unknown struct {
	deliveries map[string]unknownDelivery
	names      map[string]*model.UnknownStatus
	cutoff     int64 // those that have been UNKNOWN since before this time are counted as lasting
}

type unknownDelivery struct {
	name  *model.UnknownStatus
	since int64
}

// Set records the state and the row of a delivery that Unknown does not have. The row is needed only if it is live.
func (u *Unknown) Set(id string, st counting.RowState, row *model.Row, l *model.Lifecycle) {
	if st.Status != model.Unknown || st.Closed || st.Removed {
		return
	}
	text := cmp.Or(row.RawStatus, model.UnknownName)
	d := unknownDelivery{u.names[text], row.StatusSince()}
	if d.name == nil {
		if len(u.names) >= maxUnknownNames {
			return
		} else if u.names == nil {
			u.names, u.deliveries = map[string]*model.UnknownStatus{}, map[string]unknownDelivery{}
		}
		d.name = &model.UnknownStatus{Name: strings.Clone(text)} // text shares the memory of a record
		u.names[d.name.Name] = d.name
	}
	if _, listed := l.Parse(text); listed || text == model.UnknownName { // the producer says so itself, and no profile changes that
		d.since = math.MaxInt64
	}
	u.deliveries[id] = d
	u.count(d, +1)
}

// Remove forgets a delivery that has had a status.
func (u *Unknown) Remove(id string, status model.Status) {
	if status != model.Unknown {
		return
	}
	if d, ok := u.deliveries[id]; ok {
		delete(u.deliveries, id)
		if u.count(d, -1); d.name.Live == 0 {
			delete(u.names, d.name.Name)
		}
	}
}

func (u *Unknown) count(d unknownDelivery, n int64) {
	if d.name.Live += n; d.since < u.cutoff {
		d.name.Lasting += n
	}
}

// Any reports whether Names changes with time.
func (u *Unknown) Any() bool { return len(u.names) > 0 }

// Names returns the most frequent names for a tally. The checkpoint row of the counts has those of all partitions, so
// it returns fewer if there are many.
func (u *Unknown) Names(now time.Time, partitions int32) (all []model.UnknownStatus) {
	// A pass over all deliveries is too slow for each epoch.
	if cutoff := now.Add(-lastingAfter).UnixNano(); cutoff-u.cutoff >= int64(30*time.Second) {
		for _, d := range u.deliveries {
			if u.cutoff <= d.since && d.since < cutoff {
				d.name.Lasting++
			}
		}
		u.cutoff = cutoff
	}
	for _, name := range u.names {
		all = append(all, *name)
	}
	slices.SortFunc(all, ledger.CompareNames)
	return all[:min(len(all), 20, 1+1000/int(max(1, partitions)))]
}
