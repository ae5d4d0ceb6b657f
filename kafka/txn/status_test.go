package txn

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
)

func TestOnlyAnOrdinaryCommitProvesTheRecordsOfItsEpoch(t *testing.T) {
	for name, c := range map[string]struct {
		id      int64
		state   string
		timeout time.Duration
		want    bool
	}{
		"a commit":                 {7, "CompleteCommit", time.Minute, true},
		"an abort":                 {7, "CompleteAbort", time.Minute, false},
		"a commit of only markers": {7, "CompleteCommit", markersTimeout, false},
		"another producer ID":      {6, "CompleteCommit", time.Minute, false},
	} {
		p := newProducer(Config{})
		p.identity, p.firstEpoch = Identity{ID: 7, Epoch: 4}, 4
		p.previous = StatusOf(&sarama.TransactionState{ProducerID: c.id, ProducerEpoch: 3, TransactionState: c.state, TransactionTimeout: c.timeout})

		require.Equal(t, c.want, p.CommittedLast(), name)
		require.Equal(t, c.want, p.CommittedAll(3), name)
		require.False(t, p.CommittedAll(2), name)
	}
}
