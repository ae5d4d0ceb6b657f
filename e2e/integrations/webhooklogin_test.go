//go:build e2e

package integrations_test

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
)

// The user has only the ACLs that the guide names.
func TestTheWebhookExampleLogsIn(t *testing.T) {
	t.Parallel()
	program := filepath.Join(buildExamples(t), "webhook")
	s := harness.StartSecured(t, time.Hour)
	const topic = "delivery-notifications"
	require.NoError(t, s.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: 1}))
	require.NoError(t, s.Client.CreateUser(t.Context(), "hook", "of hook"))
	require.NoError(t, s.Client.Allow(t.Context(),
		kafka.Permission{User: "hook", Operation: "Read", Kind: "Topic", Name: topic},
		kafka.Permission{User: "hook", Operation: "Read", Kind: "Group", Name: "webhook"}))
	record := notificationRecord("D-1", "raised", `"safe":true`, 0)
	_, err := s.Client.Produce(t.Context(), record)
	require.NoError(t, err)
	service := startNotifiedService(t, func(string) int { return http.StatusOK })
	start := func(password string, flags ...string) (*process.Process, string) {
		log := filepath.Join(t.TempDir(), "webhook.log")
		argv := append([]string{program, "-brokers=" + s.Login, "-user=hook", "-url=" + service.url}, flags...)
		webhook, err := process.Start(log, []string{"KAFKA_PASSWORD=" + password}, argv...)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, webhook.Kill()) })
		return webhook, log
	}
	requireFailure := func(want, password string, flags ...string) {
		webhook, log := start(password, flags...)
		harness.Eventually(t, "the example exits", func() (string, bool) { return "it runs", !webhook.Running() })
		printed, err := os.ReadFile(log)
		require.NoError(t, err)
		require.Contains(t, string(printed), want)
		require.Equal(t, 1, webhook.ExitCode())
	}
	authority := "-ca-file=" + s.WriteFile("authority.pem", s.Authority.PEM)

	requireFailure("failed to verify certificate", "of hook")
	requireFailure("SASL Authentication failed", "wrong", authority)
	start("of hook", authority)

	service.awaitAccepted("D-1 raised")
}
