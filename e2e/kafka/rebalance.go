package kafka

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// holderID is the static member that holds a rebalance.
const holderID = "rebalance-holder"

// HeldRebalance keeps the members of a consumer group waiting for their first assignment.
type HeldRebalance struct {
	client *Client
	group  string
}

// HoldRebalance joins an empty group and never rejoins it, so that the coordinator delays the next rebalance
// until Release, or for five minutes. protocol is the name of the other members' assignor.
func (c *Client) HoldRebalance(ctx context.Context, group, protocol string) (*HeldRebalance, error) {
	const timeout = int32(5 * time.Minute / time.Millisecond)
	req := kmsg.NewPtrJoinGroupRequest()
	req.Group, req.InstanceID, req.ProtocolType = group, new(holderID), "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = timeout, timeout
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: protocol, Metadata: new(kmsg.ConsumerMemberMetadata).AppendTo(nil)}}
	for {
		resp, err := req.RequestWith(ctx, c.kgo)
		if err == nil {
			err = kerr.ErrorForCode(resp.ErrorCode)
		}
		if err == nil {
			return &HeldRebalance{c, group}, nil
		}
		if !kerr.IsRetriable(err) { // a new cluster has no coordinator yet
			return nil, fmt.Errorf("joining group %s: %w", group, err)
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("joining group %s: %w", group, ctx.Err())
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// Waiting returns how many other members have joined.
func (h *HeldRebalance) Waiting(ctx context.Context) (int, error) {
	groups, err := kadm.NewClient(h.client.kgo).DescribeGroups(ctx, h.group)
	if err == nil {
		err = groups.Error()
	}
	if err != nil {
		return 0, fmt.Errorf("describing group %s: %w", h.group, err)
	}
	return len(groups[h.group].Members) - 1, nil
}

// Release leaves the group, which completes the rebalance.
func (h *HeldRebalance) Release(ctx context.Context) error {
	left, err := kadm.NewClient(h.client.kgo).LeaveGroup(ctx, kadm.LeaveGroup(h.group).InstanceIDs(holderID))
	if err == nil {
		err = left.Error()
	}
	if err != nil {
		return fmt.Errorf("leaving group %s: %w", h.group, err)
	}
	return nil
}
