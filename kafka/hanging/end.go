package hanging

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/kafka/txn"
)

// Plan has the open transactions that get each kind of marker.
type Plan struct {
	Commit, Abort []Transaction
}

func (p *Plan) add(t Transaction, commit bool) {
	if commit {
		p.Commit = append(p.Commit, t)
	} else {
		p.Abort = append(p.Abort, t)
	}
}

// PlanInherited is [Scope.Plan] for a producer that has just taken over its ID. That has waited until the coordinator had
// completed all earlier transactions, so any that is still open hangs for certain.
func (s *Scope) PlanInherited(ctx context.Context, producer *txn.Producer) (plan Plan, err error) {
	if producer.Identity().Epoch == 0 { // the producer ID is new
		return Plan{}, nil
	}
	open, err := s.Open(ctx)
	if err == nil {
		plan, err = s.Plan(ctx, producer, open)
	}
	return plan, UnlessImpossible(err)
}

// UnlessImpossible describes an error of a search for hanging transactions. It returns nil if another search would fail
// too: the brokers lack a request, or a topic or an ACL is missing. The producer's own writes report the last two.
func UnlessImpossible(err error) error {
	if err == nil || !kafka.Retriable(err) || errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
		return nil
	}
	return fmt.Errorf("looking for hanging transactions: %w", err)
}

// Plan decides on those of the open transactions that may belong to a producer's ID, as the package describes. The
// producer must have no failed transaction, and none in progress.
func (s *Scope) Plan(ctx context.Context, producer *txn.Producer, open []Transaction) (plan Plan, err error) {
	var undecided []Transaction
	for _, t := range open {
		switch {
		case t.Producer == UnknownProducer && producer.CommittedLast():
			plan.add(t, true)
		case t.Producer == UnknownProducer, t.Producer == producer.Identity().ID:
			undecided = append(undecided, t)
		}
	}
	if len(undecided) == 0 {
		return plan, nil
	}
	in, err := s.inquire(ctx, producer.Identity().ID)
	if err != nil {
		return Plan{}, err
	}
	for _, state := range in.states {
		if t := state.transaction(); slices.Contains(undecided, t) && producer.CommittedAll(int16(state.ProducerEpoch)) {
			plan.add(t, true)
		}
	}
	undecided = slices.DeleteFunc(undecided, func(t Transaction) bool { return slices.Contains(plan.Commit, t) })
	if err := in.plan(ctx, &plan, undecided, producer.Previous().Aborted()); err != nil {
		return Plan{}, err
	}
	return plan, nil
}

// plan adds the transactions for which no acknowledgment is known. abortedLast says that the producer's last one is aborted.
func (in *inquiry) plan(ctx context.Context, plan *Plan, open []Transaction, abortedLast bool) error {
	partitions, err := in.readHanging(ctx, open)
	if err != nil {
		return err
	}
	commits := decide(partitions, in.known)
	for i := range partitions {
		plan.add(partitions[i].Transaction, commits.ofPartition(&partitions[i]))
	}
	offsets := !abortedLast && slices.ContainsFunc(open, func(t Transaction) bool { return t.Group != "" })
	if offsets {
		if offsets, err = in.commitsOffsets(ctx, plan); err != nil {
			return err
		}
	}
	for _, t := range open {
		switch {
		case t.Group != "":
			plan.add(t, offsets)
		case t.Producer == UnknownProducer:
			if err := in.planWriteOnly(ctx, plan, t, commits); err != nil {
				return err
			}
		}
	}
	return nil
}

// commitsOffsets applies the function of that name, once a plan has the readable partitions.
func (in *inquiry) commitsOffsets(ctx context.Context, plan *Plan) (bool, error) {
	var outcomes []lastOutcome
	for i := range in.states {
		state := &in.states[i]
		last := lastOutcome{epoch: state.ProducerEpoch, committed: slices.Contains(plan.Commit, state.transaction())}
		if state.CurrentTxnStartOffset < 0 {
			var err error
			if last.committed, err = in.endsWithCommit(ctx, state); err != nil {
				return false, err
			}
		}
		outcomes = append(outcomes, last)
	}
	return commitsOffsets(outcomes), nil
}

func (in *inquiry) planWriteOnly(ctx context.Context, plan *Plan, t Transaction, commits outcomes) error {
	// Most open transactions are those of other members, and end within milliseconds.
	stable, _, err := in.log(t.Topic, t.Partition).ListOffset(ctx, sarama.OffsetNewest, sarama.ReadCommitted)
	if err != nil || stable > t.Offset {
		return err
	}
	timestamp, err := in.timestampAt(ctx, t)
	if err != nil {
		return err
	}
	var markers evidence
	if timestamp >= 0 {
		markers, err = in.findMarkers(ctx, timestamp, func(int16) bool { return true })
	}
	plan.add(t, commits.ofWriteOnly(timestamp, markers))
	return err
}

// Apply writes the markers. After an error, the producer is unusable.
func (p *Plan) Apply(ctx context.Context, producer *txn.Producer) error {
	if err := writeMarkers(ctx, producer, p.Abort, false); err != nil {
		return fmt.Errorf("aborting a hanging transaction: %w", err)
	}
	if err := writeMarkers(ctx, producer, p.Commit, true); err != nil {
		return fmt.Errorf("committing a hanging transaction: %w", err)
	}
	return nil
}

func writeMarkers(ctx context.Context, producer *txn.Producer, open []Transaction, commit bool) error {
	if len(open) == 0 {
		return nil
	}
	group, partitions := "", map[string][]int32{}
	for _, t := range open {
		if t.Group != "" {
			group = t.Group
		} else {
			partitions[t.Topic] = append(partitions[t.Topic], t.Partition)
		}
	}
	return producer.WriteMarkers(ctx, group, partitions, commit)
}
