package txn

import (
	"context"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// Status is what the coordinator knows of the last transaction of a transactional ID. A new epoch erases the outcome.
type Status struct {
	Identity

	State string    // Kafka's name, such as Ongoing or CompleteCommit
	Began time.Time // by the coordinator's clock; zero if that is unknown

	// MarkersOnly is set for a transaction of [Producer.WriteMarkers]. Its abort would also abort the records that it is
	// about to commit.
	MarkersOnly bool
}

// StatusOf converts an entry of a DescribeTransactions response.
func StatusOf(described *sarama.TransactionState) Status {
	s := Status{Identity: Identity{described.ProducerID, described.ProducerEpoch}, State: described.TransactionState}
	s.MarkersOnly = described.TransactionTimeout == markersTimeout
	if described.TransactionStartTime > 0 {
		s.Began = time.UnixMilli(described.TransactionStartTime)
	}
	return s
}

// Committed reports whether the coordinator has decided to commit.
func (s Status) Committed() bool { return s.State == "PrepareCommit" || s.State == "CompleteCommit" }

// Aborted reports whether the transaction is aborted, or will be if another producer takes over the ID.
func (s Status) Aborted() bool {
	return s.State == "CompleteAbort" || s.Unfinished() && !s.Committed()
}

// Unfinished reports whether the coordinator has yet to write markers.
func (s Status) Unfinished() bool {
	switch s.State {
	case "Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence":
		return true
	default:
		return false
	}
}

// status asks the coordinator. Before Kafka 3.0, the error is [sarama.ErrUnsupportedVersion].
func (p *Producer) status(ctx context.Context) (status Status, err error) {
	request := &sarama.DescribeTransactionsRequest{TransactionalIDs: []string{p.cfg.ID}}
	err = p.askCoordinator(ctx, func(coordinator *sarama.Broker) error {
		response, err := coordinator.DescribeTransactions(request)
		if err != nil {
			return err
		}
		for _, described := range response.TransactionStates { // there is only one
			if err := kafka.ErrorOf(described.ErrorCode); err != nil {
				return err
			}
			status = StatusOf(&described)
		}
		return nil
	})
	return status, err
}

// readPrevious notes the outcome that the first epoch of this producer will erase. The coordinator may not know the ID,
// or the request.
func (p *Producer) readPrevious(ctx context.Context) (err error) {
	if p.previous, err = p.status(ctx); err != nil && kafka.Retriable(err) {
		return err
	}
	return nil
}

// StartTime returns when the open transaction began by the coordinator's clock, or zero if that is unknown.
// Before Kafka 3.0, the error is [sarama.ErrUnsupportedVersion].
func (p *Producer) StartTime(ctx context.Context) (time.Time, error) {
	status, err := p.status(ctx)
	return status.Began, err
}

// Previous returns the status of the transactional ID just before this producer took it over. It is zero if the
// coordinator did not report one, if that transaction only had markers, or if the producer ID has changed since.
func (p *Producer) Previous() Status {
	if p.previous.ID != p.identity.ID || p.previous.MarkersOnly {
		return Status{}
	}
	return p.previous
}

// CommittedLast reports whether the last transaction of the ID is known to be committed, apart from those of
// [Producer.WriteMarkers].
func (p *Producer) CommittedLast() bool { return p.hasCommitted || p.Previous().Committed() }

// CommittedAll reports whether all records that the producer ID wrote in an epoch are known to be committed. A
// producer stops at its first failed transaction, so the commit of the last one proves that of the others.
func (p *Producer) CommittedAll(epoch int16) bool {
	previous := p.Previous()
	return epoch >= p.firstEpoch || previous.Committed() && epoch == previous.Epoch
}
