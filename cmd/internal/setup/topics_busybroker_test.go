package setup_test

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// A busy broker misses the timeout of one request. It then says so, or says nothing.
func TestTopicsCreateSurvivesARequestThatTimesOut(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	timedOut := func(r kmsg.Request) kmsg.Response {
		response := r.ResponseKind().(*kmsg.CreateTopicsResponse)
		response.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: r.(*kmsg.CreateTopicsRequest).Topics[0].Topic, ErrorCode: kerr.RequestTimedOut.Code}}
		return response
	}
	silence := func(kmsg.Request) kmsg.Response { return nil }
	for name, test := range map[string]struct {
		key     kmsg.Key
		respond func(kmsg.Request) kmsg.Response
	}{
		"the controller times out":       {kmsg.CreateTopics, timedOut},
		"no response to CreateTopics":    {kmsg.CreateTopics, silence},
		"no response to DescribeConfigs": {kmsg.DescribeConfigs, silence},
		"no response to Metadata":        {kmsg.Metadata, silence},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := kafkatest.Start(t)
			var missed atomic.Bool
			cluster.ControlKey(test.key.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
				if m, ok := r.(*kmsg.MetadataRequest); ok && len(m.Topics) == 0 { // still connecting
					return nil, nil, false
				}
				missed.Store(true)
				return test.respond(r), nil, true
			})
			broker := "--kafka-brokers=" + strings.Join(cluster.ListenAddrs(), ",")

			got := clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1")

			require.True(t, missed.Load())
			require.Equal(t, 0, got.Code, got.Stderr)
			require.Contains(t, got.Stderr, "request timed out; retrying")
			require.Contains(t, got.Stdout, "created delivery-events\n")
			checked := clitest.Invoke(t, "topics", "check", broker, "--replication-factor=1", "--allow-unsafe")
			require.Equal(t, 0, checked.Code, checked.Stdout+checked.Stderr)
		})
	}
}
