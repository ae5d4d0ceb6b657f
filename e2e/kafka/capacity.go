package kafka

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// AddPartitions raises the partition count of topic to total, and returns once this client can
// write to the new partitions.
func (c *Client) AddPartitions(ctx context.Context, topic string, total int32) error {
	responses, err := kadm.NewClient(c.kgo).UpdatePartitions(ctx, int(total), topic)
	if err == nil {
		err = responses.Error()
	}
	if err != nil {
		return fmt.Errorf("adding partitions to %s: %w", topic, err)
	}
	for {
		// The producer rejects records for a partition that is not in its cached metadata.
		c.kgo.ForceMetadataRefresh()
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for the new partitions of %s: %w", topic, ctx.Err())
		case <-time.After(50 * time.Millisecond):
		}
		if ends, err := c.Ends(ctx, topic, Uncommitted); err != nil || len(ends) != int(total) {
			continue
		}
		first, _, _ := c.kgo.PartitionLeader(topic, 0) // -1 if the client has not used the topic
		if last, _, _ := c.kgo.PartitionLeader(topic, total-1); first < 0 || last >= 0 {
			return nil
		}
	}
}

const producerByteRate = "producer_byte_rate"

// SetWriteQuota limits what the clients with an ID may write to each broker. The client ID of a
// replica is "deliverystat-" and its name.
func (c *Client) SetWriteQuota(ctx context.Context, clientID string, bytesPerSecond int) error {
	return c.alterQuota(ctx, clientID, kadm.AlterClientQuotaOp{Key: producerByteRate, Value: float64(bytesPerSecond)})
}

// LiftWriteQuota undoes SetWriteQuota.
func (c *Client) LiftWriteQuota(ctx context.Context, clientID string) error {
	return c.alterQuota(ctx, clientID, kadm.AlterClientQuotaOp{Key: producerByteRate, Remove: true})
}

func (c *Client) alterQuota(ctx context.Context, clientID string, op kadm.AlterClientQuotaOp) error {
	responses, err := kadm.NewClient(c.kgo).AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: &clientID}}, Ops: []kadm.AlterClientQuotaOp{op},
	}})
	if err == nil && len(responses) == 1 {
		err = responses[0].Err
	}
	if err != nil {
		return fmt.Errorf("altering the quota of client %s: %w", clientID, err)
	}
	return nil
}
