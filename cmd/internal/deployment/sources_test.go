package deployment_test

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// setGroup makes the broker describe the consumer group of orders, whose only member owns some partitions.
func (a *acme) setGroup(state string, owned []int32, failure sarama.KError) {
	assignment := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "orders", Partitions: owned}}}
	group := kmsg.DescribeGroupsResponseGroup{
		Group: "acme-normalize-orders", State: state, ErrorCode: int16(failure),
		Members: []kmsg.DescribeGroupsResponseGroupMember{{MemberID: "one", MemberAssignment: assignment.AppendTo(nil)}},
	}
	a.broker.ControlKey(kmsg.DescribeGroups.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		a.broker.KeepControl()
		describe, ok := request.(*kmsg.DescribeGroupsRequest)
		response := &kmsg.DescribeGroupsResponse{Version: request.GetVersion(), Groups: []kmsg.DescribeGroupsResponseGroup{group}}
		return response, nil, ok && describe.Groups[0] == group.Group
	})
}

func TestTheStateOfASource(t *testing.T) {
	t.Parallel()
	all := []int32{0, 1, 2}
	for name, test := range map[string]struct {
		group      string
		owned      []int32
		failure    sarama.KError
		openFor    time.Duration // a transaction in partition 2
		want       model.SourceState
		partitions []int32
	}{
		"consumed":                  {group: "Stable", owned: all, want: model.SourceConsuming},
		"partitions without owner":  {group: "Stable", owned: []int32{1}, want: model.SourceUnassigned, partitions: []int32{0, 2}},
		"a rebalance is no fault":   {group: "PreparingRebalance", want: model.SourceConsuming},
		"open within --stale-after": {group: "Stable", owned: all, openFor: 40 * time.Minute, want: model.SourceConsuming},
		"open for longer":           {group: "Stable", owned: all, openFor: 80 * time.Minute, want: model.SourceStalled, partitions: []int32{2}},
		"no ACL for the group":      {failure: sarama.ErrGroupAuthorizationFailed, want: model.SourceUnauthorized},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newAcme(t)
			a.setGroup(test.group, test.owned, test.failure)
			if test.openFor > 0 {
				a.write(t, "orders", 2, time.Now().Add(-test.openFor), &sarama.Record{})
			}

			state, err := a.Read(t.Context())

			require.NoError(t, err)
			require.Equal(t, []model.SourceStatus{
				{Topic: "orders", State: test.want, Partitions: test.partitions},
				{Topic: "returns", State: model.SourceNotFound},
			}, state.Facts.Sources)
		})
	}
}

func TestTheACLsOfACommandCauseNoWarning(t *testing.T) {
	a := newAcme(t)
	a.setGroup("", nil, sarama.ErrGroupAuthorizationFailed)

	state, err := a.Read(t.Context())

	require.NoError(t, err)
	require.Len(t, state.Warnings(), 1)
	require.Equal(t, "returns", state.Warnings()[0].Source)
}

func TestOffsetsOfAReplacedInputDoNotCount(t *testing.T) {
	counted := []model.PartitionCounts{
		{Partition: 0, TopicID: "former", Position: 90},
		{Partition: 2, TopicID: "current", Position: 7},
		{Partition: 3, TopicID: "current", Position: 4},
	}
	require.Equal(t, []int64{0, 0, 7}, table.CountedOffsets(counted, "current", 3))
}
