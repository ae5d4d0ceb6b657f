// Package processors decides what a delivery event changes. It contains those decisions as pure
// functions, and the three processors that apply them to Kafka topics.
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
//	      │    ├──────▶ delivery-summaries            closed and reopened deliveries
//	      │    └──────▶ delivery-events-dead-letter   rejected records, with the reason
//	      ▼
//	status-tallies                      one partition: the absolute counts of each input
//	      │                             partition, sent in every epoch with new records
//	      ▼
//	count-per-status ─▶ count-per-status-table        counts per input partition, totals per
//	                                                  scope, and the checkpoint row, written last
//
// In the code, the checkpoint row is [codecs.Progress], stream time is the clock, the eviction
// watermark is the eviction watermark, and evicted rows are called evicted.
//
// # Steps for each record
//
// latest-delivery applies these steps to each input record, in order. Nothing else affects the
// result. [Replay] does the same in memory.
//
//  1. The record timestamp advances the partition's record times ([StreamTime]).
//  2. The record is decoded and validated ([Settings.ValidateEvent]). It is rejected if it is in
//     the wrong partition, has an implausible event time, or lacks a required sequence. A record
//     that is rejected or ignored here changes nothing else.
//  3. Stream time advances to the event time, if that is later.
//  4. All rows that are due are abandoned or evicted, in order of due time and then of key.
//     Evicting a row raises the eviction watermark.
//  5. [Settings.Apply] classifies the event as late or duplicate, merges it into its row, or
//     makes it the latest event of the row. A late event with [HeaderAcceptLate] is applied by
//     [Settings.Merge].
//  6. Step 4 is repeated, because the changed row may already be due.
//
// # Retractions and tombstones
//
// A status change is a retraction plus an addition: the old status is decremented and the new
// one incremented in the same transaction. When a newer event reopens a closed delivery, a
// summary with the outcome REOPENED retracts its earlier summaries.
//
// Evicting a delivery retracts its count and writes a tombstone (a record with a null value) to
// latest-delivery-table, so that compaction removes the row. A tombstone in the input or in a
// source is ignored and retracts nothing.
//
// # Guarantees
//
// Rows, counts, stream time and the eviction watermark depend only on the records of the
// partition and on [Settings]. They do not depend on epoch boundaries, crashes, the wall clock
// or the owner of the partition. The expiry of a row is decided at a fixed point in the log and
// may be written later. Readers apply [Settings.RowState] with the partition's checkpoint row,
// and get the same result before and after that write.
//
// The latest event of a row is the greatest in a total order, so arrival order and duplicates do
// not matter. Old events of an evicted delivery do not create a new row: an event that is not
// newer than the eviction watermark is rejected as late, unless it has [HeaderAcceptLate].
//
// Tallies are absolute, so applying one is idempotent. Counts are never clamped at 0: a negative
// count is a bug and is logged as an error.
//
// # Limitations
//
// Nothing expires in an idle partition, because its stream time does not advance. An event of an
// unknown delivery is rejected if it is behind the eviction watermark, even if it is in order
// for its delivery. Valid events can be late if an initial load takes longer than the allowed
// lateness, or if producers set record timestamps to event times.
//
// # Failures
//
// No record can stop a partition: an invalid one becomes a dead letter in the same transaction
// as all other changes. Errors come from reading the table, or from an audit that finds the
// running counts wrong. They end the attempt, and the next attempt restores the partition from
// committed rows. If the table has different settings, or has rows but no checkpoint row, the
// error is permanent and stops the process.
package processors
