//go:build e2e

package integrations_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/process"
)

// The example is killed while its receiver fails, and its next run posts the same notification.
func TestTheWebhookExampleLosesNoNotification(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // consumers are killed, and their sessions must expire
	bin := buildExamples(t)
	d := harness.Install(t)
	d.CreateTopics("--notify")
	harness.AwaitReady(t, d.Serve("one", "--notify", "--notify-delay=0s"))

	var (
		healthy  atomic.Bool
		failures atomic.Int32
		mu       sync.Mutex
		accepted []string
	)
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var n map[string]any
		if err := json.NewDecoder(r.Body).Decode(&n); err != nil || !healthy.Load() {
			failures.Add(1)
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		accepted = append(accepted, fmt.Sprint(n["delivery_id"], " ", n["state"]))
	}))
	t.Cleanup(receiver.Close)
	requireAccepted := func(want ...string) {
		harness.Eventually(t, fmt.Sprint("the receiver has accepted ", want), func() (string, bool) {
			mu.Lock()
			defer mu.Unlock()
			return fmt.Sprint(accepted), slices.Equal(want, accepted)
		})
	}
	log := filepath.Join(d.Dir, "webhook.log")
	startWebhook := func() *process.Process {
		webhook, err := process.Start(log, nil, filepath.Join(bin, "webhook"), "-brokers="+d.Cluster.Addresses(), "-topic-prefix="+d.Prefix, "-url="+receiver.URL)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, webhook.Kill()) })
		return webhook
	}
	awaitLog := func(what string, holds func(log string) bool) {
		harness.Eventually(t, what, func() (string, bool) {
			out, err := os.ReadFile(log)
			require.NoError(t, err)
			return string(out), holds(string(out))
		})
	}

	// All events are over 20 minutes old, so the input does not hold the clock back.
	first := startWebhook()
	d.Produce(d.RecordInRegion("old", "CREATED", "seoul", time.Now().Add(-time.Hour)))
	awaitLog("the backdated notification", func(log string) bool { return strings.Contains(log, "old stuck raised: time_in_status (backdated)\n") })
	d.Produce(d.RecordInRegion("new", "CREATED", "seoul", time.Now().Add(-30*time.Minute+5*time.Second)))
	awaitLog("retries for longer than Goka's commit interval", func(string) bool { return failures.Load() >= 6 })
	require.NoError(t, first.Kill())

	healthy.Store(true)
	second := startWebhook()
	requireAccepted("new raised")
	d.Produce(d.RecordInRegion("new", "DELIVERED", "seoul", time.Now().Add(-25*time.Minute)))
	requireAccepted("new raised", "new cleared")
	require.NoError(t, second.Stop(t.Context()))
	require.Zero(t, second.ExitCode())
}
