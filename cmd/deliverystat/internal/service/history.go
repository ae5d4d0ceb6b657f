package service

import (
	"context"
	"time"

	"deliverystat/cmd/deliverystat/internal/config"
	"deliverystat/codecs"
	"deliverystat/history"
	"deliverystat/views"
)

// startHistory reads what was answered in the past where the API is, and writes it while this
// process owns the counts.
func (s *Service) startHistory(ctx context.Context, p *components, fail func()) error {
	if s.history != nil {
		reader := &history.Reader{Client: s.o.Client, Topic: s.topics.History, History: s.history, Logger: s.log}
		p.views = append(p.views, start(ctx, "history", fail, reader.Run))
	}
	if !s.o.Has(config.RoleProcessors) {
		return nil
	}
	var counts *views.Counts
	var freshness *views.Freshness
	if s.views != nil {
		counts, freshness = s.views.Counts, s.views.Freshness
	} else {
		alone, err := views.NewCountsAlone(views.Config{
			Client: s.o.Client, Topics: s.topics, Settings: s.settings, Stores: s.stores, Logger: s.log,
		})
		if err != nil {
			return err
		}
		counts, freshness = alone.Counts, alone.Freshness
		p.views = append(p.views, start(ctx, "counts for the history", fail, alone.Run))
	}
	var sources []history.Source
	for _, topic := range s.o.Names() {
		sources = append(sources, history.Source{Topic: topic, Group: s.topics.NormalizeGroup(topic)})
	}
	recorder := history.NewRecorder(history.RecorderConfig{
		Client: s.o.Client, Topic: s.topics.History, Dimensions: s.settings.Dimensions, Counts: counts.Snapshot,
		Staleness: func(at codecs.Position) (time.Duration, bool) {
			_, staleness, known := freshness.Of(at)
			return staleness, known
		},
		Sources: sources, Owner: s.ownsCounts, StaleAfter: s.o.StaleAfter, Window: s.settings.Lateness, Logger: s.log,
	})
	p.views = append(p.views, start(ctx, "recorder of the history", fail, recorder.Run))
	return nil
}

// ownsCounts reports whether this process owns the counts: one replica does.
func (s *Service) ownsCounts() bool {
	runtime := s.groups()[s.topics.CountsGroup]
	if runtime == nil {
		return false
	}
	for _, partition := range runtime.Status() {
		if partition.State == "running" {
			return true
		}
	}
	return false
}
