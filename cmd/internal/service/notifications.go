package service

import (
	"errors"
	"slices"
	"time"

	"deliverystat/model"
	"deliverystat/notify"
	"deliverystat/notify/notifier"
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
	var input model.Age
	_, input.Staleness, input.Known = s.views.Freshness.Of(position)
	rows, counted := s.readingOf(position, counts), s.readingOf(counts.Position, counts)
	for _, topic := range counted.unread { // the counts decide whether a source has stopped, and may be behind the rows
		rows.read = slices.DeleteFunc(rows.read, func(other string) bool { return other == topic })
		if !slices.Contains(rows.unread, topic) {
			rows.unread = append(rows.unread, topic)
		}
	}
	r := &notifier.Replica{InputReadUntil: reflectedAt(now, input), Facts: notify.Facts{
		Now: now, ReadUntil: reflectedAt(now, rows.age), ReadSources: rows.read, UnreadSources: rows.unread,
		Table: table, Limits: rules.Limits, RulesVersion: rules.State.Version(), Claims: rules.Claims,
		RowsMissing: slices.ContainsFunc(table.Incidents(), func(in model.Incident) bool {
			return (in.Cause == model.CauseRowsMissing || in.Cause == model.CauseTableRebuilt) && !facts.Acknowledged(&in)
		}),
	}}
	r.AddHealth(facts, reflectedAt(now, counted.age))
	return r, nil
}

// reading says how far a position of the input reflects the topics.
type reading struct {
	age          model.Age // relative to the input and the sources in read
	read, unread []string
}

func (s *Service) readingOf(p model.Position, counts *model.Counts) (r reading) {
	all := s.views.Sources.Of(p)
	_, r.age.Staleness, r.age.Known = s.views.Freshness.Of(p)
	unproved := all.Interrupted // although all configured sources are being consumed
	for _, source := range all.Sources {
		switch {
		case source.State == model.SourceUnauthorized:
			continue
		case source.Known:
			r.read, r.age.Staleness = append(r.read, source.Topic), max(r.age.Staleness, source.Staleness)
		default:
			r.unread = append(r.unread, source.Topic)
		}
		unproved = unproved && source.State == model.SourceConsuming
	}
	if len(r.unread) == 0 {
		r.age = all.Age
	}
	// During the rollout that adds a source, the counts may have its events before any partition names it as a source.
	for _, other := range counts.Removed {
		if unproved && !slices.Contains(r.read, other.Source) && !slices.Contains(r.unread, other.Source) {
			r.unread = append(r.unread, other.Source)
		}
	}
	return r
}
