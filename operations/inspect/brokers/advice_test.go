package brokers_test

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/operations/inspect/brokers"
)

// A connection error names the flag that is wrong.
func TestAFailedConnectionNamesTheFlag(t *testing.T) {
	t.Parallel()
	example := httptest.NewTLSServer(http.NotFoundHandler())
	certificates := example.TLS.Certificates
	example.Close()
	closed, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, closed.Close())
	withTLS := func(c *sarama.Config) { c.Net.TLS.Enable = true }
	trusting := func(c *sarama.Config) {
		c.Net.TLS.Enable, c.Net.TLS.Config = true, &tls.Config{RootCAs: x509.NewCertPool()}
		c.Net.TLS.Config.RootCAs.AddCert(example.Certificate())
	}
	withLogin := func(c *sarama.Config) {
		c.Net.SASL.Enable, c.Net.SASL.User, c.Net.SASL.Password = true, "me", "wrong"
		c.Net.SASL.Mechanism = sarama.SASLTypePlaintext
	}
	for name, test := range map[string]struct {
		broker string
		tune   func(*sarama.Config)
		names  string
	}{
		"nobody listens":        {closed.Addr().String(), nil, "check --kafka-brokers"},
		"plain text to TLS":     {kafkatest.StartBroker(t, kfake.TLS(&tls.Config{Certificates: certificates})), nil, "it may require TLS (--kafka-tls-enable"},
		"an unknown authority":  {kafkatest.StartBroker(t, kfake.TLS(&tls.Config{Certificates: certificates})), withTLS, "set --kafka-tls-ca-file to the CA certificate"},
		"no client certificate": {kafkatest.StartBroker(t, kfake.TLS(&tls.Config{Certificates: certificates, ClientAuth: tls.RequireAnyClientCert, MaxVersion: tls.VersionTLS12})), trusting, "may require a client certificate"}, //nolint:gosec // G402: in TLS 1.3 the alert races with the first request
		"a wrong password":      {kafkatest.StartBroker(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "me", "right")), withLogin, "authentication failed (--kafka-sasl-mechanism"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := brokers.Connect(t.Context(), kafka.ClientConfig{Brokers: []string{test.broker}, ClientID: "test", Tune: test.tune}, slog.New(slog.DiscardHandler))

			require.ErrorContains(t, err, test.names)
		})
	}
}

func TestAFailedConnectionNamesTheProperty(t *testing.T) {
	t.Parallel()
	cluster := kafkatest.Start(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "me", "right"))
	cluster.ControlKey(kmsg.SASLHandshake.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.SASLHandshakeResponse)
		response.ErrorCode = kerr.UnsupportedSaslMechanism.Code
		return response, nil, true
	})

	_, err := brokers.Connect(t.Context(), kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test", PropertiesFile: "client.properties", Tune: func(c *sarama.Config) {
		c.Net.SASL.Enable, c.Net.SASL.User, c.Net.SASL.Password, c.Net.SASL.Mechanism = true, "me", "right", sarama.SASLTypePlaintext
	}}, slog.New(slog.DiscardHandler))

	require.ErrorContains(t, err, "the broker may not offer PLAIN at this address")
	require.ErrorContains(t, err, "in client.properties, which these flags override, check sasl.mechanism")
}
