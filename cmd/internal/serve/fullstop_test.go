package serve_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// The stopped replica "one" stays a member for its session timeout, and so stands for a running one of the earlier release.
// No event arrives after its stop, so the partition is idle.
func TestAProcessorWaitsForTheOthersOnATableOfARelease011OrOlder(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, edit := range map[string]func(*model.CheckpointRow) error{
		"without the added rules": countingtest.DropAddedRules,
		"before the migration":    func(row *model.CheckpointRow) error { return countingtest.Unmigrate(row, 3) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newEndingsRig(t)
			r.serve("--session-timeout=2m")
			clitest.EditCheckpointRows(t, r.cluster.ListenAddrs()[0], edit)

			second, log := r.start("--instance-id=two", "--state-dir="+t.TempDir())
			clitest.Eventually(t, "the replica names the step", func() (string, bool) {
				return log.String(), strings.Contains(log.String(), "still has one (a stopped one leaves after its session timeout): stop all replicas")
			})
			code, readiness := clitest.Get(t, "http://"+second+"/readyz")
			require.Equal(t, http.StatusServiceUnavailable, code)
			require.Regexp(t, `"views_recovered: [^"]*stop all replicas`, readiness)
			require.Regexp(t, `"processors_recovered: [^"]*stop all replicas`, readiness)
			require.True(t, counting.NeedsFullStop(clitest.LastCheckpointRow(t, r.client, 0)))

			// The group has another member from now on, which is of this release.
			first, _ := r.start()
			clitest.AwaitReady(t, first)
			clitest.AwaitReady(t, second)
			require.False(t, counting.NeedsFullStop(clitest.LastCheckpointRow(t, r.client, 0)))
		})
	}
}

func TestTheProbesNameTheCurrentObstacle(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	r := newEndingsRig(t)
	r.serve("--session-timeout=2m")
	clitest.EditCheckpointRows(t, r.cluster.ListenAddrs()[0], countingtest.DropAddedRules)
	admin, _ := r.start("--instance-id=two", "--state-dir="+t.TempDir())
	awaitObstacle := func(text string) {
		for _, probe := range []string{"/startupz", "/readyz"} {
			clitest.Eventually(t, probe+" says "+text, func() (string, bool) {
				_, body := clitest.Get(t, "http://"+admin+probe)
				return body, strings.Contains(body, text)
			})
		}
	}

	awaitObstacle("stop all replicas")
	r.cluster.Close()
	awaitObstacle("waiting for Kafka")
}

// It writes nothing to the table, so the processors need not stop for it.
func TestAnAPIReplicaDoesNotWaitForTheProcessorsOfAnOldTable(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	r := newEndingsRig(t)
	r.serve("--session-timeout=2m")
	clitest.EditCheckpointRows(t, r.cluster.ListenAddrs()[0], countingtest.DropAddedRules)

	admin, _ := r.start("--roles=api", "--instance-id=api", "--state-dir="+t.TempDir())

	clitest.AwaitReady(t, admin)
	require.True(t, counting.NeedsFullStop(clitest.LastCheckpointRow(t, r.client, 0)))
}

func TestTopicsCheckNamesTheStepsOfAnUpgrade(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for release, tt := range map[string]struct {
		edit func(*model.CheckpointRow) error
		how  string
	}{
		"0.11.0": {countingtest.DropAddedRules, "stop all replicas, and start them with this release, because"},
		"0.12.0": {
			func(row *model.CheckpointRow) error { return countingtest.DropSettings(row, "overruled-after-outcome") },
			"restart every replica with these settings, one at a time",
		},
	} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			r := newEndingsRig(t)
			r.serve()
			address := r.cluster.ListenAddrs()[0]
			clitest.EditCheckpointRows(t, address, tt.edit)

			check := clitest.Invoke(t, "topics", "check", "--kafka-brokers="+address, "--allow-unsafe")

			require.Contains(t, check.Stdout, "to apply: "+tt.how, check.Stderr)
			require.Contains(t, check.Stdout, "afterwards: run deliverystat reread, which applies the new rules")
		})
	}
}

// start runs a replica, and returns its admin address and its log.
func (r *endingsRig) start(flags ...string) (admin string, log *clitest.Buffer) {
	admin = clitest.FreeAddress(r.t)
	_, log, _ = clitest.Logged(r.t, r.serveLine(append(flags, "--admin-address="+admin)...)...)
	return admin, log
}
