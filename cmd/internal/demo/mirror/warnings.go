package mirror

import (
	"slices"
	"strings"
	"time"

	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/operations/setup/trial"
)

// Coverage says how much history the counts need.
type Coverage struct {
	TooShort     bool            // the topics are too short for whole deliveries
	Closing      map[string]bool // the topics that have terminal statuses
	AbandonAfter time.Duration   // 0 for never
}

// LacksDeliveries reports whether Kafka has deleted records that whole deliveries need. A topic that has all its records
// lacks none, however young it is.
func (c *Coverage) LacksDeliveries(backlog *Backlog) bool {
	hasExpired := slices.ContainsFunc(backlog.Topics, func(t trial.TopicExtent) bool { return t.Expired })
	return c.TooShort && hasExpired && !backlog.Since.IsZero()
}

// Warnings say which older records the copy lacks.
func (m *Mirror) Warnings() []model.Warning {
	backlog := m.Backlog()
	return append(m.missingDeliveries(&backlog), m.missingClosings(&backlog, time.Now())...)
}

// missingDeliveries returns a warning if older records were left out, or if the topics themselves lack them.
func (m *Mirror) missingDeliveries(backlog *Backlog) []model.Warning {
	w := model.Warning{
		Type: warnings.EventsSkipped, Reason: string(warnings.CauseDemoLimit), Source: m.Topics[0], EventTime: backlog.Since.UTC(),
	}
	topics, since := strings.Join(m.Topics, " with "), w.EventTime.Format(time.RFC3339)
	switch {
	case backlog.Partial:
		return []model.Warning{warnings.Described(w, map[string]string{"topic": "source " + topics, "since": since})}
	case m.LacksDeliveries(backlog):
		w.Detail = "source " + topics + " is too short for whole deliveries: the counts are from the records since " +
			since + ", and older deliveries are missing"
		return []model.Warning{w}
	}
	return nil
}

// missingClosings returns a warning for each topic that has lost the closings of deliveries which other topics still have.
func (m *Mirror) missingClosings(backlog *Backlog, now time.Time) (all []model.Warning) {
	for _, t := range backlog.Topics {
		if detail := t.LostClosings(backlog.Since, now, m.AbandonAfter); detail != "" && m.Closing[t.Name] {
			all = append(all, model.Warning{
				Type: warnings.EventsLost, Reason: string(model.CauseRetention), Source: t.Name, Detail: detail,
			})
		}
	}
	return all
}
