package harness

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

// RequireZeroMetrics requires that r exports each metric, and that all its series are 0.
func RequireZeroMetrics(t *testing.T, r *replica.Replica, names ...string) {
	t.Helper()
	for _, name := range names {
		Eventually(t, "replica "+r.Name+" exports "+name, func() (string, bool) {
			m, err := r.Metrics(t.Context())
			require.NoError(t, err)
			exported := false
			for series, value := range m {
				if family, _, _ := strings.Cut(series, "{"); family == name {
					require.Zero(t, value, series)
					exported = true
				}
			}
			return "no series", exported
		})
	}
}

// RequireNoMessage requires that output has none of the messages, where no value shows the same.
// It fails for a message that the binary lacks, so a rewording cannot defeat the check.
func RequireNoMessage(t *testing.T, output string, messages ...string) {
	t.Helper()
	program, err := os.ReadFile(string(Binary))
	require.NoError(t, err)
	for _, message := range messages {
		require.True(t, bytes.Contains(program, []byte(message)), "the binary has no message %q: update the test", message)
		require.NotContains(t, output, message)
	}
}

// FullLog returns all that a replica has logged.
func FullLog(t *testing.T, r *replica.Replica) string {
	t.Helper()
	log, err := os.ReadFile(r.LogFile())
	require.NoError(t, err)
	return string(log)
}
