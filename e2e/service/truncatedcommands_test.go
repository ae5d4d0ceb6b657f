//go:build e2e

package service_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

func TestCommandsRaiseNoFalseAlarmAfterATruncation(t *testing.T) {
	t.Parallel()
	s := scenario.NewTruncation(t)
	one := s.Serve("one")
	s.AwaitCurrent(one)
	stop := func() {
		_, err := one.Stop()
		require.NoError(t, err)
	}
	verifyEvents, explainLost := []string{"verify", "--from=events"}, []string{"explain", idIn(scenario.Emptied, 1)}
	const lostNote = "because the input was truncated"

	t.Log("no processor has noticed the loss")
	stop()
	s.LoseRecords()
	s.Send(scenario.Emptied, 5)
	requireOutput(s, verifyEvents, 0, "partly compared: "+s.Events()+"/0 was truncated to an unknown offset")
	requireOutput(s, explainLost, 0, lostNote)

	t.Log("the position stands still")
	require.NoError(t, one.Start())
	s.AwaitCurrent(one)
	harness.AwaitValue(t, one, "/v1/counts", "warnings.#.reason", `["topic_replaced"]`)
	s.MustRun([]string{"warnings", "acknowledge", "events_lost"})
	harness.AwaitWarningTypes(t, one)
	requireOutput(s, verifyEvents, 0, s.Events()+"/0 was truncated, and has the latest event of 5 of 315 rows")
	requireOutput(s, explainLost, 0, lostNote)
	requireOutput(s, []string{"reread"}, 0, "corrected 0 deliveries")

	t.Log("an event is counted between the response and the recount")
	response := countsBody(t, one)
	s.Send(scenario.Shortened, 1)
	s.AwaitCurrent(one)
	undecided := fmt.Sprintf("all CREATED: live %d, recounted %d; closed 0, recounted 0; %s/0 was truncated", s.Live-1, s.Live, s.Events())
	verifyOld := verifyResponse(t, response)
	requireOutput(s, verifyOld, 0, undecided)
	require.Regexp(t, `^The result is undecided: a response differs`, s.Run(verifyOld).Stdout)

	t.Log("unprocessed events below the position are not skipped events")
	stop()
	s.Send(scenario.Shortened, 7)
	s.MustRun(verifyEvents)
	require.NoError(t, one.Start())

	t.Log("the partitions outgrow their positions")
	s.Send(scenario.Emptied, 400)
	s.Send(scenario.Shortened, 400)
	s.AwaitCurrent(one)
	requireOutput(s, verifyEvents, 0, s.Events()+"/0 was truncated, and has the latest event of 405 of 715 rows")
	requireOutput(s, explainLost, 0, lostNote)
	requireOutput(s, []string{"reread"}, 0, "corrected 0 deliveries")

	t.Log("whatever has lost nothing is compared again")
	later := idIn(scenario.Emptied, 10_000) // beyond the IDs that were sent
	s.Produce(s.RecordWith(later, "CREATED", -5))
	s.Live++
	s.AwaitCurrent(one)
	requireOutput(s, []string{"explain", later}, 0, "the table agrees")
	wrong := strings.Replace(countsBody(t, one), fmt.Sprint(`"CREATED":`, s.Live), `"CREATED":3`, 1)
	requireOutput(s, verifyResponse(t, wrong), 1, fmt.Sprint("all CREATED: live 3, recounted ", s.Live))
}

func requireOutput(s *scenario.Truncation, command []string, exitCode int, text string) {
	s.T.Helper()
	got := s.Run(command)
	require.Equal(s.T, exitCode, got.ExitCode, "%v\n%s%s", command, got.Stdout, got.Stderr)
	require.Contains(s.T, got.Stdout, text)
}

func countsBody(t *testing.T, r *replica.Replica) string {
	t.Helper()
	response, err := r.Get(t.Context(), "/v1/counts")
	require.NoError(t, err)
	return string(response.Body)
}

// verifyResponse returns the command that verifies a replica which always sends one response.
func verifyResponse(t *testing.T, response string) []string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, response) // verify reports a broken connection
	}))
	t.Cleanup(server.Close)
	return []string{"verify", "--url=" + server.URL}
}
