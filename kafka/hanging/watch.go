package hanging

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/kafka"
	"deliverystat/kafka/txn"
)

// Watch tells hanging transactions from those in progress, by repeated checks. It is not safe for concurrent use.
type Watch struct {
	Scope *Scope

	since      map[Transaction]time.Time // when each open transaction was first seen
	unfinished map[string]txn.Status     // by transactional ID, at the last check; nil if the coordinators were not asked
}

// Suspect is a transaction that has stayed open since the previous check.
type Suspect struct {
	Transaction

	Since time.Time // when it was first seen
	// Abandoned says that no coordinator has a transaction in progress that could be this one.
	Abandoned bool
	// InProgress says that a coordinator has had such a transaction at both checks. Neither is set if it takes another
	// check to tell.
	InProgress bool
}

// Idle reports whether the last check has found no open transaction.
func (w *Watch) Idle() bool { return len(w.since) == 0 }

// Check returns the suspects. The coordinators are asked only if there are any.
func (w *Watch) Check(ctx context.Context) ([]Suspect, error) {
	open, err := w.Scope.Open(ctx)
	if err != nil {
		return nil, err
	}
	var suspects []Suspect
	now, since := time.Now(), map[Transaction]time.Time{}
	for _, t := range open {
		since[t] = now
		if first, seen := w.since[t]; seen {
			since[t] = first
			suspects = append(suspects, Suspect{Transaction: t, Since: first})
		}
	}
	before := w.unfinished
	w.since, w.unfinished = since, nil
	if len(suspects) == 0 {
		return nil, nil
	}
	unfinished, err := w.Scope.unfinished(ctx)
	if err != nil {
		return nil, err
	}
	w.unfinished = map[string]txn.Status{}
	for i := range unfinished {
		w.unfinished[unfinished[i].id] = unfinished[i].Status
	}
	for i := range suspects {
		suspects[i].classify(unfinished, before)
	}
	return suspects, nil
}

// classify compares a suspect with the unfinished transactions of this check and of the previous one. A busy producer
// nearly always has one, but a different one each time.
func (s *Suspect) classify(unfinished []unfinishedTransaction, before map[string]txn.Status) {
	s.Abandoned = true
	for i := range unfinished {
		u := &unfinished[i]
		if !u.mayBe(s.Transaction) {
			continue
		}
		if was, seen := before[u.id]; seen && was.Began.Equal(u.Began) {
			s.InProgress = true
		}
		s.Abandoned = s.Abandoned && before != nil && !s.InProgress
	}
}

// unfinishedTransaction is a transaction that its coordinator will end.
type unfinishedTransaction struct {
	txn.Status

	id         string
	partitions map[string][]int32
}

func (u *unfinishedTransaction) mayBe(t Transaction) bool {
	switch {
	case t.Group != "":
		return strings.HasPrefix(u.id, t.Group+"/")
	case t.Producer != UnknownProducer && t.Producer != u.ID:
		return false
	default:
		return slices.Contains(u.partitions[t.Topic], t.Partition)
	}
}

// unfinished returns the unfinished transactions whose IDs the client may describe.
func (s *Scope) unfinished(ctx context.Context) (all []unfinishedTransaction, err error) {
	listed, err := s.Owners(ctx)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, owner := range listed {
		if owner.Unfinished() {
			ids = append(ids, owner.TransactionalID)
		}
	}
	admin, err := kafka.TransactionAdmin(s.Client)
	if err != nil {
		return nil, err
	}
	described, err := admin.DescribeTransactions(ids)
	if err != nil {
		return nil, fmt.Errorf("describing transactions: %w", err)
	}
	for id, d := range described {
		u := unfinishedTransaction{Status: txn.StatusOf(&d), id: id, partitions: map[string][]int32{}}
		for _, topic := range d.Topics {
			u.partitions[topic.Topic] = topic.Partitions
		}
		all = append(all, u)
	}
	return all, nil
}

// Owner is a transactional ID, with the producer ID and the state of its [txn.Status].
type Owner struct {
	txn.Status

	TransactionalID string
}

// Owners lists the transactional IDs that have not expired, and that the client may describe.
func (s *Scope) Owners(ctx context.Context) (owners []Owner, err error) {
	admin, err := kafka.TransactionAdmin(s.Client)
	if err != nil {
		return nil, err
	}
	err = kafka.Request{Client: s.Client, Budget: retryBudget}.Do(ctx, func() error {
		listed, err := admin.ListTransactions(nil, nil, -1)
		owners = nil
		for _, l := range listed {
			owners = append(owners, Owner{txn.Status{Identity: txn.Identity{ID: l.ProducerID}, State: l.TransactionState}, l.TransactionalID})
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("listing transactions: %w", err)
	}
	return owners, nil
}
