package store

import (
	"context"

	"github.com/IBM/sarama"

	"deliverystat/desk"
	"deliverystat/kafka/hanging"
)

// hangingWatch makes a change visible whose transaction marker the brokers have lost.
type hangingWatch struct {
	*Store

	blockedAt int64 // the offset of the transaction that was open at the previous check, or notBlocked
}

const notBlocked = -1

// check ends a hanging change of this replica at once. It ends that of another replica at the second check, because
// that replica may have stopped. After an error, the next check tries again.
func (w *hangingWatch) check(ctx context.Context, client sarama.Client) {
	before := w.blockedAt
	w.blockedAt = w.openTransaction(ctx, client)
	w.mu.Lock()
	own := w.blockedAt < w.written
	w.mu.Unlock()
	if w.blockedAt != notBlocked && (own || w.blockedAt == before) && w.Off() == "" {
		// Any change ends the others when it takes over the transactional ID, even one without records.
		_ = w.Change(ctx, func(*desk.State) ([]desk.Record, error) { return nil, nil })
	}
}

// openTransaction returns the offset of the topic's open transaction. It returns notBlocked if none is known.
func (w *hangingWatch) openTransaction(ctx context.Context, client sarama.Client) int64 {
	scope := hanging.Scope{Client: client, WriteOnly: []string{w.cfg.Name}} // the producer is of no interest
	open, err := scope.Open(ctx)
	if err != nil || len(open) == 0 {
		return notBlocked
	}
	return open[0].Offset
}
