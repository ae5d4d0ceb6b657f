package service

import (
	"context"
	"time"

	"deliverystat/codecs"
)

// refusals returns the topics of which most events are refused. A replica that serves
// knows it of all partitions, another one of those that it owns.
func (s *Service) refusals() []codecs.Refusal {
	if s.views != nil {
		if counts := s.views.Counts.Snapshot(); counts != nil {
			return counts.Refusals
		}
		return nil
	}
	runtime := s.groups()[s.topics.DeliveryGroup]
	if runtime == nil {
		return nil
	}
	var owned []int32
	for _, p := range runtime.Status() {
		owned = append(owned, p.Partition)
	}
	return s.counted.Refusals(owned)
}

// refusalsEvery is how often the log learns of refusals.
const refusalsEvery = 2 * time.Second

// logRefusals logs when most events of a topic begin to be refused, and when that is
// over, until ctx ends.
func (s *Service) logRefusals(ctx context.Context) error {
	tick := time.NewTicker(refusalsEvery)
	defer tick.Stop()
	logged := map[string]codecs.Reason{} // by source
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		refused := map[string]codecs.Reason{}
		for _, r := range s.refusals() {
			if r.Reason == codecs.AllIgnored { // logged as a warning of its own type
				continue
			}
			refused[r.Source] = r.Reason
			if logged[r.Source] != r.Reason {
				s.log.Warn("most events are rejected and not counted", "topic", s.topicOf(r.Source), "reason", r.Reason, "finding", r.String())
			}
		}
		for source := range logged {
			if _, still := refused[source]; !still {
				s.log.Info("most events are accepted again", "topic", s.topicOf(source))
			}
		}
		logged = refused
	}
}

// topicOf names the topic of a source, or the input for "".
func (s *Service) topicOf(source string) string {
	if source == "" {
		return s.topics.Events
	}
	return source
}
