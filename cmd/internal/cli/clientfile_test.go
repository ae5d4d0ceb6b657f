package cli_test

import (
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"
	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/cmd/clitest"
	"deliverystat/cmd/internal/cli"
	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/kafka/kafkatest"
)

func TestEachCommandWithBrokersTakesAClientFile(t *testing.T) {
	for _, node := range application(t).Leaves(true) {
		has := func(name string) bool {
			return slices.ContainsFunc(node.Flags, func(f *kong.Flag) bool { return f.Name == name })
		}
		require.Equal(t, has("kafka-brokers"), has("kafka-config-file"), node.Path())
	}
}

func TestAHalfWrittenKeytabStaysOutOfTheLog(t *testing.T) {
	dir := t.TempDir()
	kerberos := &sarama.GSSAPIConfig{AuthType: sarama.KRB5_KEYTAB_AUTH, KerberosConfigPath: filepath.Join(dir, "conf"), KeyTabPath: filepath.Join(dir, "keytab")}
	clitest.WriteFile(t, kerberos.KerberosConfigPath, "")
	clitest.WriteFile(t, kerberos.KeyTabPath, "\x05\x02\x00\x00\x00\x40hunter2")
	_, err := sarama.NewKerberosClient(kerberos)
	require.ErrorContains(t, err, "hunter2", "the library no longer quotes keys: remove the redaction")

	var out clitest.Buffer
	logger := command.NewLogger(&out, &config.Common{LogLevel: "info"})
	logger.Warn("waiting for Kafka", "err", err)
	slog.NewLogLogger(logger.Handler(), slog.LevelInfo).Print(err)
	cli.Report(&out, err)

	require.Equal(t, 3, strings.Count(out.String(), "the keytab is incomplete"), out.String())
	require.NotContains(t, out.String(), "hunter2")
}

func TestAClientFileIsAllThatACommandNeeds(t *testing.T) {
	cluster := kafkatest.Start(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "me", "hunter2"))
	broker, path := cluster.ListenAddrs()[0], filepath.Join(t.TempDir(), "client.properties")
	clitest.WriteFile(t, path, "bootstrap.servers="+broker+`
security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="me" password="hunter2";
schema.registry.url=https://registry.test
session.timeout.ms=45000
`)
	succeed := func(args string) clitest.Outcome {
		out := clitest.InvokeWith(t, []string{"DELIVERYSTAT_KAFKA_CONFIG_FILE=" + path}, strings.Fields(args)...)
		require.Zero(t, out.Code, out.Stderr)
		require.Equal(t, 1, strings.Count(out.Stderr, "session.timeout.ms"), out.Stderr)
		require.NotContains(t, out.Stdout+out.Stderr, "hunter2")
		return out
	}
	const create = "topics create --replication-factor=1 --allow-unsafe"

	for _, args := range []string{"topics acls", create + " --dry-run"} {
		for line := range strings.Lines(succeed(args).Stdout) {
			require.Contains(t, line, " --bootstrap-server "+broker+" ")
			require.Contains(t, line, " --command-config "+path+"\n")
		}
	}
	succeed(create)
	succeed("simulate --events=10")
	succeed("dead-letters list")
}
