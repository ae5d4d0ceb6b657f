//go:build e2e

package integrations_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
)

// The route and the commands are those of the guide. Camel is stopped while the service fails, and its next run posts the same record.
func TestTheCamelRoutePostsSafeAndRecentNotifications(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // retries back off for up to a minute
	commands, err := guide.Examples("../../docs/how-to/notify-your-services.md", "camel-run")
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("../../examples/webhook/camel")))
	download, command, _ := strings.Cut(commands[0], "\n")
	maven := exec.CommandContext(t.Context(), "sh", "-c", download)
	maven.Dir = dir
	output, err := maven.CombinedOutput()
	require.NoError(t, err, "%s", output)

	const prefix, topic = "camel-", "camel-delivery-notifications"
	client := harness.Connect(t, harness.SharedBroker(t))
	require.NoError(t, client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: 1}))
	t.Cleanup(func() { require.NoError(t, client.DeleteTopic(context.WithoutCancel(t.Context()), topic)) })
	record := func(delivery, state, member string, age time.Duration) kafka.Record {
		r := notificationRecord(delivery, state, member, age)
		r.Topic = topic
		return r
	}
	const safe = `"safe":true`
	_, err = client.ProduceTransaction(t.Context(), "camel-aborted", false, record("aborted", "raised", safe, 0))
	require.NoError(t, err)
	_, err = client.ProduceTransaction(t.Context(), "camel-committed", true,
		record("old", "raised", safe, 70*time.Minute),
		record("old", "cleared", safe, 65*time.Minute),
		record("doubtful", "raised", `"safe":false`, 0),
		record("doubtful", "cleared", `"safe":false`, 0),
		record("of-0.5.0", "raised", `"backdated":false`, 0),
		record("refused", "raised", safe, 0),
		record("retried", "raised", safe, 50*time.Minute),
		record("배달", "raised", safe, 0))
	require.NoError(t, err)

	var (
		healthy  atomic.Bool
		failures atomic.Int32
	)
	statuses := []int{http.StatusFound, http.StatusUnauthorized, http.StatusNotFound, http.StatusInternalServerError}
	service := startNotifiedService(t, func(name string) int {
		switch {
		case name == "refused raised":
			return http.StatusUnprocessableEntity
		case name == "retried raised" && !healthy.Load():
			return statuses[int(failures.Add(1)-1)%len(statuses)]
		}
		return http.StatusOK
	})
	log := filepath.Join(dir, "camel.log")
	t.Cleanup(func() {
		if t.Failed() {
			harness.KeepLog(t, "camel", log)
		}
	})
	start := func() *process.Process {
		env := []string{"BROKERS=" + harness.SharedBroker(t).Addresses(), "PREFIX=" + prefix, "NOTIFY_URL=" + service.url}
		camel, err := process.Start(log, env, "sh", "-c", `cd "$0" && exec `+command, dir)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, camel.Kill()) })
		return camel
	}

	first := start()
	harness.Eventually(t, "a request has followed each kind of failure", func() (string, bool) {
		require.True(t, first.Running(), "Camel has exited")
		return fmt.Sprint(failures.Load(), " failures"), int(failures.Load()) > len(statuses)
	})
	require.NoError(t, first.Stop(t.Context()))
	service.awaitAccepted("old cleared")

	healthy.Store(true)
	start()
	service.awaitAccepted("old cleared", "retried raised", "배달 raised")
}
