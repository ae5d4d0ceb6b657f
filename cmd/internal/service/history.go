package service

import (
	"context"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/config"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/views/history"
)

// startHistory starts the history reader with the role counts, and the recorder with the role processors.
// The recorder writes only while this process owns the counts.
func (s *Service) startHistory(ctx context.Context, p *components, fail func()) {
	if s.history != nil {
		reader := &history.Reader{Client: s.o.Client, Topic: s.topics.History, History: s.history, Logger: s.log}
		p.views = append(p.views, start(ctx, "history", fail, reader.Run))
	}
	if !s.o.Has(config.RoleProcessors) {
		return
	}
	recorder := history.NewRecorder(history.RecorderConfig{
		Client: s.o.Client, Topic: s.topics.History, Dimensions: s.settings.Dimensions, Counts: s.views.Counts.Snapshot,
		Staleness: func(at model.Position) (time.Duration, bool) {
			f := s.views.Sources.Of(at)
			return f.Staleness, f.Known && !f.Interrupted && (s.o.Loading == nil || !s.o.Loading())
		},
		Stays: s.statusStatsOf, Promises: s.promisesOf,
		Warnings: s.warningsOf, Owner: s.ownsCounts, StaleAfter: s.o.StaleAfter, Window: s.settings.Lateness, Logger: s.log,
	})
	p.views = append(p.views, start(ctx, "history recorder", fail, recorder.Run))
}

// statusStatsOf returns the stuck counts and times in status of scopes, for the history, or nil.
func (s *Service) statusStatsOf(ctx context.Context, scopes []model.ScopeCounts) (stats []model.ScopeStays) {
	for _, g := range s.groupsOf(ctx, scopes, model.GroupQuery{Durations: true}) {
		stats = append(stats, model.NewScopeStays(s.settings.Lifecycle, g.Stays))
	}
	return stats
}

// promisesOf returns the promise counts of scopes, for the history, or nil.
func (s *Service) promisesOf(ctx context.Context, scopes []model.ScopeCounts) (counts []model.PromiseCounts) {
	if s.views.Deliveries == nil || !s.views.Deliveries.HasPromises() {
		return nil
	}
	for _, g := range s.groupsOf(ctx, scopes, model.GroupQuery{Promises: true}) {
		counts = append(counts, model.SumPromises(g.Promises))
	}
	return counts
}

// groupsOf returns the group of each scope. It returns nil unless this replica has current deliveries and has read the thresholds.
func (s *Service) groupsOf(ctx context.Context, scopes []model.ScopeCounts, q model.GroupQuery) []model.LiveGroup {
	if s.views.Deliveries == nil || !s.views.Deliveries.Indexed() {
		return nil
	}
	if q.Limits, q.Now = s.settledThresholds(), time.Now().UnixNano(); q.Limits == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // busy requests must not cost the record its counts
	defer cancel()
	for _, dimension := range s.settings.Dimensions {
		q.By = append(q.By, []model.Dimension{dimension})
	}
	recorded := map[model.DimensionValue]bool{}
	for _, scope := range scopes {
		name, value, _ := strings.Cut(scope.Scope, "=")
		if dimension, ok := model.ParseDimension(name); ok {
			recorded[model.DimensionValue{Dimension: dimension, Value: value}] = true
		}
	}
	q.Select = func(dimension model.Dimension, value string) bool {
		return recorded[model.DimensionValue{Dimension: dimension, Value: value}]
	}
	groups, ready := s.views.Deliveries.Groups(ctx, &q)
	if !ready || q.Promises && groups.Promises == nil {
		return nil
	}
	if _, staleness, known := s.views.Freshness.Of(groups.At.Position); !known || staleness > s.o.StaleAfter {
		return nil
	}
	byScope := map[string]model.LiveGroup{model.AllScope: {Stays: groups.All, Promises: groups.Promises}}
	for i, dimension := range s.settings.Dimensions {
		for _, g := range groups.By[i] {
			if !g.Others {
				byScope[model.DimensionScope(dimension, g.Values[0])] = g
			}
		}
	}
	out := make([]model.LiveGroup, len(scopes))
	for i, scope := range scopes {
		out[i] = byScope[scope.Scope]
	}
	return out
}

// ownsCounts reports whether this is the one replica that runs count-per-status.
func (s *Service) ownsCounts() bool {
	runtime := s.groups()[s.topics.CountsGroup]
	return runtime != nil && slices.ContainsFunc(runtime.Status(), func(p exactlyonce.PartitionStatus) bool { return p.State == "running" })
}
