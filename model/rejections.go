package model

// Rejected is the number of rejected events of a topic that have not been counted since.
type Rejected struct {
	Source string // the topic, "" for the input
	Reason Reason
	Count  int64
}

// Rejection is the cause of a warning events_refused: the rejected events of a topic have reached the
// threshold, and some are still outstanding.
type Rejection struct {
	Source string // the topic, "" for the input
	Reason Reason
	Share  float64 // of the topic's events that were rejected, for any reason, in the latest such hour or day
	Count  int64   // outstanding events with this reason
	Since  int64   // they were rejected at or after this time, Unix nanoseconds
	Raised int64   // when the topic last reached the threshold, Unix nanoseconds
}

// AllIgnored is the Reason of a Rejection about a topic whose records are all ignored. No dead letter
// has it.
const AllIgnored Reason = "ignored"

// Incident returns the incident by which r is acknowledged. It changes only when the threshold is
// reached again.
func (r Rejection) Incident() Incident {
	return Incident{Cause: CauseRejected, Source: r.Source, At: r.Raised, Count: r.Count}
}
