// Package history records the counts of each minute, as they were served, in a dedicated topic.
//
// A [Recorder] writes one record per minute, in the process that owns the counts. A [History] is
// the in-memory copy of the topic on an API replica, filled by a [Reader]. All replicas therefore
// serve the same history, and late events do not change it, as they would a replay. Unlike a
// metrics database, it also has the position and staleness of the counts.
//
// A record has the largest values of each dimension. The first record of an hour has smaller ones too, within
// a budget of memory.
//
// Records carry the brokers' timestamps, so the history does not depend on the clock of any
// replica. Nothing is written while the counts are stale, which leaves a gap.
//
// Exactly one record per minute is not guaranteed. Two successive owners of the counts may both
// write one; the first record of a minute is used.
//
// # Gaps and sizes
//
//   - A minute has no record if the counts or a source lagged by more than --stale-after, or if a source was not being
//     consumed. The demo of a file or a topic records nothing until it has counted the backlog.
//   - Stuck counts, durations and promises are computed moments after the counts. They are missing if the replica was
//     still indexing.
//   - The 100 MB for hourly points hold 500 busy values of each dimension, unless their names are long. If more is
//     needed, the limit of 500 is lowered for all dimensions alike.
//   - With three dimensions, the built-in statuses, values of 256 bytes and 100 partitions, the record of a minute
//     stays under 75 KB, and an hourly record under 900 KB. The retention of 36 days holds at most 51,840 records.
package history
