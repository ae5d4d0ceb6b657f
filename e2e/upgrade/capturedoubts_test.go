//go:build e2e

package upgrade_test

import (
	"strconv"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/replica"
)

// repairAndDoubt stores what releases have since 0.7.0: a scheduled repair with its verdict, and an open notification
// that is in doubt. Since 0.8.0, the verdict also lists the live deliveries that the export contradicts. Since 0.9.0,
// rows have attributes.
func repairAndDoubt(d *harness.Deployment, in *installation, r *replica.Replica) {
	d.CreateTopics("--notify", "--partitions="+strconv.Itoa(int(in.Partitions)))
	at := func(hours int) string { return in.start.Add(time.Duration(hours) * time.Hour).Format(time.RFC3339) }
	for _, id := range []string{"repaired", "agrees", "contradicted"} {
		d.Produce(in.happened(id, "CREATED", 0), in.happened(id, "PICKED_UP", 1))
	}
	d.Produce(
		in.happened("agrees", "ASSIGNED", 0.25, "deliverystat_attr_courier", "Lee", "deliverystat_attr_tracking_number", "0034"),
		in.happened("agrees", "ASSIGNED", 0.75, "deliverystat_attr_courier", "김"),
	)
	d.CountsAtEnd(r)

	export := d.WriteFile("export.csv", "delivery_id,status,occurred_at\n"+
		"repaired,DELIVERED,"+at(2)+"\n"+
		"agrees,PICKED_UP,"+at(1)+"\n"+
		"contradicted,CREATED,"+at(2)+"\n") // no job moves a delivery backwards
	for _, asOf := range []string{at(4), at(5)} { // the job repairs what two runs have found
		d.MustRun([]string{"reconcile"}, export, "--as-of="+asOf, "--record=once", "--repair")
	}
	harness.Eventually(d.T, "the repair and its verdict are served", func() (string, bool) {
		counts := ask(d.T, r, "counts")
		return string(counts), gjson.GetBytes(counts, "[live,as_of.comparison.repaired,as_of.comparison.differences]").Raw == "[2,1,1]"
	})

	now := time.Since(in.start).Hours()
	junk := in.received("doubted", "test", now)
	d.Produce(in.happened("doubted", "CREATED", now, "promised_by", at(6)), junk, junk, junk, junk, junk)
	notified := func(state, reason string) []string {
		return []string{notificationLine(&notifications.Notification{
			DeliveryID: "doubted", Kind: "overdue", State: state, Reason: reason, DueAt: in.start.Add(6 * time.Hour),
		})}
	}
	in.Notified = notified(notifications.Raised, "promise_passed")
	in.requireNotifications(d, in.Notified)
	log, err := notifications.Read(d.T.Context(), d.Client, d.Topic("delivery-notifications"))
	require.NoError(d.T, err)
	require.NotEmpty(d.T, log.All[0].Doubts)

	// Without the stored repair, the late event would make its delivery live.
	in.next(in.happened("repaired", "DELIVERING", 1.5), in.happened("doubted", "DELIVERED", now+0.01))
	// Without the stored time of the courier, this late event would replace the courier.
	in.next(in.happened("agrees", "ASSIGNED", 0.5, "deliverystat_attr_courier", "Park"))
	in.NotifiedNext = notified(notifications.Cleared, "closed")
}
