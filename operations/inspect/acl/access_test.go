package acl_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/operations/inspect/acl"
)

func names(permissions []acl.Permission) string {
	lines := make([]string, len(permissions))
	for i, p := range permissions {
		lines[i] = p.String()
	}
	return strings.Join(lines, "\n")
}

func TestAnAPIOnlyReplicaWritesNothing(t *testing.T) {
	got := acl.Required(acl.Deployment{Topics: model.NewTopics("x-", "orders"), API: true})

	require.Equal(t, `Read on topic orders
DescribeConfigs on topic orders
Read on topic x-latest-delivery-table
DescribeConfigs on topic x-latest-delivery-table
Read on topic x-count-per-status-table
DescribeConfigs on topic x-count-per-status-table`, names(got))
}

func TestACountsReplicaOnlyReadsAndNeedsNoDeliveryTable(t *testing.T) {
	d := acl.Deployment{Topics: model.NewTopics("x-", "orders"), Counts: true}

	require.Equal(t, `Read on topic orders
DescribeConfigs on topic orders
Read on topic x-count-per-status-table
DescribeConfigs on topic x-count-per-status-table
Read on topic x-delivery-desk
DescribeConfigs on topic x-delivery-desk
Read on topic x-counts-history
DescribeConfigs on topic x-counts-history`, names(append(acl.Required(d), acl.Optional(d)...)))
}

// Features have permissions of their own, without which all else works.
func TestOptionalPermissions(t *testing.T) {
	topics := model.NewTopics("x-", "")
	topics.Desk = "shared-desk"

	apiOnly := acl.Optional(acl.Deployment{Topics: topics, API: true})
	works := acl.Optional(acl.Deployment{Topics: topics, Processors: true})

	require.Equal(t, `Read on topic shared-desk
Write on topic shared-desk
DescribeConfigs on topic shared-desk
Write on transactional IDs shared-desk/*
Read on topic x-counts-history
DescribeConfigs on topic x-counts-history`, names(apiOnly))
	require.Equal(t, `Write on topic x-counts-history
DescribeConfigs on topic x-counts-history
Write on topic x-delivery-events`, names(works))
	require.NotContains(t, names(acl.Optional(acl.Deployment{Topics: model.NewTopics("x-", "orders"), Processors: true})), "orders")
	require.Equal(t, `Read on topic shared-desk
Write on topic shared-desk
DescribeConfigs on topic shared-desk
Write on transactional IDs shared-desk/*`, names(acl.Optional(acl.Deployment{Topics: topics, Corrections: true})))
}

func TestArchiveReadsOneTopic(t *testing.T) {
	got := acl.Required(acl.Deployment{Topics: model.NewTopics("x-", ""), Archive: true})

	require.Equal(t, "Read on topic x-delivery-summaries\nDescribeConfigs on topic x-delivery-summaries", names(got))
}

func TestReportOnlyReads(t *testing.T) {
	d := acl.Deployment{Topics: model.NewTopics("", ""), Report: true, Sources: []string{"orders"}}

	require.Equal(t, `Read on topic delivery-events
Read on topic latest-delivery-table
Read on topic count-per-status-table
Read on topic delivery-summaries
DescribeConfigs on topic delivery-summaries`, names(acl.Required(d)))
	require.Equal(t, "Read on topic delivery-desk\nRead on topic orders\nDescribe on group normalize-orders", names(acl.Optional(d)))
}

// Both roles together need nothing beyond the processors.
func TestEachPermissionIsNamedOnce(t *testing.T) {
	d := acl.Deployment{Topics: model.NewTopics("", ""), Processors: true, Sources: []string{"a", "b"}}
	alone := acl.Required(d)
	d.API = true

	require.ElementsMatch(t, alone, acl.Required(d))
}

// Only a deployment that republishes sources writes the input.
func TestSourcesAddWhatRepublishingNeeds(t *testing.T) {
	d := acl.Deployment{Topics: model.NewTopics("", ""), Processors: true}
	without := acl.Required(d)
	d.Sources = []string{"a"}

	var added []acl.Permission
	for _, p := range acl.Required(d) {
		found := false
		for _, w := range without {
			found = found || w == p
		}
		if !found {
			added = append(added, p)
		}
	}

	require.Equal(t, "Read on topic a\nRead on group normalize-a\nWrite on transactional IDs normalize-a/*\nWrite on topic delivery-events", names(added))
}

func TestCommandsGrantAllOfAResourceAtOnce(t *testing.T) {
	topic := acl.Resource{Kind: sarama.AclResourceTopic, Name: "t"}
	permissions := []acl.Permission{
		{Resource: topic, Operation: sarama.AclOperationRead},
		{Resource: acl.Resource{Kind: sarama.AclResourceTransactionalID, Name: "g/"}, Operation: sarama.AclOperationWrite},
		{Resource: topic, Operation: sarama.AclOperationWrite},
		{Resource: acl.Resource{Kind: sarama.AclResourceGroup, Name: "g"}, Operation: sarama.AclOperationRead},
	}

	require.Equal(t, []string{
		"kafka-acls.sh --bootstrap-server b:1 --add --allow-principal User:u --operation Read --operation Write --topic t",
		"kafka-acls.sh --bootstrap-server b:1 --add --allow-principal User:u --operation Write --resource-pattern-type prefixed --transactional-id g/",
		"kafka-acls.sh --bootstrap-server b:1 --add --allow-principal User:u --operation Read --group g",
	}, acl.Commands(permissions, "b:1", "User:u"))
}

func TestNotifyAddsPermissionsOnlyForProcessors(t *testing.T) {
	added := func(d acl.Deployment) string {
		d.Topics = model.NewTopics("x-", "")
		without := acl.Optional(d)
		d.Notify = true
		return names(slices.DeleteFunc(acl.Optional(d), func(p acl.Permission) bool { return slices.Contains(without, p) }))
	}
	require.Equal(t, `Write on topic x-delivery-notifications
DescribeConfigs on topic x-delivery-notifications
Read on topic x-delivery-notifications-open
Write on topic x-delivery-notifications-open
DescribeConfigs on topic x-delivery-notifications-open
Write on transactional IDs x-delivery-notifications/*`, added(acl.Deployment{Processors: true, API: true}))
	require.Empty(t, added(acl.Deployment{API: true}))
}
