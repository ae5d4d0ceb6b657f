package model

// These types store the ledger of rejected events, which health/ledger maintains. Their
// times are record timestamps in Unix milliseconds, with 0 for none.

// Series is the rejected events of one partition, reason and day. They are numbered from 0, so the
// set of those that a replay has settled is a few ranges.
type Series struct {
	ID          uint64
	Source      string // the topic, "" for the input
	Reason      Reason
	Day         int64 // since 1970
	InSource    bool  // the source's processor rejected them, not latest-delivery
	Partition   int32 // of the source if InSource, else the input partition that their keys belong to
	First, Last int64 // their offsets
	Rewound     bool  // the source is being read again from First or before
	At          int64 // the series expires relative to this time
	Count       int64
	Settled     []Range // ordered, and not adjacent
	Carried     int64   // outstanding events of series that were merged into this one
}

// Range is the numbers [From, To).
type Range struct{ From, To int64 }

// Balance is what one input partition adds to the outstanding events of a topic, reason and day. It
// is negative if the partition has settled events that another one rejected.
type Balance struct {
	Source string
	Reason Reason
	Day    int64
	Count  int64
}

// Activity counts the records of a topic in an hour or a day.
type Activity struct {
	Source       string
	Start        int64 // in hours since 1970
	Events       int64 // accepted and rejected
	First, Last  int64 // of those
	Rejected     []ReasonCount
	LastRejected int64
	Replayed     int64 // rejected events that a replay had just settled in their source
	Ignored      int64
	LastIgnored  int64
	Zoneless     int64   // events whose time has no zone of its own, or is a commit time
	Shift        Shift   // of those
	Unshifted    int64   // reread has found that the corrected profile reads the records up to then without their shift
	Traffic      Traffic // not in a Window
	Steps        []Step  // by event time; only in a tally

	Handovers []Handover // likewise
}

// Shift is a time zone offset by which event times differ from their record timestamps.
type Shift struct {
	Minutes     int64 // the event times are this far ahead, or behind if negative
	Events      int64 // a lower bound of the events with this offset
	First, Last int64 // of those
	Cause       Cause // CauseUnixTimes or CauseCommitTime; "" for a wrong zone
	Proved      bool  // two other times of the records agree, so no backlog can explain the shift
}

// Window is the activity of an hour or a day, summed over the partitions of a topic.
type Window struct {
	Activity
	Alarm Alarm
}

// Alarm records that the rejected events of a window reached the threshold. The zero value means
// that they did not.
type Alarm struct {
	At       int64 // of the last rejected event then
	Rejected int64
	Events   int64 // that Rejected was compared with, which includes a part of the previous window
	Seen     int64 // events of the window itself then
}

// TopicLedger is the state for warnings that count-per-status keeps for the input or a source.
type TopicLedger struct {
	Source      string
	Hours, Days []Window // ordered
	LastEvent   int64
	Ignored     int64 // records since the last event
	LastIgnored int64
	Shift       Shift // that has lasted for an hour, if any
	ShiftEnded  bool
	EventTime   int64 // the newest of a source, Unix nanoseconds; 0 if unknown
	// Consumed is how far a source was read that no processor has in --sources any more.
	Consumed  []PartitionOffset
	TopicID   string // of Consumed
	Raised    int64  // when an alarm was last raised, by the wall clock; Unix nanoseconds
	Feed      Feed
	Handovers Handovers // stored with [Feed.Past]
	// EventsRead is the sum of all [Traffic.Events]. The stored sum may have begun again, so only differences have a meaning.
	EventsRead int64
}

// Report is what the processor of a source sends to latest-delivery about one epoch, or reread about
// one run.
type Report struct {
	Activity    []Activity
	Series      []Series // new totals, and settlements
	SourcesHash uint64   // of the processor's sources and their profiles
	Repairs     []Repair
}

// Repair says that the records of an incident within the offsets [From, To) were read again.
type Repair struct {
	Cause     Cause
	Source    string
	Partition int32
	From, To  int64
	Left      int64 // how many of them are still not counted
	FirstLeft int64 // the offset of the first of those; To if there is none
}
