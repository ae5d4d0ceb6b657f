// Package hanging finds and ends the transactions whose markers the brokers have lost (KAFKA-20734).
//
// Such a transaction is complete for its coordinator, but stays open in some partitions. It blocks their read-committed
// consumers for good, because no timeout applies. A coordinator writes a marker to every partition of a transaction, even
// without records. So an empty transaction with the same transactional ID ends the hanging one, and needs no further ACL.
//
//	[Scope.Open]      lists the open transactions, of which most are only in progress
//	[Watch]           tells which of them last, and which of those no coordinator will end
//	[Scope.Plan]      chooses the markers for those of one transactional ID, which [Plan.Apply] writes
//	[Find]            reports them once, for a command
//	[Remedy]          is what an operator must do for the others
//
// # The outcome
//
// An abort is no safe default. If the table has received its commit marker, an abort elsewhere destroys records that
// nobody will write again. A plan therefore repeats the original outcome. The first of these that applies decides:
//
//  1. The producer has received the acknowledgment, or the coordinator still reported the commit when the ID was taken
//     over: commit.
//  2. Another partition has a marker for the transaction: that outcome, and a commit if there are both.
//  3. A state store has the last row, or the group has committed an offset beyond the original of a copy: commit.
//  4. Otherwise: abort. The position of the consumer is then aborted too, so it repeats the work.
//
// A partition that cannot be read does not show whose transaction is open. It gets an abort only if its first open
// record belongs to a transaction that is aborted by these rules. Otherwise it gets a commit, which can repeat a record,
// but loses none. A marker does nothing where its producer has no open transaction.
//
// # Who ends a transaction
//
// A replica looks for its own hanging transactions before its first commit, and every two seconds while it commits. The
// member with the lowest instance ID does the same for the members that have left the group. A hanging change of the desk
// is ended within 30 seconds by a replica on which the desk is writable. If that replica is killed or loses the brokers at
// that moment, the outcome is unknown, and the change is aborted.
//
// The next ordinary transaction of a producer can end the hanging one before it is noticed. A commit does no harm. An
// abort also aborts the earlier records in the partitions of both transactions. The replica then restores its state from
// Kafka, and counts the aborted events again.
//
// Nobody can use a transactional ID after transactional.id.expiration.ms without a transaction, by default seven days.
// After ten seconds, the check transactions_complete of /readyz reports such a transaction with its [Remedy]. A replica
// cannot notice an operator's abort once compaction has removed the aborted rows. The list of find-hanging omits the
// last minute.
//
// # Invariants
//
//   - All batches of a transaction have the same first timestamp, and no other transaction of the epoch has it. Nothing
//     else in a log tells which batches of different partitions belong together.
//   - A producer applies [Scope.PlanInherited] before its first transaction, whose marker would also end a hanging one.
//   - Several transactions can hang in one partition, and one marker ends them all. A table commits only if the last
//     of them did, because an aborted transaction may have written half an epoch.
package hanging
