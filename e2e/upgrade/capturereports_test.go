//go:build e2e

package upgrade_test

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// reportingProfile reads closings that are reported after they have happened, and soft deletes.
const reportingProfile = `name: reporting
event:
  event_id: event_id
  delivery_id: delivery_id
  status: status
  occurred_at: occurred_at
  closed_at: {DELIVERED: delivered_at}
  removed: {deleted: ["Y"]}
`

// reportAndCompare stores what releases have since 0.6.0: reports and soft deletes in rows, the verdict of a
// comparison, and the notes of past claims.
func reportAndCompare(d *harness.Deployment, in *installation, r *replica.Replica) {
	at := func(hours int) string { return in.start.Add(time.Duration(hours) * time.Hour).Format(time.RFC3339) }
	for _, id := range []string{"reported", "deleted", "restored", "handed-over", "differs"} {
		d.Produce(in.happened(id, "CREATED", 0, "deleted", "N"), in.happened(id, "PICKED_UP", 1, "deleted", "N"))
	}
	d.Produce(
		in.happened("reported", "DELIVERED", 3, "delivered_at", at(2)),
		in.happened("deleted", "PICKED_UP", 2, "deleted", "Y"),
		in.happened("restored", "PICKED_UP", 2, "deleted", "Y"),
		in.happened("restored", "DELIVERING", 3, "deleted", "N"),
	)
	d.CountsAtEnd(r)

	desk := d.Serve(in.Prefix+"desk", slices.Concat(harness.DeskFlags(d.T)[:1], []string{"--roles=api"})...)
	harness.AwaitReady(d.T, desk)
	harness.AwaitClaimable(d.T, desk, "handed-over")
	for _, change := range []struct{ who, method, body string }{
		{"kim", http.MethodPut, `{"note":"called the courier"}`},
		{"kim", http.MethodDelete, ""},
		{"park", http.MethodPut, `{"note":"called the customer"}`},
	} {
		code, body := harness.RequestAs(d.T, desk, change.who, change.method, "/v1/deliveries/handed-over/taken", change.body)
		require.Equal(d.T, http.StatusOK, code, body)
	}
	require.NoError(d.T, desk.Kill())

	export := d.WriteFile("export.csv", "delivery_id,status,occurred_at\n"+
		"reported,DELIVERED,"+at(2)+"\n"+
		"restored,DELIVERING,"+at(3)+"\n"+
		"handed-over,PICKED_UP,"+at(1)+"\n"+
		"differs,DELIVERING,"+at(2)+"\n")
	// With an interval, the wall clock would make the comparison overdue.
	d.MustRun([]string{"reconcile"}, export, "--as-of=now", "--in-flight=0s", "--record=once")
	harness.Eventually(d.T, "the verdict and the past claim are served", func() (string, bool) {
		got := fmt.Sprint(
			gjson.GetBytes(ask(d.T, r, "counts"), "[live,as_of.comparison.differences]"),
			gjson.GetBytes(ask(d.T, r, "deliveries?owner=park"), "deliveries.0.past_claims.#.note"))
		return got, got == `[3,1] ["called the courier"]`
	})

	// Without the stored report and soft delete, each of these events would make its delivery live.
	in.next(in.happened("reported", "DELIVERING", 2.5), in.happened("deleted", "DELIVERING", 4))
}
