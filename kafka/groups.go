package kafka

import (
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// DescribeGroup describes a consumer group. A group that does not exist has no members.
func DescribeGroup(admin sarama.ClusterAdmin, group string) (*sarama.GroupDescription, error) {
	groups, err := admin.DescribeConsumerGroups([]string{group})
	if err != nil {
		return nil, fmt.Errorf("describing group %s: %w", group, err)
	}
	if len(groups) != 1 {
		return nil, fmt.Errorf("describing group %s: %d groups in the response", group, len(groups))
	}
	// A group that cannot be described right now must not look empty.
	if err := groups[0].Err; !errors.Is(err, sarama.ErrNoError) && !errors.Is(err, sarama.ErrGroupIDNotFound) {
		return nil, fmt.Errorf("describing group %s: %w", group, err)
	}
	return groups[0], nil
}

// InstanceOf returns the instance ID of a member, or its client ID if the member is not static.
func InstanceOf(member *sarama.GroupMemberDescription) string {
	if member.GroupInstanceId != nil {
		return *member.GroupInstanceId
	}
	return member.ClientId
}
