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
	"deliverystat/internal/domain/warnings"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
	"deliverystat/views"
)

// warningsOf returns the warnings of a response with these counts.
func (s *Service) warningsOf(counts *codecs.Counts) []codecs.Warning {
	f := &warnings.Facts{
		Counts: counts, OtherSettings: !counts.Uniform, Now: time.Now(), Sources: s.views.Sources.Status(), Removed: s.views.Sources.Removed(),
	}
	if s.desk == nil { // processors alone may not read the acknowledgments
		return warnings.Of(f)
	}
	if is, was := s.views.Freshness.Partitions(), len(counts.Position.Next); was > 0 && is > was {
		f.Repartitioned = &processors.PartitionsError{Input: s.topics.Events, Is: is, Was: was}
	}
	f.Acknowledged = func(in *codecs.Incident) bool { return s.desk.InForce().State.Acknowledgment(in) != nil }
	if d := s.views.Deliveries; d != nil {
		// The rows may be ahead of the counts, and are served before the first counts, which have no position.
		f.OtherSettings = f.OtherSettings && len(counts.Position.Next) > 0 || d.SettingsDiffer()
		f.UnknownNames = func() []string { return s.unknown.get(d) }
	}
	return warnings.Of(f)
}

// warnings returns the warnings of the newest counts.
func (s *Service) warnings() []codecs.Warning {
	counts := s.views.Counts.Snapshot()
	if counts == nil {
		return nil
	}
	return s.warningsOf(counts)
}

// warningsCheck shows the warnings in /readyz. It never makes a replica unready.
func (s *Service) warningsCheck() api.Check {
	var details []string
	for _, w := range s.warnings() {
		if w.Type != warnings.EventsRefused { // see rejectionsCheck
			details = append(details, w.Detail)
		}
	}
	return api.Check{Name: "counts_reliable", OK: len(details) == 0, Detail: strings.Join(details, "; "), Warning: true}
}

const warningsPollInterval = 2 * time.Second

// logWarnings logs once when a warning begins and once when it ends, until ctx ends. A replica with only
// the role processors logs only rejected and ignored records, and dimensions with too many values.
func (s *Service) logWarnings(ctx context.Context) error {
	type identity struct{ kind, topic, reason string }
	var logged map[identity]bool
	current := s.warnings
	if s.desk == nil {
		current = s.rejectionWarnings
	}
	for kafka.Pause(ctx, warningsPollInterval) == nil {
		active := map[identity]bool{}
		for _, w := range append(current(), s.dimensionWarnings()...) {
			id := identity{w.Type, cmp.Or(w.Source, s.topics.Events), w.Reason}
			if active[id] = true; !logged[id] {
				s.logWarning(&w, id.topic)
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

func (s *Service) logWarning(w *codecs.Warning, topic string) {
	if w.Type == warnings.TooManyValues { // the counts are exact
		s.log.Warn("dimension has too many values", "type", w.Type, "reason", w.Reason, "detail", w.Detail)
		return
	}
	s.log.Warn("counts may be wrong", "type", w.Type, "topic", topic, "reason", w.Reason, "detail", warnings.ForLog(w))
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
