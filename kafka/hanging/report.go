package hanging

import (
	"context"
	"fmt"
	"math"
	"slices"
	"unicode/utf16"

	"deliverystat/kafka"
)

// offsetsTopic has the committed offsets of all consumer groups.
const offsetsTopic = "__consumer_offsets"

// Report describes a hanging transaction to an operator, as far as the ACLs allow.
type Report struct {
	// Transaction has the partition and offset to abort, also if its Group is set. Its Topic is empty if the client may
	// not describe the offsets topic.
	Transaction

	TransactionalID string // "" if it has expired, or is unknown
	Coordinator     int32  // the broker with the offsets of the Group
}

// MayHaveOwner reports whether a transactional ID may still exist under which a replica can end the transaction.
func (r Report) MayHaveOwner() bool { return r.TransactionalID != "" || r.Producer == UnknownProducer }

// Reports describes abandoned transactions. It leaves out those of other applications in [Scope.Shared]: their
// transactional IDs may be hidden from the client, so they may well be in progress.
func (s *Scope) Reports(ctx context.Context, abandoned []Transaction) ([]Report, error) {
	if len(abandoned) == 0 {
		return nil, nil
	}
	var reports []Report
	hasOffsets := false
	for _, t := range abandoned {
		var found []Report
		var err error
		switch {
		case t.Group == "":
			found, err = s.reportPartition(ctx, t)
		case !hasOffsets: // all offsets of a group are in one partition
			hasOffsets = true
			found, err = s.reportOffsets(ctx)
		}
		if err != nil {
			return nil, err
		}
		reports = append(reports, found...)
	}
	owners, err := s.Owners(ctx)
	if err != nil {
		return nil, err
	}
	for i := range reports {
		if at := slices.IndexFunc(owners, func(o Owner) bool { return o.ID == reports[i].Producer }); at >= 0 {
			reports[i].TransactionalID = owners[at].TransactionalID
		}
	}
	return reports, nil
}

func (s *Scope) reportPartition(ctx context.Context, t Transaction) ([]Report, error) {
	if t.Topic == s.Shared.Topic {
		if own, err := s.isOwn(ctx, t); err != nil || !own {
			return nil, err
		}
	}
	if t.Producer == UnknownProducer {
		producers, err := s.producers(ctx, t.Topic)
		if err != nil && !kafka.Forbidden(err) {
			return nil, err
		}
		for _, p := range producers {
			if p.partition == t.Partition && p.CurrentTxnStartOffset == t.Offset {
				t.Producer = p.ProducerID
			}
		}
	}
	return []Report{{Transaction: t}}, nil
}

// isOwn reports whether this application has written the first record of a transaction.
func (s *Scope) isOwn(ctx context.Context, t Transaction) (bool, error) {
	for b, err := range s.log(t.Topic, t.Partition).Batches(ctx, t.Offset) {
		if err != nil {
			return false, err
		}
		if len(b.Records) > 0 {
			return s.Shared.IsOwn(recordOf(t.Topic, t.Partition, b, b.Records[0])), nil
		}
	}
	return false, nil
}

// reportOffsets describes the open transactions in the group's partition of the offsets topic, apart from those in
// progress. That needs the permission to read the topic.
func (s *Scope) reportOffsets(ctx context.Context) ([]Report, error) {
	coordinator, err := s.Client.Coordinator(s.Group)
	if err != nil {
		return nil, fmt.Errorf("finding the coordinator of %s: %w", s.Group, err)
	}
	before, err := s.openInOffsets(ctx)
	if kafka.Forbidden(err) {
		return []Report{{Transaction: Transaction{Group: s.Group, Producer: UnknownProducer}, Coordinator: coordinator.ID()}}, nil
	}
	if err != nil {
		return nil, err
	}
	// Other groups share the partition. A transaction that is open before and after this lookup, but not in it, hangs.
	unfinished, err := s.unfinished(ctx)
	if err != nil {
		return nil, err
	}
	after, err := s.openInOffsets(ctx)
	if err != nil {
		return nil, err
	}
	var reports []Report
	for _, t := range after {
		inProgress := slices.ContainsFunc(unfinished, func(u unfinishedTransaction) bool { return u.ID == t.Producer })
		if slices.Contains(before, t) && !inProgress {
			t.Group = s.Group
			reports = append(reports, Report{Transaction: t, Coordinator: coordinator.ID()})
		}
	}
	return reports, nil
}

func (s *Scope) openInOffsets(ctx context.Context) ([]Transaction, error) {
	partitions, err := s.Client.Partitions(offsetsTopic)
	if err != nil {
		return nil, fmt.Errorf("partitions of %s: %w", offsetsTopic, err)
	}
	producers, err := s.producers(ctx, offsetsTopic)
	partition := offsetsPartition(s.Group, len(partitions))
	return slices.DeleteFunc(openOf(producers), func(t Transaction) bool { return t.Partition != partition }), err
}

// offsetsPartition returns the partition of the offsets topic that has a group. Kafka takes Java's hash code of the name.
func offsetsPartition(group string, partitions int) int32 {
	var hash int32
	for _, unit := range utf16.Encode([]rune(group)) {
		hash = 31*hash + int32(unit)
	}
	if hash == math.MinInt32 {
		return 0
	}
	return max(hash, -hash) % int32(partitions)
}
