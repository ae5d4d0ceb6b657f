package serve_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// serveWithLiveReturned evicts the delivery "returned" while RETURNED is terminal, and then makes that status live. It
// returns the flag of the new profile, and what topics check has said about it.
func serveWithLiveReturned(t *testing.T) (s *clitest.Served, profile, plan string) {
	t.Helper()
	s = clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.OldEvent("returned", "RETURNED", 3*clitest.Day))
	s.EvictUntilToday(t, "returned")
	require.Zero(t, s.Stop().Code)
	file := filepath.Join(t.TempDir(), "profile.yaml")
	clitest.WriteFile(t, file, `name: reshipping
lifecycle: [{name: CREATED}, {name: ASSIGNED}, {name: PICKUP_REQUESTED}, {name: PICKED_UP}, {name: DELIVERING}, {name: RETURNING},
  {name: DELIVERED, terminal: true}, {name: CANCELLED, terminal: true}, {name: RETURNED}, {name: FAILED, terminal: true}]
aliases: {IN_TRANSIT: DELIVERING}`)
	profile = "--profile=" + file
	check := clitest.Invoke(t, "topics", "check", s.Broker, "--allow-unsafe", profile)
	require.Zero(t, check.Code, check.Stderr)
	return clitest.ServeAt(t, s.Address, "1", profile, "--accept-new-meaning"), profile, check.Stdout
}

func TestThePrescribedRereadRestoresDeliveriesThatWereEvictedTooEarly(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, profile, plan := serveWithLiveReturned(t)
	require.Contains(t, plan, "note: effect: closed deliveries in RETURNED reopen, unless they were evicted\n")
	require.Equal(t, 1, clitest.Invoke(t, "verify", s.Broker, "--from=events", profile).Code)
	require.Contains(t, clitest.Invoke(t, "explain", s.Broker, "returned", profile).Stdout, "its outcome is not terminal")

	printed := regexp.MustCompile(`afterwards: run deliverystat ([^,]+),`).FindStringSubmatch(plan)
	got := clitest.Invoke(t, append(strings.Fields(printed[1]), s.Broker, profile)...)

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "  returned: not counted -> RETURNED\n")
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "RETURNED": 1})
	s.RequireVerified(t, profile)
}

func TestReconcileRestoresDeliveriesThatWereEvictedTooEarly(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, profile, _ := serveWithLiveReturned(t)

	got := s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("today", "CREATED", time.Minute)+clitest.ExportRow("returned", "RETURNED", 3*clitest.Day), "--as-of=now", "--apply", profile)

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "RETURNED": 1})
}

func TestReconcileKnowsThatAbandonedDeliveriesStaySo(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	// Abandoned two days ago. One day ago is the edge of the closed counts, which moves in steps.
	clitest.Send(t, s.Address, clitest.OldEvent("silent", "PICKED_UP", 9*clitest.Day), clitest.Event("today", "CREATED", time.Minute))
	s.AwaitCounts(t, map[string]int{"CREATED": 1})
	require.Zero(t, s.Stop().Code)
	s = clitest.ServeAt(t, s.Address, "1", "--abandon-after=240h")
	require.Equal(t, "ABANDONED", s.DeliveryField(t, "silent", "status"))

	got := s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("today", "CREATED", time.Minute), "--as-of=now")

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
}
