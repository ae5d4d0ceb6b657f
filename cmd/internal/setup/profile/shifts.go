package profile

import (
	"fmt"
	"time"

	"deliverystat/health/feed"
	"deliverystat/model"
)

// shift is a distance between event times and record timestamps that a wrong time zone would cause.
type shift struct {
	minutes int64 // 0 for no such distance
	cause   model.Cause
}

// shifts counts the events of a topic by their shift.
type shifts map[shift]int

func (s shifts) add(one model.Shift) { s[shift{one.Minutes, one.Cause}]++ }

func (s shifts) events() (n int) {
	for _, count := range s {
		n += count
	}
	return n
}

// warning describes the shift that most events have, or returns "". Unlike serve, it does not wait until the shift has
// lasted for an hour, because the newest records of a busy topic span only minutes.
func (s shifts) warning(topic string) string {
	all := s.events()
	for one, n := range s {
		if one.minutes != 0 && n >= feed.MinEvents && 2*n > all {
			return fmt.Sprintf("in %d of %d events of topic %s, %s", n, all, topic, one.describe())
		}
	}
	return ""
}

func (s shift) describe() string {
	distance := (time.Duration(s.minutes) * time.Minute).Abs()
	by := fmt.Sprintf("%gh ahead of", distance.Hours())
	if s.minutes < 0 {
		by = fmt.Sprintf("%gh behind", distance.Hours())
	}
	switch s.cause {
	case model.CauseUnixTimes:
		return "the time of the row is " + by + " the commit time: set unix_times: utc under event in the profile"
	case model.CauseCommitTime:
		return "the commit time is " + by + " the record timestamp: " +
			"correct the time zone of the connector, unless the connector lags by that much"
	default:
		return "the event time is " + by + " the record timestamp: " +
			"correct zone in the profile, unless the producer's clock or delay explains the difference"
	}
}
