package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
)

// CompletingTransactions returns the IDs of the transactions that are decided, and whose markers are not all written.
func (c *Client) CompletingTransactions(ctx context.Context) ([]string, error) {
	listed, err := kadm.NewClient(c.kgo).ListTransactions(ctx, nil, []string{"PrepareCommit", "PrepareAbort", "PrepareEpochFence"})
	if err != nil {
		return nil, fmt.Errorf("listing transactions: %w", err)
	}
	return listed.TransactionalIDs(), nil
}

// TransactionalIDs returns the IDs that have not expired.
func (c *Client) TransactionalIDs(ctx context.Context) ([]string, error) {
	listed, err := kadm.NewClient(c.kgo).ListTransactions(ctx, nil, nil)
	if err != nil {
		return nil, fmt.Errorf("listing transactions: %w", err)
	}
	return listed.TransactionalIDs(), nil
}

// Fence begins a new epoch of a transactional ID. The coordinator aborts its open transaction, and forgets the last outcome.
func (c *Client) Fence(ctx context.Context, id string) error {
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.seeds...), kgo.TransactionalID(id), kgo.MaxVersions(kversion.V3_6_0()))
	if err != nil {
		return fmt.Errorf("making a transactional client: %w", err)
	}
	defer cl.Close()
	if _, _, err := cl.ProducerID(ctx); err != nil {
		return fmt.Errorf("fencing %s: %w", id, err)
	}
	return nil
}

// AbortOpen aborts the open transactions in one partition only, as kafka-transactions.sh abort does,
// and reports whether there were any. Their coordinator does not learn of it.
func (c *Client) AbortOpen(ctx context.Context, topic string, partition int32) (aborted bool, err error) {
	admin, where := kadm.NewClient(c.kgo), kadm.TopicsSet{topic: {partition: {}}}
	described, err := admin.DescribeProducers(ctx, where)
	if err != nil {
		return false, fmt.Errorf("describing the producers of %s/%d: %w", topic, partition, err)
	}
	for _, p := range described.SortedProducers() {
		if p.CurrentTxnStartOffset < 0 {
			continue
		}
		marker := kadm.TxnMarkers{ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, CoordinatorEpoch: max(0, p.CoordinatorEpoch), Topics: where}
		responses, err := admin.WriteTxnMarkers(ctx, marker)
		if err == nil {
			err = responses[p.ProducerID].Topics[topic].Partitions[partition].Err
		}
		if err != nil {
			return aborted, fmt.Errorf("aborting a transaction in %s/%d: %w", topic, partition, err)
		}
		aborted = true
	}
	return aborted, nil
}
