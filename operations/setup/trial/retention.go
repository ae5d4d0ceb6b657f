package trial

import "time"

// minLostRecords tells a shorter retention from the usual time between the records of a quiet topic.
const minLostRecords = 25

// TopicExtent says how far back the records of a topic reach.
type TopicExtent struct {
	Name    string
	Records int64
	Since   time.Time // the earliest timestamp with which a partition begins; zero if there is none
	Expired bool      // Kafka has deleted older records
}

// LostClosings returns a warning for a topic with terminal statuses that begins later than the other topics, or "".
// since is the beginning of all topics. abandonAfter is 0 if no delivery is abandoned.
func (t *TopicExtent) LostClosings(since, now time.Time, abandonAfter time.Duration) string {
	if !t.Expired || t.Records == 0 {
		return ""
	}
	if abandoned := now.Add(-abandonAfter); abandonAfter > 0 && abandoned.After(since) {
		since = abandoned
	}
	if interval := now.Sub(t.Since) / time.Duration(t.Records); t.Since.Sub(since) <= minLostRecords*interval.Abs() {
		return ""
	}
	return "Kafka has deleted the records of source " + t.Name + " before " + t.Since.UTC().Format(time.RFC3339) +
		", and other topics reach back further, so deliveries that ended before that time may count as live"
}
