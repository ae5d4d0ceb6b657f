package service

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/api"
	"deliverystat/codecs"
	"deliverystat/internal/warnings"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
	"deliverystat/views"
)

// warningsOf returns the warnings of an answer with these counts. It needs the api role.
func (s *Service) warningsOf(counts *codecs.Counts) []codecs.Warning {
	var repartitioned error
	if is, was := s.views.Freshness.Partitions(), len(counts.Position.Next); was > 0 && is > was {
		repartitioned = &processors.PartitionsError{Input: s.topics.Events, Is: is, Was: was}
	}
	return warnings.Of(&warnings.Facts{
		Counts:        counts,
		Acknowledged:  func(in *codecs.Incident) bool { return s.desk.InForce().State.Acknowledgment(in) != nil },
		UnknownNames:  func() []string { return s.unknown.get(s.views.Deliveries) },
		Sources:       s.views.Sources.Status(),
		Repartitioned: repartitioned,
		Now:           time.Now(),
	})
}

// warnings returns those of the newest counts.
func (s *Service) warnings() []codecs.Warning {
	if counts := s.views.Counts.Snapshot(); counts != nil {
		return s.warningsOf(counts)
	}
	return nil
}

// otherWarnings leaves out events_refused, which has a readiness check and log lines of its own,
// also on replicas without the api role.
func (s *Service) otherWarnings() []codecs.Warning {
	return slices.DeleteFunc(s.warnings(), func(w codecs.Warning) bool { return w.Type == warnings.EventsRefused })
}

// warningsCheck shows the warnings in /readyz. It never makes a replica unready.
func (s *Service) warningsCheck() api.Check {
	var details []string
	for _, w := range s.otherWarnings() {
		details = append(details, w.Detail)
	}
	return api.Check{Name: "counts_reliable", OK: len(details) == 0, Detail: strings.Join(details, "; "), Warning: true}
}

// logWarnings logs once when a warning begins and once when it ends, until ctx ends.
func (s *Service) logWarnings(ctx context.Context) error {
	type identity struct{ kind, topic, reason string }
	var logged map[identity]bool
	for kafka.Pause(ctx, refusalsEvery) == nil {
		active := map[identity]bool{}
		for _, w := range s.otherWarnings() {
			id := identity{w.Type, s.topicOf(w.Source), w.Reason}
			if active[id] = true; !logged[id] {
				s.log.Warn("counts may be wrong", "type", id.kind, "topic", id.topic, "reason", id.reason, "detail", w.Detail)
			}
		}
		for id := range logged {
			if !active[id] {
				s.log.Info("warning cleared", "type", id.kind, "topic", id.topic, "reason", id.reason)
			}
		}
		logged = active
	}
	return nil
}

// warningMetrics registers the gauge of the warnings.
func (s *Service) warningMetrics() {
	desc := prometheus.NewDesc("deliverystat_warnings",
		"Warnings of this type in this replica's responses. Each is a reason why the counts may be wrong.", []string{"type"}, nil)
	s.registry.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		active := map[string]float64{}
		for _, w := range s.warnings() {
			active[w.Type]++
		}
		for _, kind := range warnings.Types() {
			ch <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, active[kind], kind)
		}
	}))
}

// The names of unknown statuses come from a sample of the live deliveries in UNKNOWN.
const (
	unknownSample   = 500
	unknownMaxNames = 20
	unknownMaxAge   = 2 * time.Second
	unknownTimeout  = 250 * time.Millisecond
)

// unknownNames caches these names. The zero value is ready to use.
type unknownNames struct {
	mu      sync.Mutex
	names   []string
	sampled time.Time
}

// get returns the names, the most frequent first. One caller at a time takes a new sample, and the
// others do not wait for it.
func (u *unknownNames) get(deliveries *views.Deliveries) []string {
	u.mu.Lock()
	names, due := u.names, time.Since(u.sampled) >= unknownMaxAge
	if due {
		u.sampled = time.Now()
	}
	u.mu.Unlock()
	if !due || !deliveries.Indexed() { // a list would build the index in the middle of a backlog
		return names
	}
	ctx, cancel := context.WithTimeout(context.Background(), unknownTimeout)
	defer cancel()
	page, ready := deliveries.List(ctx, &codecs.LiveQuery{Status: new(codecs.Unknown), Limit: unknownSample})
	if !ready {
		return names
	}
	seen := map[string]int{}
	for i := range page.Deliveries {
		seen[cmp.Or(page.Deliveries[i].RawStatus, "UNKNOWN")]++
	}
	names = slices.SortedFunc(maps.Keys(seen), func(a, b string) int { return cmp.Or(cmp.Compare(seen[b], seen[a]), cmp.Compare(a, b)) })
	u.mu.Lock()
	defer u.mu.Unlock()
	u.names = names[:min(len(names), unknownMaxNames)]
	return u.names
}
