package exactlyonce

import (
	"encoding/json"
	"log/slog"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

func TestAFenceIsLoggedWithItsOutcome(t *testing.T) {
	const fenced, failed = "fenced the open transaction of a dead or unresponsive member",
		"failed to fence the open transaction of a dead or unresponsive member"
	type entry struct{ Msg, Err string }
	for name, c := range map[string]struct {
		code sarama.KError
		want entry
	}{
		"aborted":  {sarama.ErrNoError, entry{Msg: fenced}},
		"aborting": {sarama.ErrConcurrentTransactions, entry{Msg: fenced}},
		"denied":   {sarama.ErrTransactionalIDAuthorizationFailed, entry{failed, sarama.ErrTransactionalIDAuthorizationFailed.Error()}},
	} {
		t.Run(name, func(t *testing.T) {
			broker := kafkatest.Start(t, kfake.DefaultNumPartitions(1))
			w := newWorld(t, broker.ListenAddrs())
			w.open(t, "dead").add(t, w.table(), 0)
			broker.ControlKey(int16(kmsg.InitProducerID), func(request kmsg.Request) (kmsg.Response, error, bool) {
				response := request.ResponseKind().(*kmsg.InitProducerIDResponse)
				response.ErrorCode = int16(c.code)
				return response, nil, true
			})
			cluster, err := kafka.NewCluster(kafka.ClientConfig{Brokers: w.brokers}, w.table())
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, cluster.Close()) })
			var log lines
			a := &Attempt{cfg: &Config{Logger: slog.New(slog.NewJSONHandler(&log, nil))}, cluster: cluster}

			a.fence(nil, func(ids []string) ([]string, error) { return ids, nil })

			var got entry
			require.NoError(t, json.Unmarshal([]byte(log.String()), &got))
			require.Equal(t, c.want, got)
		})
	}
}
