package verify_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestExplainNamesAProtectionInEitherOrderOfArrival(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	profile := filepath.Join(t.TempDir(), "profile.yaml")
	clitest.WriteFile(t, profile, "name: scans\nprotect: {DELIVERED: 6h}\n")
	s := clitest.ServeFor(t, "1", "--profile="+profile)
	clitest.Send(t, s.Address,
		clitest.Event("scan-last", "DELIVERED", 2*time.Hour), clitest.Event("scan-last", "DELIVERING", time.Hour),
		clitest.Event("scan-first", "DELIVERING", time.Hour), clitest.Event("scan-first", "DELIVERED", 2*time.Hour))
	s.AwaitCounts(t, map[string]int{"DELIVERED": 2})

	require.Contains(t, clitest.Invoke(t, "explain", s.Broker, "scan-last").Stdout, "a protected outcome overrules this live event")
	require.Contains(t, clitest.Invoke(t, "explain", s.Broker, "scan-first").Stdout, "this outcome is protected, so it overrules DELIVERING")
}
