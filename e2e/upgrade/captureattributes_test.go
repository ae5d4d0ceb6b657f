//go:build e2e

package upgrade_test

import (
	"net/http"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// clearAndRepairAttributes stores attributes that an event has cleared, and those that a repair has filled,
// replaced or cleared. It also stores a note that its author has replaced.
func clearAndRepairAttributes(d *harness.Deployment, in *installation, r *replica.Replica) {
	const courier = "deliverystat_attr_courier"
	for _, id := range []string{"cleared", "replaced", "emptied", "closed"} {
		d.Produce(in.happened(id, "CREATED", 0), in.happened(id, "ASSIGNED", 1, courier, "Kim"))
	}
	d.Produce(
		in.happened("filled", "CREATED", 0), in.happened("filled", "ASSIGNED", 1),
		in.happened("cleared", "CREATED", 2, "deliverystat_clear", "courier"), in.happened("closed", "DELIVERED", 2),
	)
	d.CountsAtEnd(r)

	at := func(hours int) string { return in.start.Add(time.Duration(hours) * time.Hour).Format(time.RFC3339) }
	export := d.WriteFile("export.csv", "delivery_id,status,occurred_at,attr_courier\n"+
		"cleared,CREATED,"+at(2)+",\n"+
		"filled,ASSIGNED,"+at(1)+",Lee\n"+
		"replaced,ASSIGNED,"+at(1)+",이\n"+
		"emptied,ASSIGNED,"+at(1)+",\n"+
		"closed,DELIVERED,"+at(2)+",Kim\n")
	profile := d.WriteFile("rider.yaml", "name: rider\nattributes: {courier: {path: rider, null_clears: true}}\n")
	reconcile := []string{"reconcile", export, "--profile=" + profile, "--as-of=" + at(3), "--in-flight=1s"}
	d.MustRun(reconcile, "--repair")
	d.MustRun(reconcile, "--record=once")
	harness.AwaitValue(d.T, r, "/v1/counts?by=attr.courier", `groups.#.[attr\.courier,live]`, `[["",2],["Lee",1],["이",1]]`)
	harness.AwaitValue(d.T, r, "/v1/counts", "as_of.comparison.attributes.differences", "0")
	in.replaceNote(d, r, "replaced")

	// Without the stored times of the clears and repairs, these late events would change the couriers.
	in.next(in.happened("cleared", "ASSIGNED", 1.5, courier, "Park"))
	for _, id := range []string{"filled", "replaced", "emptied"} {
		in.next(in.happened(id, "ASSIGNED", 0.5, courier, "Park"))
	}
	in.next(in.happened("filled", "PICKED_UP", 4, courier, "Ahn"))
}

// replaceNote writes two notes on a delivery. A replica of its own takes the requests, so that r needs no tokens.
func (in *installation) replaceNote(d *harness.Deployment, r *replica.Replica, id string) {
	desk := d.Serve(in.Prefix+"desk", harness.DeskFlags(d.T)[0], "--roles=api")
	harness.AwaitReady(d.T, desk)
	harness.AwaitClaimable(d.T, desk, id)
	for _, claim := range []string{`{"note":"refund promised"}`, `{"note":"courier is sick"}`} {
		code, body := harness.RequestAs(d.T, desk, "kim", http.MethodPut, "/v1/deliveries/"+id+"/taken", claim)
		require.Equal(d.T, http.StatusOK, code, body)
	}
	harness.Eventually(d.T, "the replaced note is served", func() (string, bool) {
		list := ask(d.T, r, "deliveries?taken_by=kim")
		return string(list), gjson.GetBytes(list, "deliveries.0.past_claims.#.note").Raw == `["refund promised"]`
	})
	require.NoError(d.T, desk.Kill())
}
