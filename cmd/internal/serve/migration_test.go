package serve_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

const notMigrated = "stop all replicas, and start the processors of this release, which migrates the table"

// newUnmigratedRig returns a stopped deployment whose table has one delivery, and no endings topic.
func newUnmigratedRig(t *testing.T, version int) *endingsRig {
	t.Helper()
	r := newEndingsRig(t)
	r.serve()
	clitest.Unmigrate(t, r.cluster.ListenAddrs()[0], version)
	return r
}

func TestAMigrationIsRefusedBeforeAnyChange(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	r := newUnmigratedRig(t, 1)

	require.Zero(t, r.repair(r.refusal()).Code)
	require.Contains(t, r.refusal("--abandon-after=100h", "--accept-new-meaning"),
		`the table must be migrated with its own settings, but abandon-after is "168h0m0s" in the table but "100h0m0s" in the configuration`)

	r.serve()
	r.serve("--abandon-after=100h", "--accept-new-meaning")
}

func TestOnlyProcessorsUseATableBeforeItsMigration(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	r := newUnmigratedRig(t, 3)
	require.Zero(t, r.repair(r.refusal()).Code)
	export := clitest.ExportHeader + clitest.ExportRow("D-1", "DELIVERED", time.Second)
	for _, command := range [][]string{
		{"verify"},
		{"explain", "D-1"},
		{"status"},
		{"reread"},
		{"reconcile", "-", "--apply"},
		{"import", "-"},
		{"close", "D-1", "--status=FAILED", "--reason=test"},
		{"remove", "D-1", "--reason=test"},
	} {
		got := clitest.InvokeWithInput(t, export, append(command, r.broker)...)
		require.NotZero(t, got.Code, command)
		require.Contains(t, got.Stdout+got.Stderr, notMigrated, command)
	}
	admin := clitest.FreeAddress(t)
	_, log, _ := clitest.Logged(t, r.serveLine("--roles=api", "--instance-id=api", "--state-dir="+t.TempDir(), "--admin-address="+admin)...)
	clitest.Eventually(t, "the API replica says why it is not ready", func() (string, bool) {
		return log.String(), strings.Contains(log.String(), notMigrated)
	})
	code, _ := clitest.Get(t, "http://"+admin+"/readyz")
	require.Equal(t, http.StatusServiceUnavailable, code)

	r.serve()

	clitest.AwaitReady(t, admin)
	require.Zero(t, clitest.Invoke(t, "verify", r.broker).Code)
}
