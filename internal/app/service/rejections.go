package service

import (
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/codecs"
	"deliverystat/internal/domain/warnings"
)

// unacknowledgedFor is how long a replica with only the role processors reports events_refused after it was last
// raised. It cannot read acknowledgments, so nothing else could clear its readiness check and gauge.
const unacknowledgedFor = 15 * time.Minute

// rejectionWarnings returns the warnings about topics whose records are rejected or ignored.
func (s *Service) rejectionWarnings() []codecs.Warning {
	counts := s.views.Counts.Snapshot()
	if counts == nil {
		return nil
	}
	f := s.factsOf(counts)
	if s.desk == nil {
		f.Acknowledged = func(in *codecs.Incident) bool {
			return in.Cause == codecs.CauseRejected && time.Since(time.Unix(0, in.At)) > unacknowledgedFor
		}
	}
	return slices.DeleteFunc(warnings.Of(f), func(w codecs.Warning) bool {
		return w.Type != warnings.EventsRefused && w.Type != warnings.EventsIgnored
	})
}

func (s *Service) rejectionMetrics(f promauto.Factory) {
	for _, reason := range codecs.Reasons() {
		f.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        "deliverystat_events_mostly_refused",
			Help:        "1 while there is an events_refused warning with this reason and a share of more than half.",
			ConstLabels: prometheus.Labels{"reason": string(reason)},
		}, func() float64 {
			if slices.ContainsFunc(s.rejectionWarnings(), func(w codecs.Warning) bool { return w.Reason == string(reason) && w.Share > 0.5 }) {
				return 1
			}
			return 0
		})
	}
}
