package warnings

import (
	"cmp"
	"slices"

	"deliverystat/health/comparison"
	"deliverystat/health/feed"
	"deliverystat/model"
)

// Cause describes one cause of a warning. Code that detects it only has to name its row of [causes].
type Cause struct {
	Type   string
	Reason model.Cause // "" if the type has no reasons, or if they are those of dead letters or the names of dimensions
	Merge  Merge
	Expiry Expiry
	Repair Repair
	Reach  Reach
	// DisprovedBy is the coverage with which two comparisons without differences end the warning. With CoversLittle, none do.
	DisprovedBy comparison.Coverage
	Unread      bool // records never reached the table, so verify cannot have compared them
	// Finding says what has happened, and is all that a terminal shows. The detail of the warning continues with Advice, if there
	// is any. [incidentValues] or the detecting code has the value of each ${name} in both.
	Finding, Advice string
}

// causes has every cause of a warning. TestTheManualAndTheAPIDescribeEachCause says where else a new one belongs.
var causes = []Cause{ //nolint:gochecknoglobals // a fixed table
	{
		Type:        EventsSkipped,
		Reason:      model.CauseOffsetReset,
		Repair:      RereadOffsets,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Unread:      true,
		Finding:     "a consumer group offset reset skipped up to ${records} (${offsets})",
		Advice:      rereadOrReconcile,
	},
	{
		Type:    EventsSkipped,
		Reason:  model.CauseSourceRemoved,
		Expiry:  Never,
		Reach:   AnyRow,
		Unread:  true,
		Finding: "no processor consumes ${topic} any more, and ${unread}",
		Advice:  "add it to --sources again, or, if it is retired, run " + acknowledge,
	},
	{
		Type:        EventsSkipped,
		Reason:      model.CauseLate,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Unread:      true,
		Finding:     "up to ${records} that an offset reset had skipped came too late when read again (${offsets})",
		Advice:      "run " + reconcile + "${afterwards}",
	},
	{
		Type:        EventsSkipped,
		Reason:      model.CauseDelayed,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Unread:      true,
		Finding: "rejected ${records} as late because the source was consumed more than --allowed-lateness behind " +
			"(input ${offsets})",
		Advice: "when it has caught up, run " + reconcile + "${afterwards}",
	},

	{
		Type:        EventsLost,
		Reason:      model.CauseRetention,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Unread:      true,
		Finding:     "Kafka deleted up to ${records} unread (${offsets})",
		Advice:      "publish the current status of the affected deliveries again, or run " + reconcile + "${afterwards}",
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseTopicReplaced,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding:     "${topic} was recreated or truncated, so any records that were still unread are lost",
		Advice:      "${reread_first}if there were some, publish them again, or run " + reconcile + "${afterwards}",
	},
	{
		Type:        EventsLost,
		Reason:      CauseRolledBack,
		Merge:       MergeCounts,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding: "Kafka has gone back in time, as after a restore from an older copy, " +
			"so events that were counted may be missing (partition ${partitions})",
		Advice: "run " + reconcile + "${afterwards}",
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseTableRebuilt,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding:     "the table was rebuilt from an input that lacks its oldest records (${offsets})",
		Advice:      "if live deliveries are older than its retention, publish their status again, or run " + reconcile + "${afterwards}",
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseRowsMissing,
		Merge:       MergeCounts,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding: "the restored latest-delivery table lacks ${count} rows (partition ${partitions}), " +
			"as when Kafka deletes its records",
		Advice: "set its cleanup.policy to compact, and run " + reconcile + "${afterwards}",
	},
	{
		Type:   EventsLost,
		Reason: model.CauseEndingsMissing,
		Merge:  MergeCounts,
		Expiry: WithEndings,
		Reach:  RowsBefore,
		Finding: "the table has lost its endings (partition ${partitions}), " +
			"so a delivery that ended or was removed may be counted again",
		Advice: "set cleanup.policy of the topic delivery-endings to compact; then run " + reconcile + ", then " + acknowledge,
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseTransactionLost,
		Repair:      RereadOffsets,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Unread:      true,
		Finding:     "a broker lost up to ${records} from a committed transaction (${offsets})",
		Advice:      rereadOrReconcile,
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseTruncated,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding:     "a table of ${topic} was truncated (${offsets}), and its deliveries are still counted",
		Advice: removeDeleted +
			". If that table has no deliveries, only acknowledge, and add a filter on the table's name to the profile",
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseDeleteWithoutID,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding:     "the delivery ID is not in the key of deleted rows (${records}, ${offsets}), so their deliveries stay live",
		Advice: "have the database log whole rows " +
			"(PostgreSQL: REPLICA IDENTITY FULL; MySQL: binlog_row_image=FULL; MongoDB: pre-images), " + removeDeleted,
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseDeleteWithoutTime,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding: "deletes have only a composite key and no commit time (${records}, ${offsets}), " +
			"so rows that have only moved to another partition count as deleted",
		Advice: "have the connector send that time (ExtractNewRecordState: add.fields=op,source.ts_ms,source.lsn), " +
			restoreDeleted,
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseDeleteAsTombstone,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding: "${topic} has only a tombstone for a deleted row (${offsets}), " +
			"and its key does not tell which delivery that was, so the delivery stays live",
		Advice: "have the connector send deletes (ExtractNewRecordState: delete.tombstone.handling.mode=rewrite and " +
			"add.fields=op,source.ts_ms,source.lsn), " + removeDeleted,
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseDeleteUndecided,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding: "deletes of ${topic} have a key that is not the delivery ID, " +
			"and too little of their rows to tell which delivery they concern (near ${offsets}), " +
			"so the delete of another row may have ended a delivery, or that of its own row may have been ignored",
		Advice: "have the database log whole rows (PostgreSQL: REPLICA IDENTITY FULL), " +
			"and list a time column that is never null in occurred_at, " + restoreDeleted,
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseDeleteIgnored,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding: "rows of ${topic} were deleted (${offsets}), and their deliveries are still live, " +
			"because the profile does not set deleted",
		Advice: "set deleted: remove, or deleted: STATUS, " +
			"under event in the profile, ${restart}, and run deliverystat reread; or, " +
			"if a delete does not end a delivery, set deleted: ignore, and ${restart}",
	},
	{
		Type:        EventsLost,
		Reason:      model.CauseIDChanged,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversCounts,
		Finding:     "updates have changed delivery IDs (${records}, ${offsets}), and the former IDs are still counted",
		Advice:      "read this topic with --sources under a new --topic-prefix; or " + removeDeleted,
	},

	{
		Type:    EventsMisplaced,
		Reason:  model.CauseWrongPartition,
		Repair:  RereadMisplaced,
		Reach:   RowsBefore,
		Finding: "rejected ${records} because a producer uses a different partitioner than --key-partitioner (${offsets})${obstacle}",
		Advice:  fixKeys,
	},
	{
		Type:    EventsMisplaced,
		Reason:  model.CauseKeyMismatch,
		Repair:  RereadMisplaced,
		Reach:   RowsBefore,
		Finding: "rejected ${records} because the key is missing or is not the delivery ID (${offsets})${obstacle}",
		Advice:  fixKeys,
	},
	{
		Type:    EventsMisplaced,
		Reason:  model.CauseMixedKeys,
		Reach:   RowsBefore,
		Finding: "some keys of ${topic} are quoted or wrapped and others are not, or in another way, so a delivery can be counted twice",
		Advice: "rebuild with that topic as a source, which may have any keys (docs/how-to/rebuild.md); " +
			"or have all producers use one form, and run " + acknowledge + " once the second rows are abandoned",
	},

	{
		Type:   SummariesIncomplete,
		Reason: model.CauseLateCopy,
		Expiry: WithEndings,
		Repair: RereadSummaries,
		Reach:  NoRow,
		Finding: "the forwarded copies of ${count} events arrived after their deliveries were evicted (${offsets}), " +
			"so summaries and monthly reports lack what those events said; the counts are right",
		Advice: "run deliverystat reread while the input still has all events of those deliveries; if it no longer has, run " + acknowledge,
	},

	{
		Type:   StreamTimeAhead,
		Reason: model.CauseFutureEvent,
		Merge:  KeepLatest,
		Reach:  RowsBefore,
		Finding: "stream time was moved into the future (${future}), " +
			"so later events can be treated as out of order or rejected as late, deliveries expire early, " +
			"and closed counts are too low",
		Advice: "fix the producer's clock, and rebuild without that record; or, " +
			"once that time has passed, correct the delivery and run " + acknowledge,
	},

	{
		Type:    EventsRefused,
		Reason:  model.CauseBeforeUpgrade,
		Reach:   RowsBefore,
		Finding: "most recent events of ${topic} were rejected before the upgrade, and are not in rejected_events",
		Advice:  "fix what deliverystat dead-letters list shows, run ${reread}, then " + acknowledge,
	},
	{ // last of its type, because it has any other reason
		Type:    EventsRefused,
		Repair:  RereadRejected,
		Reach:   RowsBefore,
		Finding: "${rejection}",
	},

	{
		Type:   ProfileChanged,
		Reason: CauseProfileChanged,
		Repair: RereadAll,
		Reach:  RowsBefore,
		Finding: "the profile or the settings with which ${topic} is counted have changed, " +
			"and earlier events are still counted as they were read then",
		Advice: "run deliverystat reread",
	},
	{
		Type:        ProfileChanged,
		Reason:      CauseInDoubt,
		Merge:       MergeCounts,
		Reach:       RowsBefore,
		DisprovedBy: comparison.CoversTimes,
		Finding: "reread could not correct everything, so some deliveries may be missing, " +
			"or still be counted as an earlier profile read them",
		Advice: "run " + RepairCommand + " with a current and complete export" + followOutput,
	},

	{
		Type:   EventTimeShifted,
		Reason: model.CauseZone,
		Repair: RereadShift,
		Reach:  RowsBefore,
		Finding: "event times of ${topic} that have no zone of their own have been ${shift} their " +
			"record timestamps for an hour or more, so closed and stuck counts may be wrong",
		Advice: "correct zone in the profile, ${restart}, and run ${reread}; or, if the times are right, run " + acknowledge,
	},
	{
		Type:   EventTimeShifted,
		Reason: model.CauseUnixTimes,
		Repair: RereadShift,
		Reach:  RowsBefore,
		Finding: "the times of the rows of ${topic} are ${shift} their commit times, " +
			"because numbers in a row are read as local times, so closed, stuck, overdue and on-time counts may be wrong",
		Advice: "set unix_times: utc under event in the profile, ${restart}, and run deliverystat reread",
	},
	{
		Type:   EventTimeShifted,
		Reason: model.CauseCommitTime,
		Repair: RereadShift,
		Reach:  RowsBefore,
		Finding: "the commit times of ${topic} are ${shift} their record timestamps, as if they were local times, " +
			"so closed, stuck and on-time counts may be wrong",
		Advice: "correct the time zone of the connector; or date the changes by a column " +
			"(remove the commit time from occurred_at in the profile, and replace deleted by removed: {op: [d]}), " +
			"${restart}, and run deliverystat reread; or, if the connector lags by exactly that much, run " + acknowledge,
	},

	{
		Type:    FieldMissing,
		Reason:  feed.Absent,
		Repair:  RereadField,
		Reach:   RowsWithoutField,
		Finding: "${count} new deliveries of ${topic} have had no ${field} since ${since}, although most used to, " + "so ${effect}",
		Advice:  "if the producer has renamed it, list both the new and the old path in the profile, " + fixField,
	},
	{
		Type:    FieldMissing,
		Reason:  feed.Unreadable,
		Repair:  RereadField,
		Reach:   RowsWithoutField,
		Finding: "${field} was dropped from ${count} events of ${topic} since ${since}, so ${effect}",
		Advice:  "it ${problem}; correct the profile, " + fixField,
	},

	{
		Type:   SourceSilent,
		Expiry: WithSilence,
		Reach:  RowsBefore,
		Finding: "the newest event of ${topic} is ${age} old, which is unusual for it, so live, " +
			"stuck and overdue counts may be too high, and closed ones too low",
		Advice: "check its connector or producer, and let it catch up; if it has lost events, run " + reconcile +
			"; or, if the silence is expected, run ${acknowledge}",
	},
	{
		Type:   SourceGap,
		Expiry: WithSilence,
		Reach:  RowsBefore,
		Finding: "${topic} was silent from ${from} to ${to} and has sent no backlog, " +
			"and about ${count} live deliveries have had no event since, so live, " +
			"stuck and overdue counts may be too high, and closed ones too low",
		Advice: "have the producer send the missing events, or run " + RepairCommand +
			" with a current and complete export; once the counts are repaired, or if no events are missing, " +
			"run ${acknowledge}",
	},
	{
		Type:    EventsIgnored,
		Expiry:  WithSilence,
		Reach:   AnyRow,
		Finding: "all recent records of ${topic} were ignored, so it adds nothing to the counts",
		Advice: "check only and except in the profile with deliverystat profile check, correct them, ${restart}, " +
			"and run ${reread}; or, if none of them is a delivery event, run ${acknowledge}",
	},

	{
		Type:    DiffersFromDatabase,
		Reason:  reasonDeliveries,
		Expiry:  WithComparison,
		Reach:   AnyRow,
		Finding: "${count} deliveries differ from the database export of ${exported} (${causes})",
		Advice: "${caution}deliverystat reconcile FILE --as-of=now lists them; run " + reconcile +
			" that has the recently closed rows too; the output says what to do about any that remain, " +
			"and the next recorded comparison then ends this warning",
	},
	{
		Type:   DiffersFromDatabase,
		Reason: reasonZone,
		Expiry: WithComparison,
		Reach:  AnyRow,
		Finding: "two database exports in a row could not be compared, because ${refusal}; if the profile is wrong, " +
			"correct it, ${restart}, and run deliverystat reread; the next recorded comparison ends this warning",
	},
	{
		Type:   DiffersFromDatabase,
		Reason: reasonIDs,
		Expiry: WithComparison,
		Reach:  AnyRow,
		Finding: "two database exports in a row could not be compared, because ${refusal}; " +
			"if the export has the wrong IDs, correct its query; otherwise run " + reconcile +
			", and follow its output; the next recorded comparison ends this warning",
	},

	{
		Type:   UnknownStatuses,
		Expiry: WithCondition,
		Reach:  UnknownRows,
		Finding: "${count} of ${live} live deliveries are counted as UNKNOWN because the profile does " +
			"not list their statuses${names}, and some may have ended",
		Advice: "add the statuses to the profile",
	},
	{
		Type:    SourceUnavailable,
		Reason:  "not_found",
		Expiry:  WithCondition,
		Reach:   AnyRow,
		Finding: "${topic} does not exist",
		Advice:  "check its spelling, create it, or remove it from --sources",
	},
	{
		Type:    SourceUnavailable,
		Reason:  "stalled",
		Expiry:  WithCondition,
		Reach:   AnyRow,
		Finding: "${topic} has unread records and does not advance in partition ${partitions}",
		Advice: "check /readyz and the logs of the processors, the schema registry if there is one, " +
			"and the source for a hanging transaction",
	},
	{
		Type:    SourceUnavailable,
		Reason:  "unassigned",
		Expiry:  WithCondition,
		Reach:   AnyRow,
		Finding: "${topic} has no consumer for partition ${partitions}",
		Advice:  "start a replica with the processors role and this topic in --sources, or check its /readyz",
	},
	{
		Type:   SourceUnavailable,
		Reason: "unread",
		Expiry: WithCondition,
		Reach:  AnyRow,
		Finding: "the newest counted event of ${topic} is ${age} old, " +
			"and the processors have not read the topic up to the present",
		Advice: "check that deliverystat serve is running and ready, and let it catch up",
	},
	{
		Type:    SourceUnverified,
		Reason:  "unauthorized",
		Expiry:  WithCondition,
		Reach:   AnyRow,
		Finding: "this replica cannot tell whether ${topic} is up to date, so lag and staleness exclude it",
		Advice:  "grant Read on the topic and Describe on its consumer group, as deliverystat topics acls prints",
	},
	{
		Type:   EventsSkipped,
		Reason: CauseDemoLimit,
		Expiry: WithCondition,
		Reach:  NoRow,
		Finding: "${topic} is larger than the demo's limit, so the counts are from the records since ${since}, " +
			"and older deliveries are missing",
		Advice: "count the whole topic with deliverystat serve (docs/start/first-day.md)",
	},
	{
		Type:    InputRepartitioned,
		Expiry:  WithCondition,
		Reach:   AnyRow,
		Finding: "${error}",
	},
	{
		Type:   ClosedInexact,
		Expiry: WithCondition,
		Reach:  NoRow,
		Finding: "closed counts may include deliveries from before the window, " +
			"because a partition was last processed with different settings",
		Advice: "finish the rollout; live counts are exact",
	},
	{
		Type:   SettingsDiffer,
		Reason: "sources",
		Expiry: WithCondition,
		Reach:  AnyRow,
		Finding: "the processors have had different --sources or source profiles since ${since}, " +
			"so whether an event is counted depends on who reads it",
		Advice: "${advice}",
	},
	{
		Type:   SettingsDiffer,
		Reason: "table",
		Expiry: WithCondition,
		Reach:  AnyRow,
		Finding: "this replica has other settings than the table, " +
			"so it may show a delivery in another status than the table counts it in",
		Advice: "finish the rollout, because new settings apply once all processors have them; " +
			"or restart this replica with the settings of the table",
	},

	{
		Type:   TooManyValues,
		Expiry: WithRequest,
		Reach:  NoRow,
		Finding: "the dimension ${reason} has more than ${limit} values, so it probably holds an ID; " +
			"the counts are exact, but each value needs memory",
		Advice: "correct its field in the profile or the producer, " +
			"or restart the replicas with --dimensions=${others} --accept-new-meaning",
	},
	{
		Type:    BeforeData,
		Expiry:  WithRequest,
		Reach:   NoRow,
		Finding: "the period begins before the data, which is complete from ${since} at the earliest, so the figures may be too low",
		Advice:  "choose a later start, or load the earlier events with deliverystat import",
	},
	{
		Type:    UnknownValue,
		Expiry:  WithRequest,
		Reach:   NoRow,
		Finding: "no live or recently closed delivery has this value of ${reason}",
		Advice: "a filter matches one value exactly, " +
			"including its case, and /v1/counts?by=${reason}&limit=100 lists the values",
	},
	{
		Type:    ValuesLeftOut,
		Expiry:  WithRequest,
		Reach:   NoRow,
		Finding: "only the 30 values of ${dimension} with the most deliveries are recorded each minute",
		Advice:  "up to 500 values are recorded in the first minute of each hour, and /v1/counts/history?step=1h has those points",
	},
}

// Merge says how another occurrence changes the incident of the same cause, topic and partition.
type Merge uint8

// The ways to merge.
const (
	MergeOffsets Merge = iota // the range of offsets grows, and bounds the count, because a replay reports the same ones again
	MergeCounts               // there are no offsets, so the counts add up
	KeepLatest                // it replaces the incident, which names one record
)

// Expiry says when a warning ends by itself. One that does not end with a condition or a request can be acknowledged.
type Expiry uint8

// The expiries.
const (
	WithEvents     Expiry = iota // when no affected delivery is counted any more
	WithEndings                  // --remember-endings after that, because a lost ending matters for so long
	WithSilence                  // when the topic has sent the missing events
	WithComparison               // when a recorded comparison finds few enough differences
	Never                        // unless the cause is undone
	WithCondition                // as soon as its condition does
	WithRequest                  // it concerns one request, and has no metric
)

// Repair says how reread ends a warning.
type Repair uint8

// The repairs.
const (
	NoReread        Repair = iota // it does not
	RereadOffsets                 // by reading the offsets of the incident
	RereadMisplaced               // by republishing the dead letters within those offsets
	RereadRejected                // by settling the balance of rejected events
	RereadShift                   // by reading its events with a corrected zone
	RereadField                   // by reading its events with a profile that finds the field
	RereadAll                     // by replacing all that was read of its topic
	RereadSummaries               // by publishing the summaries of its deliveries again
)

// Reach says which rows a cause may have made wrong, and so which notifications are not safe.
type Reach uint8

// The reaches. The zero value is none of them, so that each cause has to state its reach.
const (
	AnyRow           Reach = iota + 1 // also that of a cause which only a later release knows
	RowsBefore                        // those without an event since the cause has ended
	RowsWithoutField                  // those that may lack a field on which their condition depends
	UnknownRows                       // those in the status UNKNOWN
	NoRow                             // it concerns only counts, or one request
)

// CauseProfileChanged is the cause of an incident whose offsets, those of the input, were counted under another profile.
const CauseProfileChanged model.Cause = ProfileChanged

// CauseInDoubt is the cause of the incident that reread leaves in place of [CauseProfileChanged], if it could not correct all deliveries.
const CauseInDoubt model.Cause = "deliveries_in_doubt"

// CauseDemoLimit is the cause of the warning that the demo has read only the newest records of a topic.
const CauseDemoLimit model.Cause = "demo_limit"

// RepairCommand is the one repair from the database that is ever advised. It has no flag that could harm right
// deliveries if the export is incomplete. Its output names such flags, with their conditions.
const RepairCommand = "deliverystat reconcile FILE --as-of=now --repair"

const (
	acknowledge       = "deliverystat warnings acknowledge ${type}"
	reconcile         = RepairCommand + " with a current export"
	rereadOrReconcile = "run ${reread}. If that cannot count them, run " + reconcile + "${afterwards}"
	followOutput      = ", and follow its output for the deliveries that the export lacks${afterwards}"
	removeDeleted     = "run " + reconcile + followOutput
	// With a file that is dated only by its end, reconcile undoes no delete that is later than every row.
	restoreDeleted = "run deliverystat reconcile FILE --as-of=START --repair " +
		"with a current export whose query began at the time START" + followOutput
	fixField            = "${restart}, and run deliverystat reread. If the events lack a usable value, fix the producer, run " + reconcile + ", then ${acknowledge}"
	restartOtherSources = "restart those whose sources_hash in deliverystat_settings_info is wrong with the right ones, then run deliverystat reread"
	stopOtherDeployment = "two processors have no source in common. If two deployments use these topics, their counts are being merged: " +
		"stop the newer deployment, give it its own --topic-prefix, and undo the merge (docs/troubleshooting/two-deployments.md). " +
		"If you are replacing the sources, finish the rollout"
	fixKeys = "${forwarding}" + AdviceFixProducer + "; then " + rereadOrReconcile + "${start_over}"
)

// CauseOf returns the row of an incident.
func CauseOf(in *model.Incident) Cause {
	// The reason of rejected events is that of their dead letters, so their row has none. Those of silences have no stored incidents.
	return find(func(c Cause) bool { return c.Expiry <= Never && cmp.Or(c.Reason, model.CauseRejected) == in.Cause })
}

// Describing returns the row of a warning.
func Describing(w *model.Warning) Cause {
	return find(func(c Cause) bool { return c.Type == w.Type && (string(c.Reason) == w.Reason || c.Reason == "") })
}

// find returns the first row that matches. A cause that only a later release knows counts as a loss.
func find(matches func(Cause) bool) Cause {
	if i := slices.IndexFunc(causes, matches); i >= 0 {
		return causes[i]
	}
	return Cause{
		Type:    EventsLost,
		Reach:   AnyRow,
		Finding: "events of ${topic} may be missing (${offsets})",
		Advice:  "recorded by a later release",
	}
}

// NeedsRereadFirst reports whether w says that the input was truncated. The processor then counts the remaining events
// again, including those that a lost replacement had retracted.
func NeedsRereadFirst(w *model.Warning) bool {
	return w.Source == "" && w.Reason == string(model.CauseTopicReplaced)
}

// Types returns the types of the warnings that concern the counts as a whole, and so have a metric.
func Types() []string { return typesUpTo(WithCondition) }

// IncidentTypes returns the types of warnings that an operator can acknowledge.
func IncidentTypes() []string { return typesUpTo(Never) }

func typesUpTo(last Expiry) (types []string) {
	for _, c := range causes {
		if c.Expiry <= last && !slices.Contains(types, c.Type) {
			types = append(types, c.Type)
		}
	}
	return types
}
