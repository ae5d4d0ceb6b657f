package serve_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestAStartOnOneBrokerLogsTheGivenSettingsAndEachCauseOnce(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Zero(t, clitest.Invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").Code)
	admin := clitest.FreeAddress(t)
	_, stop := clitest.Background(t, "serve", broker, "--allow-unsafe", "--log-format=json",
		"--state-dir="+t.TempDir(), "--http-address=127.0.0.1:0", "--admin-address="+admin)
	clitest.AwaitReady(t, admin)

	status := clitest.Invoke(t, "status", broker)
	served := stop()

	require.Equal(t, 1, status.Code)
	for _, output := range []string{status.Stdout, served.Stderr} {
		require.Equal(t, 1, strings.Count(output, "losing one broker"), output)
		require.Regexp(t, `topic delivery-events has replication factor 1: .*\(likewise [a-z-]+(, [a-z-]+){7}\)`, output)
	}
	var starting struct {
		Settings map[string]string `json:"settings"`
	}
	require.NoError(t, json.Unmarshal([]byte(served.Lines()[0]), &starting))
	require.Equal(t, []string{"admin-address", "allow-unsafe", "http-address", "kafka-brokers", "log-format", "state-dir"},
		slices.Sorted(maps.Keys(starting.Settings)))
}
