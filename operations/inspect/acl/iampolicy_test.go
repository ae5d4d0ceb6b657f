package acl_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/model"
	"deliverystat/operations/inspect/acl"
)

func TestTheIAMPolicyHasEachActionWithItsPrerequisites(t *testing.T) {
	const prefix, cluster = "arn:aws:kafka:eu-central-1:111122223333:", "/delivery/0a1b2c3d-1111-2222-3333-444455556666-1"
	d := acl.Deployment{Topics: model.NewTopics("", ""), Processors: true, API: true, Archive: true, Sources: []string{"orders"}}
	policy, err := acl.IAMPolicy(append(acl.Required(d), acl.Optional(d)...), prefix+"cluster"+cluster)
	require.NoError(t, err)
	require.Less(t, len(strings.Join(strings.Fields(policy), "")), 6144, "the limit of a managed policy")

	granted := map[string]string{}
	for _, s := range gjson.Get(policy, "Statement").Array() {
		for _, resource := range s.Get("Resource").Array() {
			granted[strings.NewReplacer(prefix, "", cluster, "").Replace(resource.Str)] = strings.NewReplacer("kafka-cluster:", "", `"`, "").Replace(s.Get("Action|@ugly").Raw)
		}
	}
	require.Subset(t, granted, map[string]string{
		"cluster":                            "[Connect,WriteDataIdempotently]",
		"topic/orders":                       "[DescribeTopic,ReadData]",
		"topic/latest-delivery-table":        "[DescribeTopic,DescribeTopicDynamicConfiguration,ReadData,WriteData]",
		"group/latest-delivery":              "[AlterGroup,DescribeGroup]",
		"transactional-id/latest-delivery/*": "[AlterTransactionalId,DescribeTransactionalId]",
		"transactional-id/delivery-desk/*":   "[AlterTransactionalId,DescribeTransactionalId]",
	})

	_, err = acl.IAMPolicy(nil, prefix+"topic"+cluster)
	require.ErrorContains(t, err, "cluster/NAME/ID")
}
