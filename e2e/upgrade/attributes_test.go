//go:build e2e

package upgrade_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Release 0.8.0 skips named attributes in events, rows and summaries, and has the same counts.
func TestAnUpgradeAddsNamedAttributesAndARollbackSkipsThem(t *testing.T) {
	t.Parallel()
	const mapping = "name: parcels\nevent: {delivery_id: no, status: state, occurred_at: at}\n"
	previous, d := binaryOf(t, release080), harness.Install(t)
	source := d.Topic("scans")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 3}))
	flags := []string{"--sources=" + source, "--profile=" + d.WriteFile("parcels.yaml", mapping)}
	r := newReplaceable(d, "one", append([]string{"--allow-unsafe", "--session-timeout=6s"}, flags...))
	restart := func(with replica.Binary, attributes string) {
		d.WriteFile("parcels.yaml", mapping+attributes)
		replaceBinary(d, r, with)
	}
	// scan moves the first parcels on, and waits for the numbers of assigned, picked up and delivered parcels.
	scan := func(parcels int, status string, minutes int, want string) {
		t.Helper()
		for n := range parcels {
			d.Produce(kafka.Record{Topic: source, Partition: int32(n % 3), Value: fmt.Appendf(nil,
				`{"no":"P-%d","state":%q,"at":%q,"rider":{"id":%d}}`, n, status, d.MinutesOn(minutes).Format(time.RFC3339), 7+n%2)})
		}
		harness.AwaitValue(t, r, "/v1/counts", "[counts.ASSIGNED,counts.PICKED_UP,closed.DELIVERED]", want)
		require.Empty(t, d.CountsAtEnd(r).Warnings)
	}
	groups := func(name, want string) {
		t.Helper()
		harness.AwaitValue(t, r, "/v1/counts?by=attr."+name, `groups.#.[attr\.`+name+`,live,stuck_total]`, want)
	}

	restart(previous, "")
	scan(20, "ASSIGNED", -50, "[20,0,0]")

	restart(harness.Binary, "attributes: {courier: rider.id}")
	scan(11, "PICKED_UP", -40, "[9,11,0]")
	scan(2, "DELIVERED", -9, "[9,9,2]")
	groups("courier", `[["",9,9],["7",5,5],["8",4,4]]`)

	restart(previous, "")
	scan(4, "DELIVERED", -9, "[9,7,4]")
	verified, err := previous.Run(t.Context(), nil, append(d.Args("verify"), flags...)...)
	require.NoError(t, err)
	require.Zero(t, verified.ExitCode, verified)

	restart(harness.Binary, "attributes: {rider: rider.id}")
	groups("courier", `[["",9,9],["7",4,4],["8",3,3]]`)
	scan(5, "DELIVERED", -9, "[9,6,5]")
	harness.AwaitValue(t, r, "/v1/deliveries/P-4", "attributes", `{"courier":"7","rider":"7"}`)
	d.MustRun([]string{"verify", "--from=events"}, flags...)
	d.MustRun([]string{"reread"}, flags...)
	d.CountsAtEnd(r)
	groups("courier", `[["",9,9],["7",3,3],["8",3,3]]`)
	groups("rider", `[["",15,15]]`)
}
