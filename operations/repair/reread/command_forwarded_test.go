package reread_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// The input has each event twice: with a foreign key, which looks like a wrapped one, and as the copy that was counted
// with the wrong field.
func TestRereadCorrectsForwardedEvents(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := &shop{t: t, profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.flags = []string{"--profile=" + s.profile}
	s.setProfile("{delivery_id: id, status: before, occurred_at: at}")
	s.Served = clitest.ServeFor(t, "2", s.flags...)
	at := time.Now().Add(-time.Minute).Format(time.RFC3339)
	for _, id := range []string{"A", "B", "C", "D"} {
		clitest.Send(t, s.Address, clitest.Record{
			Key: `{"order":"O-` + id + `"}`, Value: `{"id":"` + id + `","before":"PICKED_UP","after":"ASSIGNED","at":"` + at + `"}`,
		})
	}
	s.AwaitCounts(t, map[string]int{"PICKED_UP": 4})
	require.Zero(t, s.Stop().Code)
	s.setProfile("{delivery_id: id, status: after, occurred_at: at}")
	s.Served = clitest.ServeInstalled(t, s.Address, s.flags[0], "--accept-new-meaning")
	s.Await(t, "profile_changed")

	got := s.reread()

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "corrected 4 deliveries")
	s.AwaitCounts(t, map[string]int{"ASSIGNED": 4})
	s.awaitState(4, 0)
	s.RequireVerified(t, s.flags...)
	require.Contains(t, s.reread("delivery-events").Stdout, "published 0 events")
}
