package service

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"deliverystat/cmd/internal/notifier"
	"deliverystat/codecs"
	"deliverystat/internal/health/warnings"
	"deliverystat/internal/notify"
)

// notifyInterval is the time between two rounds. Each scans the index, and a notification takes two of them.
const notifyInterval = 2 * time.Second

func (s *Service) newNotifier() *notifier.Writer {
	return notifier.New(notifier.Config{
		Client: s.o.Client, Topics: s.topics, Instance: s.o.Name(), Lifecycle: s.settings.Lifecycle, Delay: s.o.NotifyDelay, Interval: notifyInterval,
		Owner: s.ownsCounts, Observe: s.observe, Registerer: s.registry, Logger: s.log,
	})
}

// observe implements notifier.Config.Observe. It fails while the replica may have other rules or statuses than the deployment,
// which would clear notifications and raise them again.
func (s *Service) observe() (*notifier.Replica, error) {
	rules := s.desk.InForce()
	if _, failure := s.desk.Read(); failure != "" {
		return nil, errors.New(failure)
	}
	table, counts := s.views.Deliveries, s.views.Counts.Snapshot()
	position, ready := table.Position()
	if !ready || counts == nil {
		return nil, notify.ErrNotReady
	}
	facts := s.factsOf(counts)
	if facts.OtherSettings {
		return nil, errors.New("the table has other settings than this replica")
	}
	now := facts.Now // earlier than the staleness is measured, so the times that are derived from it are not too late
	var input codecs.Age
	_, input.Staleness, input.Known = s.views.Freshness.Of(position)
	r := &notifier.Replica{InputReadUntil: reflectedAt(now, input), Facts: notify.Facts{
		Now: now, ReadUntil: reflectedAt(now, s.views.Sources.Of(position).Age),
		Table: table, Limits: rules.Limits, RulesVersion: rules.State.Version(), Claims: rules.Taken, Warnings: warnings.Of(facts),
		RowsMissing: slices.ContainsFunc(table.Incidents(), func(in codecs.Incident) bool {
			return (in.Cause == codecs.CauseRowsMissing || in.Cause == codecs.CauseTableRebuilt) && !facts.Acknowledged(&in)
		}),
	}}
	// A topic whose events are only waiting to be counted is not quiet, so it is judged at the time that the counts reflect.
	if facts.Now = reflectedAt(now, s.views.Sources.Of(counts.Position).Age); !facts.Now.IsZero() {
		facts.Now = facts.Now.In(cmp.Or(codecs.Zone(s.o.TimeZone), time.UTC))
		var awaited *codecs.TopicLedger
		if r.CompleteUntil, awaited = warnings.CompleteUntil(facts); awaited != nil {
			r.Awaited = cmp.Or(awaited.Source, s.topics.Events)
		}
	}
	return r, nil
}
