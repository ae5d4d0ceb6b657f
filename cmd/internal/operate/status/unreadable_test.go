package status_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestAnUnreadableTopicFailsOnlyTheCommandsThatDependOnIt(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := kafkatest.Start(t)
	d := newDeployment(t, broker.ListenAddrs()[0], "my-events")
	d.createSource(twoLive()...)
	require.Zero(t, d.invoke("topics", "create").Code)
	stop := d.serve()
	d.awaitLive(2)
	stop()
	broker.Fault(
		kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeGroups}, Err: kerr.UnknownServerError, Count: -1},
		kfake.Fault{Keys: []kmsg.Key{kmsg.ListOffsets}, Topic: "delivery-desk", Err: kerr.TopicAuthorizationFailed, Count: -1},
	)

	verified := d.invoke("verify")
	listed := d.invoke("warnings", "list")

	require.Zero(t, verified.Code, verified.Stderr)
	require.Contains(t, verified.Stdout, "the state of a source is unknown")
	require.Contains(t, verified.Stdout, "unknown without the Read permission on topic delivery-desk")
	require.NotZero(t, listed.Code)
	require.Contains(t, listed.Stderr, "delivery-desk")
}
