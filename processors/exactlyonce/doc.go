// Package exactlyonce runs a consumer group whose state, output and offsets are
// committed in one Kafka transaction.
//
// A goka.Processor is the group member: it declares the topics and assigns the same partitions
// of the inputs to one process. This package replaces its consume loop, producer and table recovery,
// which are at-least-once. Package processors runs its Goka callbacks on top; see docs/reference/goka.md.
//
//	                  callbacks (one goroutine per partition)
//	                      │ change the partition's State in RAM
//	                      ▼
//	running epoch ──Cut──▶ committing epoch ──▶ one Kafka transaction
//	(State)                (Epoch.Write)          table rows, in order
//	                                              emitted records
//	                                              offsets + group metadata
//	                                                   │ known to be committed
//	                                                   ▼
//	                                            state store (package tablestore)
//
// The lifecycle of a [Runtime]:
//
//	attempt:  InitProducerID ─▶ JoinGroup ─▶ session* ─▶ (error) ─▶ next attempt
//	session:  OffsetFetch (stable) ─▶ recovery to the visible end ─▶ State.Recover
//	          ─▶ epochs ─▶ last epoch ─▶ release the partitions
//
// Guarantees:
//   - Each input record takes effect in the table and in the emitted records
//     exactly once, whichever process, broker or connection fails.
//   - A [State] sees the records of its partition in order, and only committed
//     rows of its table.
//   - The state store always equals a prefix of the committed changelog. Others
//     may read it, and keep it up to date while no session owns it.
//   - All of this holds for a [Config.SideTable] too, whose rows are in the same transaction.
//   - A zombie cannot commit: each transaction carries the group generation and an
//     offset for every partition whose rows or records it holds.
//   - The process survives errors: the attempt ends, an epoch with an unknown
//     outcome is discarded, and a new attempt starts. [Runtime.Run] ends only if
//     another process has the same instance ID, or a State marks an error [Permanent].
//   - With [Config.Standby] a process also keeps state stores for the partitions
//     that others own, for a fast failover.
//
// Not guaranteed: exactly-once effects outside Kafka; progress while an upstream
// transaction is open (it hides the input after it); two processes with one
// instance ID.
//
// A panic in a callback, an error of Recover or Write, a record above
// [MaxRecordBytes] and any transaction error end the attempt. A State must
// therefore never fail because of the content of a record: it would fail at the
// same offset forever.
//
// The package does not interpret records.
package exactlyonce
