// Package audit recounts deliveries and explains single ones. The commands verify and explain
// use it.
//
// The processors change their counts by one with each event. An audit ignores those counts. It
// counts the rows of the table latest-delivery, or replays the events of the input. If the
// results differ, there is a bug in the service or its storage, or another program has written
// to its topics.
//
// # Comparing at one position
//
// Two results can be compared only if both are of the same position of the input. The tables
// change while the service runs, but each of them is a log that contains its own positions:
//
//   - The table count-per-status has the counts of each input partition. Its checkpoint row has
//     the position P of each partition that they reflect.
//   - The counts of a partition at position P were written in one transaction with the rows
//     that lead to it and with a checkpoint row of position P. So the log of the table
//     latest-delivery contains exactly the rows that were counted: those before that checkpoint
//     row. More rows of the same position may follow. They are tombstones of evicted deliveries,
//     and change no count.
//
// So an audit reads the counts first. They set a target position for each partition. Then it
// reads each partition of the table up to the last checkpoint row of that position, see
// [table.Snapshot]. The service need not stop, and partitions can have different positions.
//
// The table is compacted, so a row before the target may be missing if it was written again
// after the target. Compaction spares records that are younger than min.compaction.lag.ms, which
// is an hour or more. So the result is exact if the target is the end of the log, or younger
// than that. If the counts are further behind, [table.Snapshot.Missed] reports it, and an audit
// is possible again when they have caught up.
//
// The input is not compacted. A replay from offset 0 is exact for any position. Where retention
// has deleted the start of a log, and for sources, each retained event is looked up in its row
// instead: the row must not be older than the event, and its timeline must cover it. Malformed and
// late events are notes, not failures.
//
// The endings topic has no positions, but each checkpoint row names the marker up to which its endings
// were written. An event of an evicted delivery is looked up in its ending, which it must leave as it is.
// A partition whose endings began after its first record, as in an upgraded table, is not replayed.
//
// # Explaining a delivery
//
// An [Explanation] replays the input in the same way and describes each decision about one
// delivery. It also compares the resulting row or ending with that of the table.
//
// The comparison is left out after retention has deleted records of the partition. If the input was ever recreated or
// truncated, a difference is reported but is no failure, because the row may have lost events. Rejected records of
// other partitions and of sources come last. Without permission to read the dead letters, the original topics are
// searched for them.
//
// # What an audit leaves out
//
//   - Events that reread has withdrawn are not expected in the table, nor are those of a forgotten delivery.
//   - Deleted events, rows whose latest event is deleted, and events that are older than the stored endings or than the
//     input of a rebuilt table cannot be checked.
//   - A source partition that stalls for 40 seconds, or less with a short timeout, is not consumed. Its backlog counts
//     as skipped.
//   - The note on rejected records includes those that were replayed since.
//   - After a truncation of the input, the position stands still. A difference from a response is then undecided, until
//     the audit is repeated while no events are written.
package audit
