package acl

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"

	"github.com/IBM/sarama"
)

// clusterARN matches the ARN of an Amazon MSK cluster: its prefix, and its name with its ID.
var clusterARN = regexp.MustCompile(`^(arn:aws[a-z-]*:kafka:[a-z0-9-]+:\d{12}:)cluster(/[\w-]+/[\w*-]+)$`)

type iamStatement struct {
	Effect   string   `json:"Effect"`
	Action   []string `json:"Action"`
	Resource []string `json:"Resource"`
}

// IAMPolicy returns the IAM policy that grants permissions on an Amazon MSK cluster. It fails if cluster is not the ARN of one.
func IAMPolicy(permissions []Permission, cluster string) (string, error) {
	arn := clusterARN.FindStringSubmatch(cluster)
	if arn == nil {
		return "", fmt.Errorf("want arn:aws:kafka:REGION:ACCOUNT:cluster/NAME/ID, got %q", cluster)
	}
	resources, actions := []string{cluster}, map[string][]string{cluster: {"Connect"}}
	for _, p := range permissions {
		kind, name, needed := iamActions(p)
		resource := arn[1] + kind + arn[2] + "/" + name
		if actions[resource] == nil {
			resources = append(resources, resource)
		}
		if actions[resource] = append(actions[resource], needed...); slices.Contains(needed, "WriteData") {
			actions[cluster] = append(actions[cluster], "WriteDataIdempotently")
		}
	}
	var statements []iamStatement // one for each set of actions, because a policy may have only 6,144 characters
	for _, resource := range resources {
		set := slices.Compact(slices.Sorted(slices.Values(actions[resource])))
		for i := range set {
			set[i] = "kafka-cluster:" + set[i]
		}
		if i := slices.IndexFunc(statements, func(s iamStatement) bool { return slices.Equal(s.Action, set) }); i >= 0 {
			statements[i].Resource = append(statements[i].Resource, resource)
		} else {
			statements = append(statements, iamStatement{"Allow", set, []string{resource}})
		}
	}
	policy, err := json.MarshalIndent(struct {
		Version   string         `json:"Version"`
		Statement []iamStatement `json:"Statement"`
	}{"2012-10-17", statements}, "", "  ")
	if err != nil {
		return "", fmt.Errorf("encoding the policy: %w", err)
	}
	return string(policy), nil
}

// iamActions returns the resource type, the name and the actions of p. Unlike Kafka's ACLs, no action implies Describe.
func iamActions(p Permission) (kind, name string, actions []string) {
	var byOperation map[sarama.AclOperation]string
	switch name = p.Resource.Name; p.Resource.Kind {
	case sarama.AclResourceTopic:
		kind, actions = "topic", []string{"DescribeTopic"}
		byOperation = map[sarama.AclOperation]string{
			sarama.AclOperationRead: "ReadData", sarama.AclOperationWrite: "WriteData", sarama.AclOperationDescribeConfigs: "DescribeTopicDynamicConfiguration",
		}
	case sarama.AclResourceGroup:
		kind, actions, byOperation = "group", []string{"DescribeGroup"}, map[sarama.AclOperation]string{sarama.AclOperationRead: "AlterGroup"}
	default:
		kind, name, actions = "transactional-id", name+"*", []string{"DescribeTransactionalId", "AlterTransactionalId"}
	}
	if action, ok := byOperation[p.Operation]; ok {
		actions = append(actions, action)
	}
	return kind, name, actions
}
