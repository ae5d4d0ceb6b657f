package clitest

import (
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	local "deliverystat/e2e/process"
)

// FreeAddress returns an address on which nobody listens.
func FreeAddress(t *testing.T) string {
	t.Helper()
	ports, err := local.FreePorts(1)
	require.NoError(t, err)
	return fmt.Sprintf("127.0.0.1:%d", ports[0])
}

// Get sends a GET to a server of the test; code is 0 if it does not respond.
func Get(t *testing.T, url string) (code int, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	require.NoError(t, err)
	return Respond(t, request)
}

// Respond is Get for any request.
func Respond(t *testing.T, request *http.Request) (code int, body string) {
	t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { require.NoError(t, response.Body.Close()) }()
	b, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, string(b)
}

// Eventually waits for a condition, and fails with the last state seen.
func Eventually(t *testing.T, what string, probe func() (state string, ok bool)) {
	t.Helper()
	deadline := time.NewTimer(patience)
	defer deadline.Stop()
	for began := time.Now(); ; {
		state, ok := probe()
		if ok {
			return
		}
		// The pause grows, because some probes run a whole command.
		pause := min(max(time.Since(began)/5, 20*time.Millisecond), 250*time.Millisecond)
		select {
		case <-time.After(pause):
		case <-deadline.C:
			t.Fatalf("%s: not within %v; last seen: %s", what, patience, state)
		}
	}
}

// AwaitReady waits until the replica with this admin address is ready.
func AwaitReady(t *testing.T, admin string) {
	t.Helper()
	Eventually(t, "ready", func() (string, bool) {
		code, body := Get(t, "http://"+admin+"/readyz")
		return body, code == http.StatusOK
	})
}
