package exactlyonce

import (
	"sync"
	"sync/atomic"

	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
)

// ownedTable is the state store of an owned partition of the table, or of the side table.
type ownedTable struct {
	*tablestore.Copy // nil for a side table that is not configured

	topic  string
	target atomic.Int64 // end of the changelog to recover
}

// remaining returns the number of changelog offsets left to recover.
func (t *ownedTable) remaining() int64 {
	if t.Copy == nil {
		return 0
	}
	return max(0, t.target.Load()-t.Next())
}

// tables returns the state stores of the partition, that of the table first.
func (op *ownedPartition) tables() []*ownedTable {
	if op.side.Copy == nil {
		return []*ownedTable{&op.table}
	}
	return []*ownedTable{&op.table, &op.side}
}

// versions identifies the content of the partition's state stores.
func (op *ownedPartition) versions() (at [2]tablestore.Version) {
	for i, t := range op.tables() {
		at[i] = t.Version()
	}
	return at
}

// recoverTables restores the state stores of a partition concurrently, so that a side table does not
// prolong a failover. The first error ends the attempt, and with it the other restores.
func (s *session) recoverTables(op *ownedPartition) error {
	var wg sync.WaitGroup
	for _, t := range op.tables() {
		wg.Go(func() {
			if err := s.recoverTable(t, op.id); err != nil && s.Context().Err() == nil {
				_ = s.a.fail(at("recovery", err))
			}
		})
	}
	wg.Wait()
	return s.a.failure()
}

// recoverTable acquires a state store and restores it to the last committed record. It waits for
// every transaction below the high watermark: the previous owner's last commit may still lack its marker.
func (s *session) recoverTable(t *ownedTable, partition int32) error {
	a, ctx := s.a, s.Context()
	t.Acquire(s)
	from, newest, err := t.Open(ctx, s, a.cluster, t.topic)
	if err == nil {
		err = t.Fault() // another replica may have a working disk
	}
	if err != nil {
		return err
	}
	changelog := kafka.Log{Client: a.cluster, Topic: t.topic, Partition: partition, AwaitOpen: true}
	end, err := changelog.VisibleEnd(ctx, from, newest)
	if err != nil {
		return err
	}
	t.target.Store(end)
	if err := t.Recover(ctx, s, &changelog, from, end, a.readers); err != nil {
		return err
	}
	return t.Fault()
}

// checkSideTable fails unless the side table is compacted and has the partitions of the table. Goka checks
// only the topics of the graph.
func (a *Attempt) checkSideTable() error {
	if a.cfg.SideTable == "" {
		return nil
	}
	table, err := a.cluster.Topic(a.cfg.table)
	if err != nil {
		return err
	}
	return (&topicManager{Cluster: a.cluster}).EnsureTableExists(a.cfg.SideTable, table.Partitions)
}
