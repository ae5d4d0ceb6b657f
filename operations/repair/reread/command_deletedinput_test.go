package reread_test

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestRereadFailsIfRecordsAreDeletedWhileItReads(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const input = "delivery-events"
	cluster := kafkatest.Start(t)
	address := cluster.ListenAddrs()[0]
	s := clitest.ServeAt(t, address, "1")
	clitest.Send(t, address, created("D", "status", 100)...)
	s.AwaitCounts(t, map[string]int{"CREATED": 100})
	admin := kadm.NewClient(kafkatest.Connect(t, cluster))
	// Only reread fetches the first record now, and only once it has chosen what to read.
	cluster.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		if topics := r.(*kmsg.FetchRequest).Topics; len(topics) == 1 && topics[0].Topic == input && topics[0].Partitions[0].FetchOffset == 0 {
			cluster.DropControl()
			cluster.SleepControl(func() {
				if _, err := admin.DeleteRecords(t.Context(), kadm.Offsets{input: {0: {Topic: input, At: 50}}}); err != nil {
					t.Error(err)
				}
			})
		}
		return nil, nil, false
	})

	outcome := clitest.Invoke(t, "reread", s.Broker)

	require.NotZero(t, outcome.Code, outcome.Stdout)
	require.Contains(t, outcome.Stderr, sarama.ErrOffsetOutOfRange.Error())
}
