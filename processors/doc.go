// Package processors contains the two Goka processors that count deliveries:
//
//   - latestdelivery.go folds events into one row per delivery ID. It compares event times, retracts
//     the old status from its counts, and ends a completed delivery in a tombstone.
//   - countperstatus.go adds up the counts of all partitions, and retracts each partition's previous ones.
//
// Start with those two files and their tests. partition.go and contributions.go run the callbacks with
// the goka.Context of gokacontext.go, and package exactlyonce commits what they write. The rules that
// the callbacks apply are pure functions in package [counting]. A third stage, normalize, only republishes other
// topics by delivery ID; see package [republish].
//
//	source topics                       optional; any key, format and partition count
//	      │
//	      ▼
//	normalize ────────▶ delivery-events-dead-letter   rejected source records
//	      │
//	      ▼
//	delivery-events                     the input: N partitions, key = delivery ID
//	      │
//	      ▼
//	latest-delivery ──▶ latest-delivery-table         one row per delivery; one checkpoint row
//	      │    │                                      per partition, written last
//	      │    ├──────▶ delivery-endings              what remains of evicted rows; joined again
//	      │    ├──────▶ delivery-summaries            closed and reopened deliveries
//	      │    └──────▶ delivery-events-dead-letter   rejected records, with the reason
//	      ▼
//	status-tallies                      one partition: the absolute counts of each input
//	      │                             partition, sent in every epoch with new records
//	      ▼
//	count-per-status ─▶ count-per-status-table        counts per input partition, totals per
//	                                                  scope, and the checkpoint row, written last
//
// # Files
//
// latest-delivery, in the order in which an event meets the files:
//
//	deliveryconfig.go, deliverystate.go   the stage, and the state of a partition in the runtime
//	forward.go                            copies an event with another key or partition to that of its delivery
//	prefetch.go                           loads the rows of the next records of a backlog
//	partition.go, gokacontext.go          run the steps below, and the callbacks
//	latestdelivery.go                     the callbacks; delivery.go and replacement.go have their messages
//	index.go, entrymap.go                 what stays in memory of each row, by ID and by due time
//	coldrows.go                           the live rows of which only a hash stays in memory
//	rows.go, rowcache.go                  the bytes of the rows
//	endings.go                            what remains of evicted rows; endingslog.go writes and deletes it
//	tally.go, scopes.go, scopetable.go    the counts of a partition
//	epoch.go, deferred.go, summary.go     what a commit writes; tallyschedule.go decides on its tally
//	placement.go, sampler.go              two entries of checkpoint rows and tallies
//	selfaudit.go                          recounts the rows
//	metrics.go, durations.go              metrics
//
// Its start and its settings:
//
//	recovery.go, startoffset.go           rebuild the state, and choose where reading begins
//	recoverysettings.go, rollout.go       choose and change the settings of a partition
//	plainkeys.go                          chooses the one setting that no configuration has
//
// count-per-status:
//
//	countsstate.go                        the stage, and its state in the runtime
//	contributions.go                      runs the callbacks, and is their table
//	countperstatus.go                     the callbacks
//	countsum.go, countrows.go             adding counts, and the keys of the rows
//
// For other packages:
//
//	topology.go                           the names of topics and groups; package records has those of headers
//	normalize.go                          the stage that republishes a source
//	replay.go                             latest-delivery in memory, for verify and explain
//
// # Steps for each record
//
// latest-delivery applies these steps to each input record, in order. Nothing else affects the
// result. [Replay] does the same in memory.
//
//  1. The record timestamp advances the partition's record times ([counting.StreamTime]).
//  2. The record is decoded and validated ([counting.Settings.ValidateEvent]). It is rejected if it is in
//     the wrong partition, has an implausible event time, or lacks a required sequence. A record
//     that is rejected or ignored here changes nothing else. A valid event with the wrong key or
//     partition is forwarded if possible ([Forwarding]), and likewise changes nothing else.
//  3. Stream time advances to the event time, if that is later.
//  4. onExpiry abandons or evicts all rows that are due, in order of due time and then of key.
//  5. onEvent rejects the event as late, ignores it as a duplicate, merges it into its row, or makes it the
//     latest event of the row. An ending that the event changes becomes a row again.
//     [counting.Settings.Apply] is the same decision as a pure function.
//  6. Step 4 is repeated, because the changed row may already be due.
//
// A replacement, which reread sends, takes steps 3 to 6 with onReplace in place of onEvent.
// A tombstone in the input or in a source retracts nothing, unless the profile follows deletes.
//
// # Forwarding
//
//   - A forwarded event is unread for staleness, min_position and notifications until its copy is counted.
//   - A copy is never forwarded again, because it could circle. A record of over 900 KB is not forwarded, because its
//     copy might not fit into a batch of records. Dead letters are never forwarded afterwards.
//   - Replicas notice a change of the ACL Write within seconds. A larger max.message.bytes needs a restart.
//   - If the brokers refuse a copy, as in a read-only topic, status and the dead letter have their reason. A replica tries
//     again after a minute, and then up to eight minutes apart. Each failed attempt costs it a recovery.
//   - A table chooses once whether it forwards events with quoted or wrapped keys, and stores that as the setting
//     "keys: plain". It counts them in the partitions of their keys instead if it could not forward at that time, already
//     had rows with such keys, or has one partition. The plain ID could then lead to another partition than the
//     delivery's other events, so an event with a missing or foreign key is rejected.
//   - Records that were not forwarded also raise events_refused in JSON and in the gauges. Acknowledging events_misplaced
//     ends both warnings, unless the input has other rejections too.
//
// # Guarantees
//
// Rows, counts, stream time and the eviction watermark depend only on the records of the
// partition, on [counting.Settings], and on the [model.Backlog] that its checkpoint row records.
// They do not depend on epoch boundaries, crashes, the wall clock
// or the owner of the partition. The expiry of a row is decided at a fixed point in the log and
// may be written later. Readers apply [counting.Settings.RowState] with the partition's checkpoint row,
// and get the same result before and after that write.
//
// The latest event of a row is the greatest in a total order, so the order in the topic and duplicates do not matter for it.
// The exceptions, such as tombstones, are in processorstest/exemptions.go. Old events of an evicted delivery do not create a new row, because they are merged
// with its ending. An event of an unknown delivery is late if it is not newer than [counting.StreamTime.Reach],
// unless it has [records.HeaderAcceptLate].
//
// Tallies are absolute, so applying one is idempotent. Counts are never clamped at 0: a negative
// count is a bug and is logged as an error.
//
// # Limitations
//
// Nothing expires in an idle partition, because its stream time does not advance.
//
// # Failures
//
// No record can stop a partition: an invalid one becomes a dead letter in the same transaction
// as all other changes. Errors come from reading the table, or from an audit that finds the
// running counts wrong. They end the attempt, and the next attempt restores the partition from
// committed rows. If the table has different settings, or has rows but no checkpoint row, the
// error is permanent and stops the process.
//
// # Invariants
//
//   - Settings change only in a recovery, and only without deferred writes, because new settings would derive
//     other evictions. Replay.Switch must do what that recovery does.
//   - Expiry is decided by the log and written later. Readers and recovery apply Settings.RowState to the row
//     and the stream time, so an evicted row's record may still exist, and ABANDONED is only in the index,
//     never a row's status. The tombstones and summaries of a jump in stream time are spread over several
//     epochs. An evicted row is never written again, so its summary and its ending commit with its tombstone.
//   - The baseline of a topic (Feed.Past) is the row t/~ plus the recent hours in the checkpoint row. Whatever
//     writes that row must append the baselines, and empty the recent hours in the same transaction. The
//     baselines have no row of their own, because the stored format has only the keys of counts.
//
// # Changing a callback
//
//   - Values are not copied, and are valid only during the callback.
//   - The runtime commits and restores each partition's counts and event times outside the context. Stock Goka
//     would lose this state in a restart, and share the state between partitions.
//   - Delete evicts a row at once, but its tombstone and its ending may be written in a later commit. Until
//     then, onSummaryDue can still read the row to emit the last summary. If the replica restarts before that
//     commit, the recovery evicts the row again without calling a callback.
//   - Lookup, DeferCommit and any other Join fail. Options such as WithCtxEmitHeaders are opaque, and ignored.
//   - Partition counts and checkpoint rows are written just before each commit.
//   - Dead letters bypass Emit, whose header map loses order and duplicates.
//   - The tests in latestdelivery_test.go run the same callbacks on a stock goka.Processor under goka/tester.
//     They check decisions; the chaos suite checks transactions and the timing of expiry.
package processors
