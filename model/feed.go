package model

// These types store what a topic usually sends, which health/feed maintains and judges. Their times are in
// Unix milliseconds, with 0 for none.

// Traffic is what a system of record has sent to a topic in one hour. Corrections, replays and ignored records are not
// among its events. The optional fields are numbered as the dimensions, followed by promised_by and starts_at.
type Traffic struct {
	Hour       int64 // since 1970; 0 in an [Activity], which has its own
	Events     int64 // accepted and rejected, by record timestamp
	Slots      int64 // a bit for each five minutes that had one
	Age        int64 // the sum of the seconds by which their event times were before their record timestamps, each up to a day
	Unreadable [NumDimensions + 2]int64
	Deliveries int64                    // that were new to the table, by event time
	Gained     [NumDimensions + 2]int64 // deliveries that got their first value of a field, by event time
	// UnreadableClosings is Unreadable for closed_at, whose absence is not watched.
	UnreadableClosings int64
	// Waiting is by how much Deliveries exceeds the deliveries that reached the status which usually supplies a field.
	Waiting [NumDimensions + 2]int64
	Late    int64 // accepted events that were at least five minutes old, by event time
	Live    int64 // the most live deliveries, of all topics, while this was the newest hour

	// A stored hour may lack these two. An Activity may omit what it has itself; feed.Of restores that.

	Last   int64 // the newest record timestamp
	Newest int64 // the newest time of an accepted event

	// Only an Activity has the remaining fields.

	Published int64     // events of the Activity that are corrections or replays
	Scheduled bool      // an event has a start time, or was rejected and may have had one
	Problems  [2]string // why a promised_by and a starts_at were unreadable
	Repaired  int64     // a bit for each field whose incident of this hour reread has repaired; closed_at follows starts_at
	// ClosingProblem says why a closed_at was unreadable.
	ClosingProblem string
}

// Feed is the past of a topic. Its hours are the sums of Past and Recent, which are both ordered.
type Feed struct {
	Last, Newest int64 // as in Traffic
	// Current is what Last was when the events were last as recent as they usually are. So it identifies a silence.
	Current int64
	// Unproved is by how much rejected events, which have no event time, have advanced Newest beyond the accepted ones.
	Unproved int64
	Past     []Traffic  // too large for each checkpoint row: see [stored.AppendPasts]
	Recent   []Traffic  // what was added since Past was written
	Fields   []Incident // of fields that are absent or unreadable
	// SilentAt is when count-per-status was running, and last found the topic silent.
	SilentAt int64
	// Steps has the status that supplies each field to most deliveries, or 0 for their first event. Leads has its lead in that vote.
	Steps, Leads [NumDimensions + 2]int64
}

// Step counts the deliveries that moved on from one status to another. From is 0 for new deliveries.
type Step struct {
	From, To int64 // numbers of a [Status]
	Count    int64
	Gained   [NumDimensions + 2]int64 // those that got their first value of a field
}

// LastEvents is a sample of when the live deliveries of a partition had their last events.
type LastEvents struct {
	Sampled bool    // false if there is no sample
	Live    int64   // the deliveries, of which each element of Minutes stands for an equal share
	Minutes []int64 // since 1970, in ascending order
}

// UnknownStatus counts the live deliveries of a partition whose status has a name that the profile does not list.
type UnknownStatus struct {
	Name    string
	Live    int64
	Lasting int64 // of those, how many have been UNKNOWN for an hour
}

// OverruledStatus counts the events that an outcome has overruled because the profile does not list their status.
type OverruledStatus struct {
	Name   string // as sent
	Events int64
	At     int64 // the stream time at the last of them
}
