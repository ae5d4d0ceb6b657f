package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
)

// ResetOffsets sets the offsets of a group by partition, as kafka-consumer-groups.sh does. It fails
// while the group has members.
func (c *Client) ResetOffsets(ctx context.Context, group, topic string, next []int64) error {
	var offsets kadm.Offsets
	for p, at := range next {
		offsets.AddOffset(topic, int32(p), at, -1)
	}
	if err := kadm.NewClient(c.kgo).CommitAllOffsets(ctx, group, offsets); err != nil {
		return fmt.Errorf("resetting the offsets of group %s: %w", group, err)
	}
	return nil
}

// DeleteGroup has the effect of the expiry of a group's offsets. It fails while the group has members.
func (c *Client) DeleteGroup(ctx context.Context, group string) error {
	if _, err := kadm.NewClient(c.kgo).DeleteGroup(ctx, group); err != nil {
		return fmt.Errorf("deleting group %s: %w", group, err)
	}
	return nil
}
