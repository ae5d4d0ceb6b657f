package hanging

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// findInterval is the time between two checks of [Find]. Most transactions are shorter.
const findInterval = 200 * time.Millisecond

// Find reports the transactions that hang now, and still do after some patience. It returns early if there are none.
// It skips a scope that the client may not describe, or whose topic is missing.
//
// A transaction in progress seems to hang if the ACLs hide its ID. So Find fails instead of reporting one, unless the
// client may describe the transactional IDs of a group.
func Find(ctx context.Context, scopes []*Scope, group string, patience time.Duration) ([]Report, error) {
	var searches []*search
	for _, scope := range scopes {
		s := &search{Watch: Watch{Scope: scope}}
		switch _, err := s.Check(ctx); {
		case kafka.Forbidden(err), errors.Is(err, sarama.ErrUnknownTopicOrPartition):
		case err != nil:
			return nil, err
		case !s.Idle():
			searches = append(searches, s)
		}
	}
	began := time.Now()
	for unclear := true; len(searches) > 0 && (unclear || time.Since(began) < patience); {
		if err := backoff.Pause(ctx, findInterval); err != nil {
			return nil, err
		}
		unclear = false
		for _, s := range searches {
			if err := s.narrow(ctx, began); err != nil {
				return nil, err
			}
			unclear = unclear || s.unclear
		}
		searches = slices.DeleteFunc(searches, func(s *search) bool { return len(s.abandoned) == 0 && !s.unclear })
	}
	var all []Report
	for _, s := range searches {
		if err := s.Scope.mayDescribe(group); err != nil {
			return nil, err
		}
		reports, err := s.Scope.Reports(ctx, s.abandoned)
		if err != nil {
			return nil, err
		}
		all = append(all, reports...)
	}
	return all, nil
}

// search is the state of [Find] in one scope.
type search struct {
	Watch

	abandoned []Transaction
	unclear   bool // it takes another check to tell
}

// narrow checks the transactions that were open at the beginning. One check is no proof, because a transaction can
// end between the lookup in its partition and that at its coordinator.
func (s *search) narrow(ctx context.Context, began time.Time) error {
	suspects, err := s.Check(ctx)
	before := s.abandoned
	s.abandoned, s.unclear = nil, false
	for _, suspect := range suspects {
		if suspect.Since.After(began) || suspect.InProgress {
			continue
		}
		s.unclear = s.unclear || !slices.Contains(before, suspect.Transaction)
		if suspect.Abandoned {
			s.abandoned = append(s.abandoned, suspect.Transaction)
		}
	}
	return err
}

// mayDescribe returns an error if the client may not describe the transactional IDs of a group.
func (s *Scope) mayDescribe(group string) error {
	admin, err := kafka.TransactionAdmin(s.Client)
	if err != nil {
		return err
	}
	id := group + "/"
	described, err := admin.DescribeTransactions([]string{id})
	if code := described[id].ErrorCode; kafka.Forbidden(code) {
		err = code
	}
	if err != nil {
		return fmt.Errorf("describing the transactional IDs of %s: %w", group, err)
	}
	return nil
}
