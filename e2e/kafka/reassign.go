package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Reassign begins to move a partition to one node, which raises its leader epoch.
func (c *Client) Reassign(ctx context.Context, topic string, partition, node int32) error {
	var request kadm.AlterPartitionAssignmentsReq
	request.Assign(topic, partition, []int32{node})
	responses, err := kadm.NewClient(c.kgo).AlterPartitionAssignments(ctx, request)
	if err == nil {
		err = responses.Error()
	}
	if err != nil {
		return fmt.Errorf("moving %s/%d to node %d: %w", topic, partition, node, err)
	}
	return nil
}
