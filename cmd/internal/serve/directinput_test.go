package serve_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

func TestServeSaysThatADirectInputMapsNoAttributes(t *testing.T) {
	profile := filepath.Join(t.TempDir(), "mine.yaml")
	clitest.WriteFile(t, profile, "name: mine\nextends: built-in\nattributes: {courier: rider}\n")

	// The broker has no topics, so serve exits after its warnings.
	got := clitest.Invoke(t, "serve", "--kafka-brokers="+kafkatest.StartBroker(t), "--profile="+profile, "--instance-id=one",
		"--state-dir="+t.TempDir(), "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0")

	require.Contains(t, got.Stderr, "attributes has no effect on a direct input")
}
