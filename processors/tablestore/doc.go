// Package tablestore keeps the partitions of tables on the local disk: one copy of each in a
// process, whoever writes or reads it.
//
//	session that owns the partition ──┐   epochs that are surely committed
//	                                  ├──▶ Copy ──▶ Store ──▶ LevelDB
//	Follower, while nobody owns it ───┘      │      (memory)
//	                                         └──▶ Sink, and then readers: whole epochs only
//
// A [Copy] has one writer at a time, who sees all that it has taken. Readers see it a little
// later, and cannot stop the writer. [Stores] are all copies of a process.
//
// Promised: whatever kills the process, what is on disk equals a prefix of the committed
// changelog. It may be deleted at any time, and is then filled again from Kafka; so is what
// cannot be trusted, because the log has lost or forgotten what it would need, or because the
// machine has lost power.
package tablestore
