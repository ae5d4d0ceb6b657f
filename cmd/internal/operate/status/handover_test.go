package status_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

// A record moves to the input just before status learns how far the source was read.
func TestARecordThatHasLeftItsSourceIsLagOfTheInput(t *testing.T) {
	t.Parallel()
	broker := kafkatest.Start(t)
	d := newDeployment(t, broker.ListenAddrs()[0], "my-events")
	d.createSource()
	require.Zero(t, d.runAsPrinted(d.await("topics_missing").Problems[0].Command).Code)
	broker.ControlKey(int16(kmsg.OffsetFetch), func(kmsg.Request) (kmsg.Response, error, bool) {
		broker.DropControl()
		broker.SleepControl(func() { clitest.Send(t, d.broker, clitest.Event("D-1", "CREATED", 0)) })
		return nil, nil, false
	})

	require.Contains(t, d.invoke("status").Stdout, "delivery-events: lag 1,")
}
