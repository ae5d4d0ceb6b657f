package config_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/cmd/internal/config"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// running returns the configuration of a Kafka client that was created before a file changed.
func running(t *testing.T, k config.Kafka, logger *slog.Logger) *sarama.Config {
	t.Helper()
	client, err := k.Client("test", kafka.Murmur2, logger)
	require.NoError(t, err)
	c := client.Sarama()
	c.Metadata.Retry.Max = 0
	return c
}

func token(t *testing.T, c *sarama.Config) string {
	t.Helper()
	got, err := c.Net.SASL.TokenProvider.Token()
	require.NoError(t, err)
	return got.Token
}

// clientCredentials returns flags for a token endpoint whose tokens name the client secret.
func clientCredentials(t *testing.T, secretFile string, lifeSeconds int) config.Kafka {
	t.Helper()
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, secret, _ := r.BasicAuth()
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"access_token":"for-%s","expires_in":%d}`, secret, lifeSeconds)
	}))
	t.Cleanup(endpoint.Close)
	return config.Kafka{KafkaSASLMechanism: "OAUTHBEARER", KafkaSASLTokenURL: endpoint.URL, KafkaSASLUser: "me", KafkaSASLPasswordFile: secretFile}
}

// shortLife is a token lifetime within the margin in which the OAuth client renews tokens.
const shortLife = 1

func TestARotatedClientSecretIsUsedForTheNextToken(t *testing.T) {
	for life, want := range map[int]string{shortLife: "for-new", 3600: "for-old"} {
		path := file(t, "old\n")
		c := running(t, clientCredentials(t, path, life), slog.New(slog.DiscardHandler))
		require.Equal(t, "for-old", token(t, c))
		require.NoError(t, os.WriteFile(path, []byte("new\n"), 0o600))
		require.Equal(t, want, token(t, c), "tokens live %d s", life)
	}
}

// keyPair returns a self-signed certificate and its key as PEM.
func keyPair(t *testing.T) (cert, key string) {
	t.Helper()
	pair, cert := selfSigned(t)
	der, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	require.NoError(t, err)
	return cert, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

func pemOf(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// registrySees returns a function that sends a request to a schema registry and returns what
// the registry saw of it. Each request has a TLS handshake of its own.
func registrySees(t *testing.T, flags config.SchemaRegistry, logger *slog.Logger, see func(*http.Request) string) func() string {
	t.Helper()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Connection", "close")
		_, _ = fmt.Fprintf(w, "[%q]", see(r))
	}))
	server.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	t.Cleanup(server.Close)
	flags.SchemaRegistryURL, flags.SchemaRegistryCAFile = []string{server.URL}, file(t, pemOf(server.Certificate().Raw))
	client, err := flags.SchemaClient(logger)
	require.NoError(t, err)
	return func() string {
		seen, err := client.Subjects(t.Context())
		require.NoError(t, err)
		return seen[0]
	}
}

func TestABrokenCredentialFileKeepsThePreviousValue(t *testing.T) {
	const secret = "hunter2"
	cert, key := keyPair(t)
	// A credential starts a client on the file at path, and returns what reports the value in use.
	type credential struct {
		content, want string
		start         func(t *testing.T, path string, logger *slog.Logger) func() string
	}
	credentials := map[string]credential{
		"PLAIN password": {secret, secret, func(t *testing.T, path string, logger *slog.Logger) func() string {
			k := config.Kafka{KafkaSASLMechanism: "PLAIN", KafkaSASLUser: "me", KafkaSASLPasswordFile: path}
			client, err := k.Client("test", kafka.Murmur2, logger)
			require.NoError(t, err)
			return func() string { return client.Sarama().Net.SASL.Password }
		}},
		"SCRAM password": {secret, "authenticated", func(t *testing.T, path string, logger *slog.Logger) func() string {
			cluster := kafkatest.Start(t, kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-256", "me", secret))
			c := running(t, config.Kafka{KafkaSASLMechanism: "SCRAM-SHA-256", KafkaSASLUser: "me", KafkaSASLPasswordFile: path}, logger)
			return func() string {
				connected, err := kafka.Connect(cluster.ListenAddrs(), c, "any")
				require.NoError(t, err)
				require.NoError(t, connected.Close())
				return "authenticated"
			}
		}},
		"token": {secret, secret, func(t *testing.T, path string, logger *slog.Logger) func() string {
			c := running(t, config.Kafka{KafkaSASLMechanism: "OAUTHBEARER", KafkaSASLTokenFile: path}, logger)
			return func() string { return token(t, c) }
		}},
		"client secret": {secret, "for-" + secret, func(t *testing.T, path string, logger *slog.Logger) func() string {
			c := running(t, clientCredentials(t, path, shortLife), logger)
			return func() string { return token(t, c) }
		}},
		"client certificate": {cert, cert, func(t *testing.T, path string, logger *slog.Logger) func() string {
			c := running(t, config.Kafka{KafkaTLSCertFile: path, KafkaTLSKeyFile: file(t, key)}, logger)
			return func() string {
				pair, err := kafka.DialerOf(c).TLS().GetClientCertificate(nil)
				require.NoError(t, err)
				return pemOf(pair.Certificate[0])
			}
		}},
		"CA certificates": {cert, "trusted: true", func(t *testing.T, path string, logger *slog.Logger) func() string {
			client, err := (&config.Kafka{KafkaTLSCAFile: path}).Client("test", kafka.Murmur2, logger)
			require.NoError(t, err)
			want := x509.NewCertPool()
			want.AppendCertsFromPEM([]byte(cert))
			return func() string {
				return fmt.Sprint("trusted: ", want.Equal(kafka.DialerOf(client.Sarama()).TLS().RootCAs))
			}
		}},
		"registry password": {secret, secret, func(t *testing.T, path string, logger *slog.Logger) func() string {
			return registrySees(t, config.SchemaRegistry{SchemaRegistryUser: "me", SchemaRegistryPasswordFile: path}, logger, func(r *http.Request) string {
				_, password, _ := r.BasicAuth()
				return password
			})
		}},
		"registry token": {secret, "Bearer " + secret, func(t *testing.T, path string, logger *slog.Logger) func() string {
			return registrySees(t, config.SchemaRegistry{SchemaRegistryTokenFile: path}, logger, func(r *http.Request) string {
				return r.Header.Get("Authorization")
			})
		}},
		"registry client key": {key, cert, func(t *testing.T, path string, logger *slog.Logger) func() string {
			return registrySees(t, config.SchemaRegistry{SchemaRegistryCertFile: file(t, cert), SchemaRegistryKeyFile: path}, logger, func(r *http.Request) string {
				return pemOf(r.TLS.PeerCertificates[0].Raw)
			})
		}},
	}
	for name, c := range credentials {
		for how, breakIt := range map[string]func(string) error{
			"emptied": func(path string) error { return os.Truncate(path, 0) },
			"removed": os.Remove,
		} {
			t.Run(name+" "+how, func(t *testing.T) {
				var log bytes.Buffer
				path := file(t, c.content)
				inUse := c.start(t, path, slog.New(slog.NewTextHandler(&log, nil)))
				require.Equal(t, c.want, inUse())
				require.Empty(t, log.String())

				require.NoError(t, breakIt(path))

				require.Equal(t, c.want, inUse())
				require.Contains(t, log.String(), "level=WARN")
				require.Contains(t, log.String(), path)
				require.NotContains(t, log.String(), secret)
			})
		}
	}
}
