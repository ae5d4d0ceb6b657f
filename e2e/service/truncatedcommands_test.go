//go:build e2e

package service_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

func TestCommandsRaiseNoFalseAlarmAfterATruncation(t *testing.T) {
	t.Parallel()
	s := scenario.NewTruncation(t)
	one := s.Serve("one")
	s.AwaitCurrent(one)
	s.LoseRecords()
	s.Send(scenario.Emptied, 5)
	s.Send(scenario.Shortened, 3)
	s.AwaitCurrent(one)
	harness.AwaitValue(t, one, "/v1/counts", "warnings.#.reason", `["topic_replaced"]`)
	s.MustRun([]string{"warnings", "acknowledge", "events_lost"})
	harness.AwaitWarningTypes(t, one)
	requireLossIsNoDifference(t, s, "5 of 315 rows")
	s.MustRun([]string{"verify", "--url=http://" + one.HTTP})

	t.Log("an event is counted between the response and the recount")
	earlier, err := one.Get(t.Context(), "/v1/counts")
	require.NoError(t, err)
	s.Send(scenario.Shortened, 1)
	s.AwaitCurrent(one)
	delayed := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(earlier.Body) // verify reports a broken connection
	}))
	defer delayed.Close()
	undecided := s.Run([]string{"verify", "--url=" + delayed.URL})
	require.Equal(t, 2, undecided.ExitCode, undecided.Stdout)
	require.Contains(t, undecided.Stderr, s.Events()+" was truncated")
	s.MustRun([]string{"verify"})

	t.Log("unprocessed events below the position are not skipped events")
	_, err = one.Stop()
	require.NoError(t, err)
	s.Send(scenario.Shortened, 7)
	s.MustRun([]string{"verify", "--from=events"})
	require.NoError(t, one.Start())

	t.Log("the partitions outgrow their positions")
	s.Send(scenario.Emptied, 400)
	s.Send(scenario.Shortened, 400)
	s.AwaitCurrent(one)
	requireLossIsNoDifference(t, s, "405 of 715 rows")
	s.AwaitCurrent(one)
}

// requireLossIsNoDifference requires that the commands which read the input name the truncation, and neither fail nor
// correct anything. confirmed says how many rows of the emptied partition still have their event.
func requireLossIsNoDifference(t *testing.T, s *scenario.Truncation, confirmed string) {
	t.Helper()
	lost := "D-1"
	for n := 2; s.RecordWith(lost, "CREATED", 0).Partition != scenario.Emptied; n++ {
		lost = fmt.Sprint("D-", n)
	}
	for want, command := range map[string][]string{
		"partly compared: " + s.Events() + "/0 was truncated, and has the latest event of " + confirmed: {"verify", "--from=events"},

		"note: the input was truncated": {"explain", lost},
		"corrected 0 deliveries":        {"reread"},
	} {
		got := s.Run(command)
		require.Zero(t, got.ExitCode, "%v\n%s%s", command, got.Stdout, got.Stderr)
		require.Contains(t, got.Stdout, want)
	}
}
