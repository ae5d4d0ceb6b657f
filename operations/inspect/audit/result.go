package audit

import "deliverystat/counting"

// Result is what a [Step] has done. Its values appear in the output of explain.
type Result string

// The results of a record.
const (
	Applied   Result = "applied"   // the event is now the latest of its delivery
	Duplicate Result = "duplicate" // it equals the latest event
	Stale     Result = "stale"     // it is older than the latest event
	Late      Result = "late"      // it is a dead letter, because it may belong to an evicted delivery
	Rejected  Result = "rejected"  // it is a dead letter for any other reason
	Ignored   Result = "ignored"   // it is no event, or does not concern the delivery
	Forwarded Result = "forwarded" // its copy is counted in its place
	Replaced  Result = "replaced"  // reread has replaced events
	Repaired  Result = "repaired"  // reconcile or reread has changed only attributes
)

// The changes of a delivery.
const (
	Closed    Result = "closed"       // an event has closed it
	Abandoned Result = "abandoned"    // closed because no event came
	Reopened  Result = "re-opened"    // live again
	Forgotten Result = "forgotten"    // evicted without an ending, or its ending has expired: the delivery is unknown again
	Evicted   Result = "evicted"      // only its ending remains
	Removed   Result = "removed"      // a correction has taken it out of all counts
	Restored  Result = "restored"     // a later event has undone that
	Restarted Result = "new delivery" // the ID is used again
	Changed   Result = "new settings" // the table has changed its settings
)

func resultOf(r counting.Result) Result {
	switch r {
	case counting.Applied:
		return Applied
	case counting.Duplicate:
		return Duplicate
	case counting.Stale:
		return Stale
	case counting.Late:
		return Late
	case counting.Ignored:
		return Ignored
	default:
		return Rejected
	}
}
