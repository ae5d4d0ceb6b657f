package clitest

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

// ServeVersion serves a table of a semantics version. The token "closer" may close deliveries.
func ServeVersion(t *testing.T, version codecs.Rules, partitions int32, flags ...string) *Served {
	t.Helper()
	tokens := filepath.Join(t.TempDir(), "tokens")
	WriteFile(t, tokens, "closer night desk write,close\n")
	return ServeAt(t, TableOfVersion(t, version, partitions, flags...), fmt.Sprint(partitions), append(flags, "--api-token-file="+tokens)...)
}

// TableOfVersion returns the address of a broker with an empty table of a semantics version.
func TableOfVersion(t *testing.T, version codecs.Rules, partitions int32, flags ...string) string {
	t.Helper()
	s := ServeFor(t, fmt.Sprint(partitions), flags...)
	require.Zero(t, s.Stop().Code)
	config := sarama.NewConfig()
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	client, err := sarama.NewClient([]string{s.Address}, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	producer, err := sarama.NewSyncProducerFromClient(client)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	for p := range partitions {
		row := LastCheckpointRow(t, client, p)
		row.Settings = slices.DeleteFunc(row.Settings, func(s codecs.Setting) bool { return s.Name == "rules" })
		if version < codecs.Rules4 {
			row.Settings = slices.DeleteFunc(row.Settings, func(s codecs.Setting) bool { return s.Name == "remember-endings" })
			row.Endings = codecs.Endings{}
			// With the marker of its endings, the table would look as if a rollback had lost them.
			_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: "delivery-endings", Partition: p, Key: sarama.StringEncoder(codecs.ProgressKey)})
			require.NoError(t, err)
		}
		if version > codecs.Rules1 {
			row.Settings = append(row.Settings, codecs.Setting{Name: "rules", Value: strconv.Itoa(int(version))})
		}
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{
			Topic: "latest-delivery-table", Partition: p,
			Key: sarama.StringEncoder(codecs.ProgressKey), Value: sarama.ByteEncoder(codecs.AppendProgress(nil, row)),
		})
		require.NoError(t, err)
	}
	return s.Address
}

// InstallVersion starts a broker with the topics, of one partition, on which a new table gets semantics version 3 or 4.
func InstallVersion(t *testing.T, version codecs.Rules) (address string) {
	t.Helper()
	address = StartBroker(t)
	require.Zero(t, Invoke(t, "topics", "create", "--kafka-brokers="+address, "--partitions=1", "--replication-factor=1").Code)
	if version == codecs.Rules3 {
		admin, err := sarama.NewClusterAdminFromClient(ClientOf(t, address))
		require.NoError(t, err)
		require.NoError(t, admin.DeleteTopic("delivery-endings"))
	}
	return address
}
