//go:build e2e

package upgrade_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// The feed goes on while an earlier release runs. Releases since 0.5.0 continue the record of its past. Release 0.4.0
// knows nothing of the record, which is therefore outdated afterwards.
func TestARollingUpgradeAfterARollbackRaisesNoFalseSilence(t *testing.T) {
	t.Parallel()
	forReleasesSince(t, release040, raisesNoFalseSilence)
}

func raisesNoFalseSilence(t *testing.T, release string) {
	previous := binaryOf(t, release)
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		const rolledBack = 6 * time.Hour
		events := scenario.RoundTheClock("P", 3*scenario.Week)
		f.SendBackdated(scenario.Between(events, 3*scenario.Week, rolledBack))
		f.Replica = newReplaceable(f.Deployment, "one", slices.Concat(f.Flags, f.ServeFlags, []string{"--session-timeout=6s", "--allow-unsafe"}))
		replaceBinary(f.Deployment, f.Replica, harness.Binary)
		f.Expect(f.SilenceWarning(f.SourceName, rolledBack))
		before := f.Settled()
		requireVerifiedByPrevious := func() {
			t.Helper()
			for _, command := range [][]string{{"verify"}, {"verify", "--from=events"}, {"warnings", "list"}} {
				result, err := previous.Run(t.Context(), nil, f.Args(command...)...)
				require.NoError(t, err)
				require.Zero(t, result.ExitCode, "%v\n%s%s", command, result.Stdout, result.Stderr)
			}
		}
		requireVerifiedByPrevious()

		replaceBinary(f.Deployment, f.Replica, previous)
		gauge := map[string]int64{} // a topic whose past is unknown has none
		if release != release040 {
			gauge[f.SourceName] = 0
			f.Expect(f.SilenceWarning(f.SourceName, rolledBack))
		} else {
			f.Expect()
		}
		after := f.Settled()
		require.Equal(t, []any{int64(25), before.Counts, before.Closed}, []any{after.Live, after.Counts, after.Closed})
		f.SendBackdated(scenario.Between(events, rolledBack-time.Second, 0))
		f.RequireView(scenario.View{Query: "stuck=true", Path: "[live,stuck_total]"}, "[25,0]")
		requireVerifiedByPrevious()

		seen := harness.Watch(t, f.Replica)
		replaceBinary(f.Deployment, f.Replica, harness.Binary)
		f.Expect()
		f.SendBackdated(scenario.Orders("new", 4, 0, 0, ""))
		f.Expect()
		f.AwaitSilenceGauge(f.Replica, gauge)
		responses := seen.Stop()
		require.NotEmpty(t, responses)
		for _, c := range responses {
			require.Empty(t, c.Warnings)
		}
		f.MustRun([]string{"verify"}, "--from=events")
	})
}
