package config_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"math/big"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/cmd/internal/config"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// reach connects to a broker as the flags in k say.
func reach(t *testing.T, k config.Kafka) error {
	t.Helper()
	client, err := k.Client("test", kafka.Murmur2, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	c := client.Sarama()
	c.Metadata.Retry.Max = 0
	connected, err := kafka.Connect(client.Brokers, c, "any")
	if err != nil {
		return err
	}
	return connected.Close()
}

func TestLogin(t *testing.T) {
	for _, mechanism := range []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"} {
		t.Run(mechanism, func(t *testing.T) {
			cluster := kafkatest.Start(t, kfake.EnableSASL(), kfake.Superuser(mechanism, "me", "hunter2"))
			k := config.Kafka{
				KafkaBrokers: cluster.ListenAddrs(), KafkaSASLMechanism: mechanism,
				KafkaSASLUser: "me", KafkaSASLPasswordFile: file(t, "hunter2\n"),
			}

			require.NoError(t, reach(t, k))

			k.KafkaSASLPasswordFile = file(t, "hunter3\n")
			require.Error(t, reach(t, k))
		})
	}
}

// A configuration that was made before takes the password of the day.
func TestAChangedPasswordIsReadAtTheNextLogin(t *testing.T) {
	cluster := kafkatest.Start(t, kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", "me", "hunter2"))
	k := config.Kafka{
		KafkaBrokers: cluster.ListenAddrs(), KafkaSASLMechanism: "SCRAM-SHA-512",
		KafkaSASLUser: "me", KafkaSASLPasswordFile: file(t, "of yesterday\n"),
	}
	client, err := k.Client("test", kafka.Murmur2, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	c := client.Sarama()
	c.Metadata.Retry.Max = 0
	require.NoError(t, os.WriteFile(k.KafkaSASLPasswordFile, []byte("hunter2\n"), 0o600))

	connected, err := kafka.Connect(client.Brokers, c, "any")

	require.NoError(t, err)
	require.NoError(t, connected.Close())
}

// While a file cannot be read, what was read before stays in use.
func TestAFileThatIsGoneDoesNoHarm(t *testing.T) {
	k := config.Kafka{
		KafkaBrokers: []string{"localhost:9092"}, KafkaSASLMechanism: "PLAIN",
		KafkaSASLUser: "me", KafkaSASLPasswordFile: file(t, "first\n"),
	}
	client, err := k.Client("test", kafka.Murmur2, slog.New(slog.DiscardHandler))
	require.NoError(t, err)

	require.NoError(t, os.WriteFile(k.KafkaSASLPasswordFile, []byte("second\n"), 0o600))
	require.Equal(t, "second", client.Sarama().Net.SASL.Password)
	require.NoError(t, os.Remove(k.KafkaSASLPasswordFile))
	require.Equal(t, "second", client.Sarama().Net.SASL.Password)
}

func TestATokenIsReadAtEachLogin(t *testing.T) {
	k := config.Kafka{KafkaBrokers: []string{"localhost:9092"}, KafkaSASLMechanism: "OAUTHBEARER", KafkaSASLTokenFile: file(t, "first\n")}
	client, err := k.Client("test", kafka.Murmur2, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	tokens := client.Sarama().Net.SASL.TokenProvider

	for _, want := range []string{"first", "second"} {
		require.NoError(t, os.WriteFile(k.KafkaSASLTokenFile, []byte(want+"\n"), 0o600))
		got, err := tokens.Token()
		require.NoError(t, err)
		require.Equal(t, want, got.Token)
	}
}

func TestSettingsOfALoginGoTogether(t *testing.T) {
	for want, k := range map[string]config.Kafka{
		"": {KafkaSASLMechanism: "OAUTHBEARER", KafkaSASLTokenURL: "https://id/token", KafkaSASLUser: "me", KafkaSASLPasswordFile: file(t, "secret")},
		"kafka-sasl-user: required for PLAIN, SCRAM and":                                                      {KafkaSASLMechanism: "PLAIN", KafkaSASLPasswordFile: "f"},
		"kafka-sasl-password-file: required for PLAIN, SCRAM and":                                             {KafkaSASLMechanism: "OAUTHBEARER", KafkaSASLTokenFile: "f", KafkaSASLPasswordFile: "f"},
		"kafka-sasl-token-url: OAUTHBEARER requires either --kafka-sasl-token-file or --kafka-sasl-token-url": {KafkaSASLMechanism: "OAUTHBEARER"},
		"kafka-sasl-token-url: want https (http only on loopback)":                                            {KafkaSASLMechanism: "OAUTHBEARER", KafkaSASLTokenURL: "http://id/token", KafkaSASLUser: "me", KafkaSASLPasswordFile: "f"},
		"kafka-sasl-mechanism: must be OAUTHBEARER":                                                           {KafkaSASLTokenFile: "f"},
	} {
		k.KafkaBrokers = []string{"localhost:9092"}
		problems := &config.Problems{}

		k.Check(problems)

		if want == "" {
			require.NoError(t, problems.Err())
			continue
		}
		require.ErrorContains(t, problems.Err(), want)
	}
}

// The broker's certificate is signed by itself, so that it is trusted only
// where it is given as an authority.
func TestTLS(t *testing.T) {
	certificate, authority := selfSigned(t)
	cluster := kafkatest.Start(t, kfake.TLS(&tls.Config{Certificates: []tls.Certificate{certificate}}))

	require.NoError(t, reach(t, config.Kafka{KafkaBrokers: cluster.ListenAddrs(), KafkaTLSCAFile: file(t, authority)}))
	require.Error(t, reach(t, config.Kafka{KafkaBrokers: cluster.ListenAddrs(), KafkaTLSEnable: true}))
	require.Error(t, reach(t, config.Kafka{KafkaBrokers: cluster.ListenAddrs()}))
}

func TestFilesThatCanNotBeUsedAreNamed(t *testing.T) {
	for want, k := range map[string]config.Kafka{
		"--kafka-tls-ca-file: open /none":          {KafkaTLSCAFile: "/none"},
		"--kafka-tls-ca-file: no PEM certificate":  {KafkaTLSCAFile: file(t, "hello")},
		"--kafka-tls-cert-file: open /none":        {KafkaTLSCertFile: "/none", KafkaTLSKeyFile: "/none"},
		"--kafka-sasl-password-file: reading secr": {KafkaSASLMechanism: "PLAIN", KafkaSASLPasswordFile: "/none"},
		"--kafka-sasl-token-file: reading secret":  {KafkaSASLMechanism: "OAUTHBEARER", KafkaSASLTokenFile: "/none"},
	} {
		_, err := k.Client("test", kafka.Murmur2, slog.New(slog.DiscardHandler))
		require.ErrorContains(t, err, want)
	}
}

func selfSigned(t *testing.T) (tls.Certificate, string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key},
		string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}
