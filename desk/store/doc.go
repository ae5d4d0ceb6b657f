// Package store persists the state of package desk in a compacted topic with one partition. The
// topic is both storage and notification: every replica consumes it from the start, without a
// consumer group, and follows its end.
//
// A change that [Store.Change] has confirmed is committed, and effective on this replica. It was
// decided on all earlier commits: of two concurrent changes, the second is decided again on the
// result of the first, so no update is lost. While Kafka is unavailable, a change fails within
// its timeout and reports whether it may have been saved anyway. Readers see only committed state.
//
// Kafka has no compare-and-set. Instead, all writers share one transactional ID, so each new
// writer fences the previous one. A writer reads to the end, decides, writes, checks that no
// other record came in between, and only then commits. That needs no elected writer.
//
// If the cleanup.policy of the topic includes delete, changes are rejected, because they would expire.
package store
