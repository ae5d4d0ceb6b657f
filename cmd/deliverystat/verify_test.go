package main

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// A warning about skipped or lost records fails verify, but only its own comparison can tell whether events are missing.
func TestVerifyClaimsOnlyTheLossThatItFinds(t *testing.T) {
	t.Parallel()
	counted := created("A", "status", 5)
	for name, test := range map[string]struct {
		skipped        []sent
		stdout, stderr string
	}{
		"duplicates": {counted, "no difference: 5 live and 0 closed deliveries", "deliverystat: no event that was compared is missing from the table"},
		"new events": {created("B", "status", 2), "skipped: ", "deliverystat: events are missing from the table"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 1, oldField)
			sendTo(t, s.address, "orders", counted...)
			s.awaitState(5, 0)
			s.restart(func() {
				sendTo(t, s.address, "orders", test.skipped...)
				s.skipAll("normalize-orders", "orders")
			})
			counts := s.awaitState(5, 0, "events_skipped/offset_reset")
			verify := slices.Concat([]string{"verify", "--from=events", s.broker}, s.flags)

			got := invoke(t, verify...)

			require.Equal(t, 1, got.code)
			require.Contains(t, got.stdout, "warning events_skipped: ")
			require.Contains(t, got.stdout, test.stdout)
			require.Contains(t, got.stderr, test.stderr)

			require.Zero(t, s.repair(counts).code)
			got = invoke(t, verify...)
			require.Zero(t, got.code, got.stdout+got.stderr)
		})
	}
}
