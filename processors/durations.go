package processors

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/model"
)

// durationBuckets returns buckets in seconds: close together up to two hours, for food, and wider
// up to 30 days, for parcels.
func durationBuckets() []float64 {
	const minute, hour, day = 60, 3600, 86400
	return []float64{
		15, 30, minute, 2 * minute, 3 * minute, 5 * minute, 7 * minute, 10 * minute, 15 * minute, 20 * minute, 25 * minute,
		30 * minute, 40 * minute, 50 * minute, hour, 90 * minute, 2 * hour, 3 * hour, 4 * hour, 6 * hour, 8 * hour, 12 * hour, 18 * hour,
		day, 36 * hour, 2 * day, 3 * day, 4 * day, 5 * day, 7 * day, 10 * day, 14 * day, 30 * day,
	}
}

// durationVecs are the histograms of the time spent in a live status, and of the total time of the deliveries
// that ended in a terminal one.
type durationVecs struct{ inStatus, total *prometheus.HistogramVec }

func newDurationVecs(f promauto.Factory) durationVecs {
	inStatus := f.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "deliverystat_status_duration_seconds",
		Help:    "Event time that a delivery spent in a live status, observed when its transition to another status is committed; sum over replicas.",
		Buckets: durationBuckets(),
	}, []string{"status"})
	total := f.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "deliverystat_delivery_duration_seconds",
		Help:    "Event time from the first event of a delivery to the event that closed it, by terminal status; sum over replicas.",
		Buckets: durationBuckets(),
	}, []string{"status"})
	return durationVecs{inStatus, total}
}

// byRank returns the histogram of each status. ABANDONED has none, because no event ends such a delivery.
func (v durationVecs) byRank(l *model.Lifecycle) []prometheus.Observer {
	all := make([]prometheus.Observer, l.Len())
	for i := range all {
		switch status := model.Status(i); {
		case !l.Terminal(status):
			all[i] = v.inStatus.WithLabelValues(l.Name(status))
		case status != l.Abandoned():
			all[i] = v.total.WithLabelValues(l.Name(status))
		}
	}
	return all
}

// duration is an observation for the histogram of a status.
type duration struct {
	status model.Status
	length time.Duration
}

// addDurations records the time in a status, and the total time, that end when row replaces old. They
// are never revised: waiting for the closing would delay those of a parcel by days. With terminal skew
// or sequence numbers, the latest event can be older than the status before it; that counts as 0.
func (s *epochStats) addDurations(l *model.Lifecycle, old, row *model.Row) {
	from, to, end := old.Latest.Status, row.Latest.Status, row.Latest.OccurredAt
	if from == to || l.Terminal(from) || row.Correction() != nil { // a correction's time need not be that of the change
		return
	}
	s.durations = append(s.durations, duration{from, time.Duration(max(0, end-old.StatusSince()))})
	if l.Terminal(to) && to != s.abandon {
		s.durations = append(s.durations, duration{to, time.Duration(end - row.OpenedAt())})
	}
}
