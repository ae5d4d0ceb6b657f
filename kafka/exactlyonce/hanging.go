package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/kafka/hanging"
	"deliverystat/kafka/txn"
)

// Brokers can lose the markers of a transaction: see package hanging. A member ends its own hanging transactions. Those
// of departed members are left to the member with the lowest instance ID, because two that took over one transactional
// ID would abort each other's work.

// endHangingTransactions runs throughout an attempt.
func (a *Attempt) endHangingTransactions() {
	w := &hangingWatch{Attempt: a, Watch: hanging.Watch{Scope: a.scope()}}
	inherited := func(p *txn.Producer) (hanging.Plan, error) { return w.Scope.PlanInherited(a.ctx, p) }
	if err := w.endOwn(inherited, false); err != nil {
		if a.ctx.Err() == nil {
			_ = a.fail(at("recovery", err))
		}
		return
	}
	close(a.inheritedEnded)
	for failing := false; backoff.Tick(a.ctx, a.cfg.FenceAfter) == nil; {
		if !a.mayHang.Swap(false) && w.Idle() && !failing {
			continue
		}
		err := w.check()
		if kafka.Unsupported(err) { // no such Kafka release loses markers
			return
		}
		if err != nil && !failing && a.ctx.Err() == nil { // warn once, not at every check
			a.cfg.Logger.Warn("failed to look for hanging transactions; retrying", "err", err)
		}
		failing = err != nil
	}
}

// scope returns the places that the transactions of the group write to.
func (a *Attempt) scope() *hanging.Scope {
	readable := slices.Concat(a.cfg.tables(), a.cfg.ReadableOutputs)
	isReadable := func(topic string) bool { return slices.Contains(readable, topic) }
	return &hanging.Scope{
		Client: a.cluster, Readable: readable, WriteOnly: slices.DeleteFunc(a.cfg.Graph.OutputStreams().Topics(), isReadable),
		Shared: a.cfg.SharedOutput, Group: a.cfg.group, Inputs: a.cfg.Graph.InputStreams().Topics(),
		Stored: a.isStored, ResumedAt: a.resumedAt,
	}
}

// isStored reports whether a state store ends with a row.
func (a *Attempt) isStored(ctx context.Context, row *kafka.Record) (bool, error) {
	if !slices.Contains(a.cfg.tables(), row.Topic) {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, a.cfg.StallAfter)
	defer cancel()
	return a.stores.Get(row.Topic, row.Partition).EndsWith(ctx, a.cluster, row.Offset, kafka.Sum(string(row.Key), row.Value))
}

// resumedAt returns the committed offset that the session has found for one of its partitions.
func (a *Attempt) resumedAt(topic string, partition int32) (offset int64, ok bool) {
	s := a.session.Load()
	if s == nil {
		return 0, false
	}
	for _, op := range s.owned() {
		if op.id != partition || !op.running.Load() {
			continue
		}
		for i := range op.inputs {
			if in := &op.inputs[i]; in.Topic == topic {
				return in.Committed, true
			}
		}
	}
	return 0, false
}

// hangingWatch is the state of [Attempt.endHangingTransactions].
type hangingWatch struct {
	*Attempt
	hanging.Watch

	checks map[hanging.Transaction]int // how many have found each transaction abandoned
}

// check ends the abandoned transactions, and reports those that last.
func (w *hangingWatch) check() error {
	suspects, err := w.Check(w.ctx)
	if err != nil {
		return err
	}
	var due, lasting []hanging.Transaction
	checks := map[hanging.Transaction]int{}
	for _, s := range suspects {
		if !s.Abandoned {
			continue
		}
		n := w.checks[s.Transaction] + 1
		checks[s.Transaction] = n
		if n&(n-1) == 0 { // the pauses double, because the transaction may not be of this group
			due = append(due, s.Transaction)
		}
		if n > 1 && time.Since(s.Since) >= warnAfter*w.cfg.FenceAfter {
			lasting = append(lasting, s.Transaction)
		}
	}
	w.checks = checks
	if len(due) > 0 {
		plan := func(p *txn.Producer) (hanging.Plan, error) { return w.Scope.Plan(w.ctx, p, due) }
		err = errors.Join(w.endOwn(plan, true), w.endDeparted(due))
	}
	return errors.Join(err, w.report(lasting))
}

// endOwn ends transactions of this member. abandoned is as for logPlan.
func (w *hangingWatch) endOwn(choose func(*txn.Producer) (hanging.Plan, error), abandoned bool) error {
	plan, err := w.producer.endHanging(w.ctx, choose)
	switch {
	case err == nil:
		w.logPlan(w.cfg.transactionalID(), plan, abandoned)
	case len(plan.Commit)+len(plan.Abort) > 0 && w.ctx.Err() == nil:
		return w.fail(at("broker", err))
	}
	return err
}

// endDeparted ends the transactions of departed members, if that is the task of this member.
func (w *hangingWatch) endDeparted(open []hanging.Transaction) error {
	members, err := w.members()
	if err != nil || len(members) == 0 || slices.Min(slices.Collect(maps.Keys(members))) != w.cfg.Instance {
		return err
	}
	owners, err := w.Scope.Owners(w.ctx)
	if err != nil {
		return err
	}
	for _, owner := range owners {
		mayOwn := func(t hanging.Transaction) bool {
			return t.Producer == owner.ID || t.Producer == hanging.UnknownProducer
		}
		if w.hasDeparted(owner.TransactionalID, members) && slices.ContainsFunc(open, mayOwn) {
			if failed := w.takeOver(owner.TransactionalID); failed != nil {
				err = errors.Join(err, fmt.Errorf("taking over %s: %w", owner.TransactionalID, failed))
			}
		}
	}
	return err
}

// takeOver ends all hanging transactions of a departed member, so that each gets one outcome.
func (w *hangingWatch) takeOver(id string) error {
	ctx, cancel := context.WithTimeout(w.ctx, w.cfg.CommitTimeout)
	defer cancel()
	departed, err := txn.OpenIdle(ctx, w.producer.configOf(id))
	if errors.Is(err, txn.ErrInUse) { // the member is restarting, or its last transaction has yet to time out
		return nil
	}
	if err != nil {
		return err
	}
	plan, err := w.Scope.PlanInherited(w.ctx, departed)
	if err != nil {
		return err
	}
	if err := w.producer.writeMarkers(w.ctx, &plan, departed); err != nil {
		return err
	}
	w.logPlan(id, plan, true)
	return nil
}

// logPlan logs the markers that were written. Those for an unknown producer may have ended nothing. Unless abandoned
// is set, such a transaction is nearly always that of another member, and in progress.
func (w *hangingWatch) logPlan(id string, plan hanging.Plan, abandoned bool) {
	for outcome, open := range map[string][]hanging.Transaction{"commit": plan.Commit, "abort": plan.Abort} {
		var certain, possible []string
		for _, t := range open {
			switch place := fmt.Sprintf("%s/%d", t.Topic, t.Partition); {
			case t.Group != "":
				possible = append(possible, "offsets of "+place)
			case t.Producer == hanging.UnknownProducer:
				possible = append(possible, place)
			default:
				certain = append(certain, place)
			}
		}
		log := w.cfg.Logger.With("transactional_id", id, "outcome", outcome)
		if len(certain) > 0 {
			log.Warn("ended a hanging transaction", "partitions", certain, "possibly_also", possible)
		} else if len(possible) > 0 && abandoned {
			log.Warn("wrote markers for a hanging transaction whose producer is unknown", "partitions", possible)
		}
	}
}

// report publishes the transactions that need an operator.
func (w *hangingWatch) report(lasting []hanging.Transaction) error {
	reports, err := w.Scope.Reports(w.ctx, lasting)
	if err != nil {
		return err
	}
	if before := w.hanging.Swap(&reports); len(reports) > 0 && (before == nil || len(*before) == 0) {
		w.cfg.Logger.Error("cannot end a hanging transaction; /readyz has the remedy", "transaction", reports[0].String())
	}
	return nil
}
