package brokers_test

import (
	"log/slog"
	"net"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/operations/inspect/brokers"
)

func TestOneReachableBrokerIsEnoughToConnect(t *testing.T) {
	t.Parallel()
	cluster := kafkatest.Start(t)
	closed, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, closed.Close())
	down := closed.Addr().String()
	cluster.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.MetadataResponse)
		response.ControllerID = 0
		for id, text := range []string{down, down, cluster.ListenAddrs()[0]} {
			address := netip.MustParseAddrPort(text)
			response.Brokers = append(response.Brokers, kmsg.MetadataResponseBroker{
				NodeID: int32(id), Host: address.Addr().String(), Port: int32(address.Port()),
			})
		}
		return response, nil, true
	})

	config := kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}
	connected, err := brokers.Connect(t.Context(), config, slog.New(slog.DiscardHandler))

	require.NoError(t, err)
	defer connected.Close()
	var advertised *brokers.AdvertisedError
	controller, err := connected.Client.Controller()
	require.NoError(t, err)
	_, err = controller.Connected()
	require.ErrorAs(t, err, &advertised, "a connection to a broker that is down")
	require.Equal(t, down, advertised.Address)
}
