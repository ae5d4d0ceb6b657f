//go:build e2e

package upgrade_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Release 0.9.0 skips clears and repairs of named attributes, and opens the rows that have them.
func TestThePreviousReleaseRunsBesideClearedAndRepairedAttributes(t *testing.T) {
	t.Parallel()
	const parcels = 40
	previous, d := binaryOf(t, release090), harness.Install(t)
	flags := []string{"--allow-unsafe", "--session-timeout=6s"}
	one, two := newReplaceable(d, "one", flags), newReplaceable(d, "two", flags)
	// The first ten parcels lose their courier by an event. The database has another courier for the other ones.
	var events []kafka.Record
	var export strings.Builder
	export.WriteString("delivery_id,status,updated_at,attr_courier\n")
	for n := range parcels {
		id, status, courier := fmt.Sprint("P-", n), "ASSIGNED", "Lee"
		events = append(events, d.RecordWith(id, "CREATED", -25), d.RecordWith(id, "ASSIGNED", -20, "deliverystat_attr_courier", "Kim"))
		if n < 10 {
			status, courier = "CREATED", ""
			events = append(events, d.RecordWith(id, status, -10, "deliverystat_clear", "courier"))
		}
		fmt.Fprintf(&export, "%s,%s,%s,%s\n", id, status, d.MinutesOn(-10).Format(time.RFC3339Nano), courier)
	}
	profile := "--profile=" + d.WriteFile("fleet.yaml", "name: fleet\nattributes: {courier: {path: rider, null_clears: true}}\n")
	reconcile := func(flags ...string) gjson.Result {
		file := d.WriteFile("export.csv", export.String())
		result := d.Run([]string{"reconcile", file, profile, "--as-of=now", "--in-flight=0s", "--output=json"}, flags...)
		require.Zero(t, result.ExitCode, result)
		return gjson.Get(result.Stdout, "attributes")
	}
	requireCounts := func(want string, replicas ...*replica.Replica) {
		t.Helper()
		for _, r := range replicas {
			require.Empty(t, d.CountsAtEnd(r).Warnings)
			harness.AwaitValue(t, r, "/v1/counts", "[counts.CREATED,counts.ASSIGNED,closed.CANCELLED]", want)
		}
		require.Empty(t, d.DeadLetters())
	}

	replaceBinary(d, one, harness.Binary)
	replaceBinary(d, two, previous)
	d.AwaitShared(one, two)
	d.Produce(events...)
	beside := reconcile("--repair")
	require.Positive(t, beside.Get("repaired").Int(), beside.Raw)
	require.Positive(t, beside.Get("differences").Int(), beside.Raw)
	require.Contains(t, beside.Get("advice.0").Str, "has published repairs for ")
	require.Contains(t, beside.Get("advice.1").Str, "finish the upgrade")
	reconcile("--record=15m")
	requireCounts("[10,30,0]", one, two)
	harness.AwaitValue(t, two, "/v1/counts", "as_of.comparison.differences", "0")

	replaceBinary(d, two, harness.Binary)
	require.Zero(t, reconcile("--repair").Get("differences").Int())
	const couriers = `groups.#.[attr\.courier,live]`
	harness.AwaitValue(t, two, "/v1/counts?by=attr.courier", couriers, `[["",10],["Lee",30]]`)

	replaceBinary(d, one, previous)
	replaceBinary(d, two, previous)
	d.Produce(d.RecordWith("P-0", "CANCELLED", -5), d.RecordWith("P-1", "ASSIGNED", -5, "deliverystat_attr_courier", "Ahn"))
	requireCounts("[8,31,1]", one, two)
	harness.AwaitValue(t, one, "/v1/deliveries?attr.courier=Lee", "total", "30")
	for _, command := range [][]string{{"verify", "--from=events"}, {"explain", "P-20"}, {"reread"}} {
		result, err := previous.Run(t.Context(), nil, d.Args(command...)...)
		require.NoError(t, err)
		require.Zero(t, result.ExitCode, result)
	}

	replaceBinary(d, one, harness.Binary)
	requireCounts("[8,31,1]", one, two)
	harness.AwaitValue(t, one, "/v1/counts?by=attr.courier", couriers, `[["",8],["Ahn",1],["Lee",30]]`)
}
