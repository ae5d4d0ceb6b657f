package kafka

import (
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// Members returns the members of a group's current generation: their member IDs by
// instance ID, or by client ID where a member is not static. A group that does not exist
// has none.
func Members(admin sarama.ClusterAdmin, group string) (map[string]string, error) {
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
	members := map[string]string{}
	for _, m := range groups[0].Members {
		name := m.ClientId
		if m.GroupInstanceId != nil {
			name = *m.GroupInstanceId
		}
		members[name] = m.MemberId
	}
	return members, nil
}
