//go:build e2e

package upgrade_test

import (
	"slices"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// unmigrated are the releases 0.1.0 to 0.3.0, whose captured tables have the semantics versions 1 to 3.
var unmigrated = []string{"0b679f4", "02ee008", "3375c1c"}

// changedByMigration has, by release and installation, how the totals change. Version 1 has counted the statuses
// "Delivered" and "CANCELED" as UNKNOWN. The changelog states that change.
var changedByMigration = map[string][]string{
	"0b679f4/shop-": {
		"counts.counts.UNKNOWN was 14 and is 12", "counts.live was 100 and is 98",
		"counts.closed.DELIVERED was 12 and is 13", "counts.closed.CANCELLED was 0 and is 1",
	},
}

// withAllDeliveries are the other paths whose responses repeat the totals.
var withAllDeliveries = []string{"counts?by=region", "counts?by=service", "deliveries?older_than=1s"}

// migrates requires that the first start keeps the responses, and that reread then makes the table agree with its events.
func (in *installation) migrates(d *harness.Deployment, release string) {
	t := d.T
	d.CreateTopics()
	// The first new record of the history would expire the captured ones.
	r := d.Serve(in.replica(), append(slices.Clone(in.Serve), "--audit-interval=1s", "--history-topic=absent")...)
	harness.AwaitReady(t, r)
	awaitWindow(t, r)
	in.requireHistory(d)

	command := d.PrintedReread(r, scenario.ProfileChanged)
	changes := changedByMigration[release+"/"+in.Prefix]
	for path, want := range in.Stored.HTTP {
		got := ask(t, r, path)
		found := differences(path, decoded(t, want), withoutProfileChanged(decoded(t, got)))
		switch {
		case path == "counts":
			require.ElementsMatch(t, changes, found)
		case changes == nil || !slices.Contains(withAllDeliveries, path):
			require.Empty(t, found)
		}
	}
	d.MustRun([]string{"verify"})

	if len(in.Sources) > 0 {
		command = append(command, in.Serve[len(in.Serve)-1]) // --sources
	}
	require.Contains(t, d.Run(command).Stdout, "This run has corrected ") // the exit code is 1 if an event is still invalid
	in.sendNext(d)
	d.AwaitSources(in.Sources)
	require.NotContains(t, harness.WarningTypes(d.CountsAtEnd(r).Warnings), scenario.ProfileChanged)
	// The source of one capture has lost records before they were read.
	require.Regexp(t, `^(There is no difference: |No event that was compared is missing)`, d.Run([]string{"verify", "--from=events"}).Stdout)
	harness.RequireZeroMetrics(t, r, "deliverystat_input_lost_total", "deliverystat_count_drift")
	require.NotContains(t, harness.FullLog(t, r), `"level":"ERROR"`)
}

// withoutProfileChanged removes that warning from a decoded response.
func withoutProfileChanged(response any) any {
	object, _ := response.(map[string]any)
	if warnings, ok := object["warnings"].([]any); ok {
		object["warnings"] = slices.DeleteFunc(warnings, func(w any) bool { return w.(map[string]any)["type"] == scenario.ProfileChanged })
	}
	return response
}
