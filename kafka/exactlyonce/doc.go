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
//	start:    a standby restores its state stores (warmup.go) ─▶ attempt
//	attempt:  InitProducerID ─▶ JoinGroup, while hanging transactions are ended ─▶ session* ─▶ (error) ─▶ next attempt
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
//     that others own, for a fast failover. It restores them before it joins the group,
//     unless no other member is processing.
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
//
// # Invariants
//
//   - Sarama fetches committed offsets before Setup and does not expose them. The session fetches them again;
//     only this generation can commit, so both are equal.
//   - An event waits for a small commit in one stage only (exactlyonce/allowance.go), or the waits would add
//     up. latest-delivery recognizes by their headers the events that have waited in a source's stage.
//   - A slow commit shrinks the epoch budget only if the previous one shows that duration follows size.
//     Overloaded brokers are slow at any size.
//   - The memory of an epoch's records is reused after its commit. Nothing may keep their keys, values or
//     headers.
//
// # Rules of commits and recovery
//
//   - A transaction carries the group generation and an offset for every partition whose rows it writes, even
//     if it read nothing there. Kafka checks the generation only with an offset, so a zombie could otherwise
//     write to partitions that it has lost. See TestOnKafka.
//   - Recovery reads to the last visible record, not the high watermark. The last offsets can be transaction
//     markers, which consumers never receive. See TestMarkersComeLate.
//   - In-memory state survives a rebalance only if it is committed, and the table and the endings are
//     unchanged. Another replica may have owned the partition meanwhile. See TestOnKafka.
//   - An ending is written in the transaction of its row's tombstone, and restored with the table. A delivery
//     with neither could be counted again. See TestOnKafka.
//   - A state store receives only committed rows, from one writer at a time. Uncommitted rows may be aborted.
//     See TestAStateStoreRejectsALateCommit.
//   - A store is rebuilt if it is unreadable, belongs to another topic, is ahead of or differs from the table,
//     or is older than half of delete.retention.ms. An old store could have missed the tombstones of evicted
//     deliveries. See TestEvictedRowsDoNotReturnFromAnOldDisk.
//   - A store is rebuilt if Kafka has aborted its last rows after their commit. The table would lack them for
//     good. See TestRowsThatKafkaAbortsAfterTheirCommitAreWrittenAgain.
//   - A store is rebuilt if it was not closed cleanly before a reboot. Epochs are not synced to disk, so a
//     power loss can leave inconsistent files. See TestStoreIsWipedWhenItCannotBeUsed.
//   - Committed offsets carry the topic ID and the last record's checksum. An offset without them is an
//     operator's reset, and is honored. After recreation or truncation, a valid offset can refer to another
//     record. See TestStartOfReading.
//   - The last consumed record and the waiting ones are compared with the log when the leader epoch changes. Sarama
//     would continue at its offset in a log that was truncated and filled again. See TestATruncatedSourceIsNoticed.
//   - A dead replica's blocking transaction is aborted: immediately if the replica has left the group,
//     otherwise after 2 seconds. Counts would stall until the transaction timeout. See
//     TestADeadReplicasTransactionHoldsNoCountsBack.
//   - A transaction whose markers the brokers have lost is ended with its original outcome, before the next commit of its
//     ID if possible (hanging.go). It would block its partitions for good. See TestAReplicaEndsAHangingTransaction.
//   - A processor that leaves available records unread for 30 seconds is restarted. A callback or consumer can
//     hang while heartbeats continue. See TestAHangingCallbackEndsTheAttempt.
//   - Of two processes with one --instance-id, the one whose member ID was replaced exits. Both would commit
//     under one name. See TestOnKafka.
//   - Readers see only complete epochs, and never an older one. A partial epoch would mix two positions. See
//     TestReadersSeeCompleteEpochsOnly.
//
// # Slow brokers
//
//   - After a commit has timed out, the process asks Kafka for the outcome. It continues with smaller epochs and a
//     longer timeout, up to 80 seconds.
//   - Under a quota, the first large transaction may time out, and later ones are kept small. The first transaction
//     after an assignment has all counts, and cannot be split. At 128 KiB/s, it may have about 10 MB compressed.
//   - A transactional ID that has expired is renewed.
//
// # Empty and full disks
//
//   - A standby that restores its stores is started and live, but not ready. If only its volume was replaced, it first
//     hands over its former partitions. Each of them stands still only while its new owner counts the rows.
//   - If no other replica is processing, or as soon as Kafka has removed the lost ones, a replica with an empty disk
//     joins the consumer group at once.
//   - A replica that restarts within --session-timeout, and then finds its state stores damaged, joins first, and its
//     partitions stall during the restore.
//   - On a full disk, a replica with --roles=processors first deletes the local copies of other replicas' partitions,
//     which may free enough space.
package exactlyonce
