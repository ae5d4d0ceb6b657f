//go:build e2e

package board_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
)

// failRequests is a script that answers each request whose URL matches window.failing as a proxy without a backend does.
const failRequests = `{ const send = fetch;
	window.fetch = (path, options) => window.failing?.test(path) ? Promise.resolve(new Response("", {status: 502})) : send(path, options); }`

func TestAFailingListShowsNoFalseFigure(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	produceStuck(d, 3, "region", "seoul")
	d.Produce(d.RecordWith("B-1", "CREATED", -400, "region", "busan"))
	page := openQueue(t, r, "of-kim")
	fillIn(t, page, "[data-dimension=region]", "=seoul")
	waitValue(t, page, texts("#stuck-total"), "3")

	do(t, page, failRequests+`window.failing = /deliveries\?/;`)
	fillIn(t, page, "[data-dimension=region]", "=busan")
	waitValue(t, page, texts("#total, #stuck-total, #list-title, #whose button, #list-end"), "1|–|Needs attention|Unclaimed|Mine|Request failed: the service has an error.")
	require.Contains(t, waitShown(t, page, "a red header", isNotCurrent).Words, "the list is not being updated")
	lookAt(t, page, "list-failing")

	do(t, page, `window.failing = null;`)
	waitValue(t, page, texts("#state, #stuck-total"), "Current|1")
}

func TestAClickListsAllLiveDeliveriesWhateverWasListedBefore(t *testing.T) {
	t.Parallel()
	c := serveRiders(t)
	c.scan(30, "PICKED_UP", -1, `,"rider":{"id":"R-17"}`) // needs no attention
	page := openQueue(t, c.replica, "of-late")
	for _, id := range []string{"P-30", "P-1"} {
		claimAs(t, c.replica, "late", id)
	}
	for button, want := range map[string]string{`#list [data-attribute=courier][value="R-17"]`: "Live deliveries 4", "#whose [value=mine]": "Live deliveries 2"} {
		require.NoError(t, page.Go("http://"+c.replica.HTTP+"/?lang=en"))
		click(t, page, "#which [value=all]")
		click(t, page, "#which [value=attention]")
		waitValue(t, page, texts("#list-title, #whose [value=mine]"), "Needs attention 5|Mine 2")
		click(t, page, button)
		waitValue(t, page, texts("#list-title"), want)
	}
}

func TestASaveOverAColleaguesWorkingDaysIsRefused(t *testing.T) {
	t.Parallel()
	onBothScreens(t, func(t *testing.T, fit func(*browser.Page) *browser.Page, look func(*browser.Page, string)) {
		d := harness.Install(t)
		r := d.Serve("one", append(harness.DeskFlags(t), "--time-zone=Asia/Seoul")...)
		harness.AwaitReady(t, r)
		page := fit(openQueue(t, r, "of-kim"))
		const form = `[Array.from(document.querySelectorAll("#calendar-days :checked"), (box) => box.value).join(" "),
			...["calendar-zone", "calendar-holidays"].map((id) => document.getElementById(id).value)].join("|")`
		click(t, page, "#limits-button")
		click(t, page, "#limits-rule [value=working-days]")
		waitValue(t, page, form, "Mon Tue Wed Thu Fri|Asia/Seoul|")

		changeAs(t, r, "park", "/v1/rules/working-days", `{"days":["Mon-Fri"],"zone":"Asia/Tokyo","holidays":["2030-12-25"]}`)
		click(t, page, "#calendar-days [value=Sat]")
		fillIn(t, page, "#calendar-holidays", "2031-01-01")
		click(t, page, "#calendar-form button")

		waitText(t, page, "limits-error", "Not saved: a colleague has just changed these working days.")
		waitValue(t, page, form, "Mon Tue Wed Thu Fri Sat|Asia/Tokyo|2031-01-01\n2030-12-25")
		requireInView(t, page, "#limits-error")
		look(page, "calendar-refused")
		saved := texts("#calendars-table tbody tr:not(.dates) td:nth-child(-n+4)")
		waitValue(t, page, saved, "all|Mon–Fri|Asia/Tokyo|1")
		click(t, page, "#calendar-form button")
		waitValue(t, page, saved, "all|Mon–Sat|Asia/Tokyo|2")
	})
}

func TestALateDeliveryShowsThePromiseThatItMissed(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	d.Produce(d.RecordWith("D", "CREATED", -60, "promised_by", d.MinutesOn(-15)), d.RecordWith("D", "PICKED_UP", -30, "promised_by", d.MinutesOn(20)),
		d.RecordWith("D", "DELIVERED", 0))
	page := openQueue(t, r, "of-kim")
	click(t, page, "#show-late")
	missed, err := browser.Eval[string](page, fmt.Sprintf(`new Date(%d).toTimeString().slice(0, 5)`, d.MinutesOn(-15).UnixMilli()))
	require.NoError(t, err)
	waitValue(t, page, texts("#list td.promise"), "late "+missed)
}

func TestRejectedEventsOfSeveralReasonsAreSummed(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	for i := range 5 {
		d.Produce(d.RecordWith(fmt.Sprint("time-", i), "CREATED", 0, "occurred_at", "yesterday"), d.RecordWith(fmt.Sprint("field-", i), "CREATED", 0, "status", nil))
	}
	page := openQueue(t, r, "of-kim")
	waitValue(t, page, texts("#meanings li"), "10 events were rejected. Deliveries may be missing or out of date")
	waitValue(t, page, `document.querySelectorAll("#repairs li").length`, "2")
}

func TestTheRegionWithTheMostStuckDeliveriesComesFirst(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	for region := range 9 {
		for i := range 3 {
			d.Produce(d.RecordWith(fmt.Sprint(region, "-", i), "CREATED", -400, "region", fmt.Sprint("small-", region)))
		}
	}
	for i := range 40 {
		d.Produce(d.RecordWith(fmt.Sprint("large-", i), "CREATED", map[bool]int{true: -400, false: -1}[i < 8], "region", "large"))
	}
	page := openQueue(t, r, "of-kim")
	waitValue(t, page, texts("#total"), "67")
	click(t, page, "#overview-title button")
	waitValue(t, page, overviewRows+`.split("|")[0]`, "large 40 8")
}
