// Package tablestore keeps table partitions in local state stores: one store for each partition
// in a process, shared by its writer and its readers.
//
//	session that owns the partition ──┐   epochs known to be committed
//	                                  ├──▶ Copy ──▶ Store ──▶ LevelDB
//	Follower, while no session does ──┘      │      (memory)
//	                                         └──▶ Sink, and then readers: complete epochs only
//
// A [Copy] has one writer at a time, which reads its own writes. Readers see them slightly later
// and cannot block the writer. [Stores] holds all state stores of a process; [Stores.SetLarge] tunes
// those of a table with millions of small rows.
//
// However the process dies, the data on disk equals a prefix of the committed changelog. It may
// be deleted at any time, and is then restored from Kafka. So is a store that cannot be trusted,
// because the changelog has lost records or tombstones that it needs, or the machine lost power.
package tablestore
