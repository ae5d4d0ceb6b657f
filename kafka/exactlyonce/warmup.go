package exactlyonce

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// The partitions of a member stand still while the member restores them, although other members may have complete
// copies. So a standby restores first, and joins afterwards. It waits for all tables that its process follows, because
// the owner of one table may have duties that need another.

// warmUpInterval is the time between two looks at the backlog and the group.
const warmUpInterval = 200 * time.Millisecond

// restoringMark is the user data of a member that has joined with a new disk, before its restore was complete.
const restoringMark = "restoring"

// warmUp returns when the process should join the group, or when ctx ends. Errors of Kafka only prolong the wait, which
// the end of the warm-up limits.
func (r *Runtime) warmUp(ctx context.Context) {
	if !r.cfg.Standby || !r.cfg.hasTable {
		return
	}
	w := &warmUp{Runtime: r}
	defer w.close()
	for failing := false; !w.isComplete(ctx); {
		join, err := w.step(ctx)
		if err != nil && !failing && ctx.Err() == nil { // warn once, not at every step
			r.cfg.Logger.Warn("failed to look up or leave the consumer group during the restore; retrying", "err", err)
		}
		if failing = err != nil; failing {
			w.close() // Sarama would keep asking a broker that is no longer the coordinator
		}
		if join || backoff.Pause(ctx, warmUpInterval) != nil {
			return
		}
	}
}

type warmUp struct {
	*Runtime

	cluster   *kafka.Cluster // nil until it is connected
	announced bool
}

func (w *warmUp) close() {
	if w.cluster != nil {
		_ = w.cluster.Close() // it only serves lookups
		w.cluster = nil
	}
}

// isComplete reports whether the stores are restored, and their readers are ready. The scan of a reader takes longer than
// the recovery of a session, and both would compete for the CPU while the partitions stand still.
func (w *warmUp) isComplete(ctx context.Context) bool {
	if !w.stores.Restored() {
		return false
	}
	if !w.announced || w.cfg.AwaitReaders == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, warmUpInterval)
	defer cancel()
	return w.cfg.AwaitReaders(ctx)
}

// step reports whether the process should join although its warm-up is incomplete.
func (w *warmUp) step(ctx context.Context) (join bool, err error) {
	if w.cluster == nil {
		if w.cluster, err = kafka.NewCluster(w.cfg.Client.Until(ctx), w.cfg.table); err != nil {
			return false, err
		}
	}
	admin, err := w.cluster.Admin()
	if err != nil {
		return false, err
	}
	group, err := kafka.DescribeGroup(admin, w.cfg.group)
	if err != nil {
		return false, err
	}
	isMember := slices.ContainsFunc(slices.Collect(maps.Values(group.Members)), w.isThisInstance)
	switch {
	case isMember && !w.stores.HasNewDisk(): // a restart keeps its partitions, and lacks only the newest records
		return true, nil
	case !w.othersProcess(admin, group):
		return true, nil
	case w.stores.Writable() != nil: // the restore cannot end, and the attempt reports why
		return true, nil //nolint:nilerr // not an error of the warm-up
	case w.announced:
		return false, nil
	}
	if isMember { // the former process would keep its partitions until its session times out
		if _, err := Expel(ctx, w.cluster, w.cfg.group, w.cfg.Instance); err != nil {
			return false, err
		}
	}
	w.announced = true
	w.cfg.Logger.Info("restoring the state stores before joining the group")
	return false, nil
}

func (w *warmUp) isThisInstance(member *sarama.GroupMemberDescription) bool {
	return kafka.InstanceOf(member) == w.cfg.Instance
}

// othersProcess reports whether the group has another member that is not restoring. It may wait for every broker.
func (w *warmUp) othersProcess(admin sarama.ClusterAdmin, group *sarama.GroupDescription) bool {
	var marked []string // transactional IDs
	for _, member := range group.Members {
		switch {
		case w.isThisInstance(member):
		case mayBeRestoring(member):
			marked = append(marked, transactionalID(w.cfg.group, kafka.InstanceOf(member)))
		default:
			return true
		}
	}
	return anyHasCommitted(admin, marked)
}

// mayBeRestoring reports whether a member has the mark and partitions. A member without partitions never commits, so
// nothing would show the end of its restore. During a rebalance, Kafka reports neither.
func mayBeRestoring(member *sarama.GroupMemberDescription) bool {
	metadata, err := member.GetMemberMetadata()
	if err != nil || metadata == nil || string(metadata.UserData) != restoringMark {
		return false
	}
	assignment, err := member.GetMemberAssignment()
	return err == nil && assignment != nil && len(assignment.Topics) > 0
}

// anyHasCommitted reports whether any of the producers has begun a transaction in its current attempt. A member cannot
// withdraw its mark, but each session commits as soon as it has recovered. If Kafka cannot tell, the answer is yes.
func anyHasCommitted(admin sarama.ClusterAdmin, transactionalIDs []string) bool {
	if len(transactionalIDs) == 0 {
		return false
	}
	transactions, ok := admin.(sarama.TransactionClusterAdmin)
	if !ok {
		return true
	}
	unused, err := transactions.ListTransactions([]string{"Empty"}, nil, -1)
	if err != nil {
		return true
	}
	for _, t := range unused {
		transactionalIDs = slices.DeleteFunc(transactionalIDs, func(id string) bool { return id == t.TransactionalID })
	}
	return len(transactionalIDs) > 0
}

// memberData returns the user data with which an attempt joins the group.
func (a *Attempt) memberData() []byte {
	if a.cfg.Standby && a.stores.HasNewDisk() && !a.stores.Restored() {
		return []byte(restoringMark)
	}
	return nil
}
