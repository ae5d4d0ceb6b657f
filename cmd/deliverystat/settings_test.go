package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// serveWithLiveFailed evicts the delivery "failed" while FAILED is terminal, and then makes that status live. It
// returns the flag of the new profile, and what topics check has said about it.
func serveWithLiveFailed(t *testing.T) (s *served, profile, plan string) {
	t.Helper()
	s = serveFor(t, "1")
	send(t, s.address, old("failed", "FAILED", 3*day))
	s.evictUntilToday(t, "failed")
	require.Zero(t, s.stop().code)
	file := filepath.Join(t.TempDir(), "profile.yaml")
	write(t, file, `name: retries
lifecycle: [{name: CREATED}, {name: ASSIGNED}, {name: PICKUP_REQUESTED}, {name: PICKED_UP}, {name: DELIVERING}, {name: RETURNING},
  {name: DELIVERED, terminal: true}, {name: CANCELLED, terminal: true}, {name: RETURNED, terminal: true}, {name: FAILED}]
aliases: {IN_TRANSIT: DELIVERING}`)
	profile = "--profile=" + file
	check := invoke(t, "topics", "check", s.broker, "--allow-unsafe", profile)
	require.Zero(t, check.code, check.stderr)
	return serveAt(t, s.address, "1", profile, "--accept-new-meaning"), profile, check.stdout
}

func TestThePrescribedRereadRestoresDeliveriesThatWereEvictedTooEarly(t *testing.T) {
	t.Parallel()
	s, profile, plan := serveWithLiveFailed(t)
	require.Contains(t, plan, "note: effect: closed deliveries in FAILED reopen, unless they were evicted\n")
	require.Equal(t, 1, invoke(t, "verify", s.broker, "--from=events", profile).code)
	require.Contains(t, invoke(t, "explain", s.broker, "failed", profile).stdout, "its outcome is not terminal")

	printed := regexp.MustCompile(`afterwards: run deliverystat ([^,]+),`).FindStringSubmatch(plan)
	got := invoke(t, append(strings.Fields(printed[1]), s.broker, profile)...)

	require.Zero(t, got.code, got.stderr)
	require.Contains(t, got.stdout, "  failed: not counted -> FAILED\n")
	s.awaitCounts(t, map[string]int{"CREATED": 1, "FAILED": 1})
	s.requireVerified(t, profile)
}

func TestReconcileRestoresDeliveriesThatWereEvictedTooEarly(t *testing.T) {
	t.Parallel()
	s, profile, _ := serveWithLiveFailed(t)

	got := s.reconcile(t, exportHeader+exported("today", "CREATED", time.Minute)+exported("failed", "FAILED", 3*day), "--as-of=now", "--apply", profile)

	require.Zero(t, got.code, got.stdout+got.stderr)
	s.awaitCounts(t, map[string]int{"CREATED": 1, "FAILED": 1})
}

func TestReconcileKnowsThatAbandonedDeliveriesStaySo(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1")
	// Abandoned two days ago. One day ago is the edge of the closed counts, which moves in steps.
	send(t, s.address, old("silent", "PICKED_UP", 9*day), event("today", "CREATED", time.Minute))
	s.awaitCounts(t, map[string]int{"CREATED": 1})
	require.Zero(t, s.stop().code)
	s = serveAt(t, s.address, "1", "--abandon-after=240h")
	require.Equal(t, "ABANDONED", s.deliveryField(t, "silent", "status"))

	got := s.reconcile(t, exportHeader+exported("today", "CREATED", time.Minute), "--as-of=now")

	require.Zero(t, got.code, got.stdout+got.stderr)
}
