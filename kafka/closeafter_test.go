package kafka_test

import (
	"context"
	"crypto/tls"
	"net"
	"os"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
)

func TestCloseAfterKeepsTLSForBrokersOnly(t *testing.T) {
	t.Parallel()
	silent, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, silent.Close()) })
	s := sarama.NewConfig()
	dialer := kafka.DialerOf(s)
	dialer.TLS = func() *tls.Config { return &tls.Config{} }
	dialer.Install(s)
	s.Net.ReadTimeout = 10 * time.Millisecond

	kafka.CloseAtShutdown(context.WithoutCancel(t.Context()), s)

	_, err = s.Net.Proxy.Dialer.Dial("tcp", silent.Addr().String())
	require.ErrorIs(t, err, os.ErrDeadlineExceeded, "a broker must answer the handshake")
	resolver, ok := s.Net.Proxy.Dialer.(interface {
		DialContext(ctx context.Context, network, address string) (net.Conn, error)
	})
	require.True(t, ok, "Sarama's resolver would use Dial")
	dns, err := resolver.DialContext(t.Context(), "tcp", silent.Addr().String())
	require.NoError(t, err, "a DNS server gets no handshake")
	require.NoError(t, dns.Close())
}
