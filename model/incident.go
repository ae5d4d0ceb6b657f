package model

// Cause is what happened in an [Incident]. It is the reason of the resulting [Warning].
type Cause string

// The causes of incidents.
const (
	CauseOffsetReset    Cause = "offset_reset"   // the group's offset was moved past unread records
	CauseTableRebuilt   Cause = "table_rebuilt"  // the table was lost, and the input lacks its oldest records
	CauseRetention      Cause = "retention"      // records were deleted before they were read
	CauseTopicReplaced  Cause = "topic_replaced" // the topic was recreated, or its log was truncated
	CauseWrongPartition Cause = Cause(WrongPartition)
	CauseKeyMismatch    Cause = Cause(KeyMismatch)
	CauseMixedKeys      Cause = "mixed_keys"   // see [MixedKeys]
	CauseLateCopy       Cause = "late_copy"    // a forwarded copy has missed the summary of its delivery, up to release 0.12.0
	CauseFutureEvent    Cause = "future_event" // an event moved stream time past the wall clock

	CauseRowsMissing     Cause = "rows_missing"     // a restore found Count fewer rows than were committed
	CauseEndingsMissing  Cause = "endings_missing"  // the endings topic has lost records
	CauseTransactionLost Cause = "transaction_lost" // the input lacks events of a transaction that committed the source's offsets
	CauseSourceRemoved   Cause = "source_removed"   // no processor consumes a source that has unread records
	CauseZone            Cause = "zone"             // event times are To minutes ahead of their record timestamps
	CauseUnixTimes       Cause = "unix_times"       // so are the numeric times of rows, because they are read as local times
	CauseCommitTime      Cause = "commit_time"      // so are the commit times
	CauseBeforeUpgrade   Cause = "before_upgrade"   // about Count recent events were rejected before the migration
	CauseRejected        Cause = "rejected"         // see [Rejection.Incident]
)

// The causes of a change stream that does not say which deliveries have left its table.
const (
	CauseTruncated         Cause = "table_truncated"
	CauseDeleteWithoutID   Cause = "delete_without_id"
	CauseDeleteWithoutTime Cause = "delete_without_time" // it may be half of a move, and would win over the other half
	CauseDeleteAsTombstone Cause = "delete_as_tombstone" // it does not name its delivery, and no delete precedes it
	CauseDeleteUndecided   Cause = "delete_undecided"    // the delete lacks the columns that a filter needs
	CauseDeleteIgnored     Cause = "delete_ignored"      // the profile lacks the setting deleted, and the delivery is still live
	CauseIDChanged         Cause = "id_changed"          // a record of the input cannot remove the former ID
)

// Only stored incidents have these causes. Late events count in the ledger of rejections.
const (
	CauseLate    Cause = Cause(TooLate) // skipped records were read again too late
	CauseDelayed Cause = "delayed"      // events waited in a source until they were late; the offsets are those of the input
)

// Incident records that the counts may disagree with one partition of a topic. Occurrences with
// the same cause, topic and partition are merged into one incident.
type Incident struct {
	Cause      Cause
	Source     string // the topic, "" for the input
	Partition  int32
	From, To   int64  // affected offsets [From, To), if known. With Field: the compared period in ms, and 1 if severe
	Count      int64  // affected offsets. With Field: the deliveries that lack it, or the events with an unreadable value
	At         int64  // the affected events are no newer than this, Unix nanoseconds. With Field: the start of the first hour
	StreamTime int64  // the stream time when an incident of a source was recorded. With Field: the end of the last hour
	Delivery   string // of the record, with CauseFutureEvent
	Rewound    bool   // the source's group was reset to before From, so the range now counts as lag
	Field      string // the event field that is absent or unreadable during whole hours; "" for other causes
	Problem    string // why it is unreadable, or why misplaced events were not forwarded
}
