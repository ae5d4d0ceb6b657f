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
package history
