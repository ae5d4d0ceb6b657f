package clitest

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// CloseByCommand closes a delivery as CANCELLED with the command close.
func (s *Served) CloseByCommand(t *testing.T, id string) {
	t.Helper()
	got := Invoke(t, "close", s.Broker, id, "--status=CANCELLED", "--reason=duplicate")
	require.Equal(t, Outcome{0, id + ": closed as CANCELLED\n", ""}, got)
}

// ExportHeader names the columns of ExportRow.
const ExportHeader = "delivery_id,status,occurred_at\n"

// ExportRow is a row of an export that changed so long ago.
func ExportRow(id, status string, ago time.Duration) string {
	return id + "," + status + "," + time.Now().Add(-ago).UTC().Format(time.RFC3339Nano) + "\n"
}

// Reconcile runs reconcile on an export, without waiting for events in flight.
func (s *Served) Reconcile(t *testing.T, export string, flags ...string) Outcome {
	t.Helper()
	return InvokeWithInput(t, export, append([]string{"reconcile", "-", s.Broker, "--in-flight=0s", "--by=night job"}, flags...)...)
}

// Causes returns "difference cause" by delivery ID, from the output of --output=json.
func Causes(t *testing.T, got Outcome) map[string]string {
	t.Helper()
	var report struct {
		Differences []struct {
			ID                string `json:"delivery_id"`
			Difference, Cause string
		}
	}
	require.NoError(t, json.Unmarshal([]byte(got.Stdout), &report), got.Stdout+got.Stderr)
	all := map[string]string{}
	for _, d := range report.Differences {
		all[d.ID] = d.Difference + " " + d.Cause
	}
	return all
}

// WithFields returns a row of an export with further cells.
func WithFields(row string, cells ...string) string {
	return strings.TrimSuffix(row, "\n") + "," + strings.Join(cells, ",") + "\n"
}
