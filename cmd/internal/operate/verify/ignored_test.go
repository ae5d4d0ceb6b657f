package verify_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestVerifySaysThatAllRecordsWereIgnored(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	profile := "--profile=" + clitest.ProfileWithEvent(t,
		"delivery_id: s.id, status: s.state, occurred_at: s.at, only: {kind: [changed]}")
	s := clitest.ServeFor(t, "3", profile)
	for _, id := range []string{"D-1", "D-2", "D-3", "D-4"} {
		clitest.Send(t, s.Address, clitest.Record{Key: id, Value: `{"kind":"updated","s":{"id":"` + id + `"}}`})
	}
	s.Await(t, "events_ignored")

	verdict, printed, _ := strings.Cut(s.RequireVerified(t, profile), "\n    run: deliverystat ")
	printed, _, _ = strings.Cut(printed, "\n")

	require.Equal(t, "No delivery is counted, because the profile ignores all records.", verdict)
	require.Contains(t, clitest.Invoke(t, strings.Fields(printed)...).Stdout, "events_ignored")
}
