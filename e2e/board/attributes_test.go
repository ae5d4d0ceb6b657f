//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

const riderProfile = `name: parcels
event: {delivery_id: parcel.no, status: parcel.state, occurred_at: at, promised_by: parcel.due, region: hub}
attributes: {courier: {path: rider.id, null_clears: true}, reason: failure.text, tracking_number: parcel.label}
attribute_labels: {courier: {en: Rider, ko: 라이더}}
`

// riders is a deployment that reads a company's own topic.
type riders struct {
	*harness.Deployment
	replica *replica.Replica
}

// scan sends an event of parcel P-n. members are further JSON members.
func (c riders) scan(n int, status string, minutes int, members string) {
	c.Produce(kafka.Record{Topic: c.Topic("scans"), Partition: int32(n % 3), Value: fmt.Appendf(nil,
		`{"parcel":{"no":"P-%d","state":%q,"label":"0034043%[1]dDE","due":%[3]q},"hub":"Berlin","at":%q%s}`,
		n, status, c.MinutesOn(7*n-40).Format(time.RFC3339), c.MinutesOn(minutes).Format(time.RFC3339), members)})
}

func serveRiders(t *testing.T) riders {
	t.Helper()
	c := riders{Deployment: harness.Install(t)}
	require.NoError(t, c.Client.CreateTopics(t.Context(), kafka.Topic{Name: c.Topic("scans"), Partitions: 3}))
	source := "--sources=" + c.Topic("scans") + "=" + c.WriteFile("parcels.yaml", riderProfile)
	c.replica = c.Serve("one", append(harness.ShiftFlags(t), source, "--dimensions=region")...)
	for n, rider := range []string{"R-4", "R-17", "R-17", "R-17", "R-17"} {
		c.scan(n, "PICKED_UP", n-90, fmt.Sprintf(`,"rider":{"id":%q}`, rider))
	}
	c.scan(1, "DELIVERING", -70, `,"failure":{"text":"nobody at home"}`)
	c.scan(1, "DELIVERING", -20, `,"rider":{"id":"R-17"}`)
	c.scan(4, "DELIVERING", -30, `,"rider":{"id":"R-4"},"failure":{"text":"=1+1 <b>flat tyre</b>"}`)
	c.scan(20, "DELIVERED", 0, "")
	harness.AwaitReady(t, c.replica)
	return c
}

// lookAt saves a screenshot, and checks that the page is accessible, fits its width and has had no error.
func lookAt(t *testing.T, page *browser.Page, name string) {
	t.Helper()
	require.NoError(t, page.Screenshot(name))
	broken, err := page.Axe()
	require.NoError(t, err)
	require.Empty(t, broken, name)
	waitValue(t, page, `document.documentElement.scrollWidth > innerWidth`, "false")
	require.Empty(t, page.Problems())
}

// The steps are those of "how-to/work-the-desk.md".
func TestADispatcherFollowsACourier(t *testing.T) {
	t.Parallel()
	for screen, size := range map[string][2]int64{"desk": {1440, 900}, "phone": {390, 844}} {
		t.Run(screen, func(t *testing.T) {
			c := serveRiders(t)
			early, late := openQueue(t, c.replica, "of-early"), openQueue(t, c.replica, "of-late")
			for _, page := range []*browser.Page{early, late} {
				require.NoError(t, page.Size(size[0], size[1]))
				waitValue(t, page, texts("#total, #list-title"), "5|Needs attention 5")
			}
			look := func(page *browser.Page, step string) { lookAt(t, page, "courier-"+screen+"-"+step) }
			waitValue(t, early, texts("#list [data-id=P-4] .attribute"), "R-4|=1+1 <b>flat tyre</b>")
			waitText(t, early, "list-why", "stuck while at risk, then newly overdue")
			exported := savedCSV(t, early)["P-4"]
			require.Equal(t, `="=1+1 <b>flat tyre</b>"`, exported["Reported reason"])
			require.Equal(t, `="00340434DE"`, exported["Tracking number"])
			look(early, "1-list")

			press(t, early, "/00340431de\r")
			waitValue(t, early, withoutTimes("#delivery-title, #attributes > *"),
				"P-1|Rider|R-17|Reported reason|nobody at home as of TIME|Tracking number|00340431DE")
			look(early, "2-found")

			click(t, early, "#attributes [data-attribute=courier]")
			waitValue(t, early, listedIDs, "P-2,P-3,P-1")
			waitValue(t, early, texts("#total, #list-filter > *"), "5|Rider: R-17|Filters only this list, not the figures above.")
			click(t, early, "#list thead input")
			fillIn(t, early, "#batch-note", "refund promised")
			click(t, early, "#batch-claim")
			waitText(t, early, "whose", "Mine 3")
			look(early, "3-claimed")

			click(t, late, "#colleagues-button")
			click(t, late, "#colleagues-list button")
			waitText(t, late, "list-title", "Live deliveries · early shift 3")
			click(t, late, "#list thead input")
			fillIn(t, late, "#batch-note", "second attempt tonight")
			click(t, late, "#batch-take-over")
			waitValue(t, late, texts("#handover :is(h2, li)"), "Take over 3 deliveries?|early shift: 3")
			look(late, "4-takeover")
			click(t, late, "#handover-confirm")
			waitText(t, late, "batch-done", "Took over 3 of 3.")
			waitValue(t, late, `document.getElementById("batch-undo").hidden`, "false")
			waitText(t, early, "whose", "Mine 0")

			c.scan(1, "DELIVERED", 0, "")
			waitText(t, late, "on-time", "50.0% on time")
			claimAs(t, c.replica, "late", "P-0") // a claim deletes the obsolete records
			if screen == "phone" {
				click(t, late, "#all-figures")
			}
			click(t, late, "#show-late")
			waitText(t, late, "list-title", "Late deliveries 1")
			click(t, late, "#list [data-id=P-1] button")
			waitValue(t, late, withoutTimes("#notes span"), "late shift, TIME: second attempt tonight|early shift, TIME: refund promised")
			look(late, "5-closed")

			require.NoError(t, late.Go("http://"+c.replica.HTTP+"/?lang=ko&theme=dark&attr.courier=R-4"))
			waitValue(t, late, listedIDs, "P-0,P-4")
			click(t, late, "#menu-button")
			click(t, late, "#columns [value=tracking_number]")
			waitValue(t, late, texts("#list th.attribute"), "라이더|보고된 사유|운송장 번호")
			look(late, "6-korean")
			click(t, late, "#list-filter button")
			waitText(t, late, "list-title", "조치 필요 4")
		})
	}
}

// The dialog has named the claims that the reader may end. A claim that was made since is not one of them.
func TestATakeoverLeavesALaterClaim(t *testing.T) {
	t.Parallel()
	c := serveRiders(t)
	page := openQueue(t, c.replica, "of-late")
	claimAs(t, c.replica, "early", "P-1")
	waitText(t, page, "whose", "Unclaimed 4")
	click(t, page, "#list [data-id=P-1] input")
	click(t, page, "#list [data-id=P-0] input")
	click(t, page, "#batch-take-over")
	waitValue(t, page, texts("#handover li"), "early shift: 1|Unclaimed: 1")

	claimAs(t, c.replica, "early", "P-0")
	waitText(t, page, "whose", "Unclaimed 3")
	click(t, page, "#handover-confirm")

	waitText(t, page, "batch-done", "Took over 1 of 2.")
	_, delivery := harness.RequestAs(t, c.replica, "late", http.MethodGet, "/v1/deliveries/P-0", "")
	require.Equal(t, "early shift", delivery["owner"])
}
