package serve_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

func TestANewTableRefusesAnOutdatedProfile(t *testing.T) {
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Zero(t, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1").Code)
	own := filepath.Join(t.TempDir(), "mine.yaml")
	clitest.WriteFile(t, own, "name: mine\nextends: aftership-v2\nevent: {zone: UTC}\n")
	for flag, want := range map[string]string{
		"--profile=aftership-v2":     "the profile aftership-v2 is outdated, because it leaves returned and lost parcels live: set --profile=aftership-v4",
		"--profile=" + own:           `set "extends: aftership-v4" in ` + own,
		"--sources=parcels=easypost": "set parcels=easypost-v2 in --sources",
	} {
		served := clitest.Invoke(t, "serve", broker, flag, "--allow-unsafe", "--state-dir="+t.TempDir(), "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0")
		checked := clitest.Invoke(t, "topics", "check", broker, flag, "--allow-unsafe")

		require.Equal(t, 2, served.Code, served.Stderr)
		require.Contains(t, served.Stderr, want)
		require.Contains(t, checked.Stdout, "note: serve will not start: a new table needs current profiles")
	}
}
