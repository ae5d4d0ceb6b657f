package config_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"sync/atomic"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/cmd/internal/config"
	"deliverystat/kafka/kafkatest"
)

// A server gets the certificate of another CA. A running client must refuse it until the CA file is replaced too.
func TestARunningClientTrustsARenewedCA(t *testing.T) {
	quiet := slog.New(slog.DiscardHandler)
	// Each returns a function that makes a request on a new connection.
	clients := map[string]func(t *testing.T, server *tls.Config, caFile string) func() error{
		"Kafka": func(t *testing.T, server *tls.Config, caFile string) func() error {
			cluster := kafkatest.Start(t, kfake.TLS(server))
			c := running(t, config.Kafka{KafkaTLSCAFile: caFile}, quiet)
			return func() error {
				client, err := sarama.NewClient(cluster.ListenAddrs(), withMetadata(c))
				if err != nil {
					return err
				}
				return client.Close()
			}
		},
		"schema registry": func(t *testing.T, server *tls.Config, caFile string) func() error {
			registry := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Connection", "close")
				_, _ = fmt.Fprint(w, "[]")
			}))
			registry.TLS, registry.Config.ErrorLog = server, slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
			registry.StartTLS()
			t.Cleanup(registry.Close)
			client, err := (&config.SchemaRegistry{SchemaRegistryURL: []string{registry.URL}, SchemaRegistryCAFile: caFile}).SchemaClient(quiet)
			require.NoError(t, err)
			return func() error {
				_, err := client.Subjects(t.Context())
				return err
			}
		},
	}
	for name, start := range clients {
		t.Run(name, func(t *testing.T) {
			var current atomic.Pointer[tls.Config]
			renew := func() (ca string) {
				pair, ca := selfSigned(t)
				current.Store(&tls.Config{Certificates: []tls.Certificate{pair}})
				return ca
			}
			caFile := file(t, renew())
			request := start(t, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return current.Load(), nil }}, caFile)
			require.NoError(t, request())

			renewed := renew()
			require.ErrorAs(t, request(), new(x509.UnknownAuthorityError))

			require.NoError(t, os.WriteFile(caFile, []byte(renewed), 0o600))
			require.NoError(t, request())
		})
	}
}

// withMetadata makes a new client connect at once.
func withMetadata(c *sarama.Config) *sarama.Config {
	c.Metadata.Full = true
	return c
}
