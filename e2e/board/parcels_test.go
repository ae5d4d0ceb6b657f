//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

const parcelProfile = `name: parcels
lifecycle:
  - {name: IN_TRANSIT, labels: {en: In transit}}
  - {name: OUT, labels: {en: Out for delivery}}
  - {name: MISSED, labels: {en: Attempt failed}}
  - {name: HANDED_OVER, terminal: true, successful: true}
  - {name: SENT_BACK, terminal: true, labels: {en: Return to sender after three attempts}}
dimension_labels:
  store_id: {en: Warehouse, ko: 창고}
delivery_url: https://parcels.example/{delivery_id}?order={order_id}
`

func TestParcelsOnTheBoard(t *testing.T) {
	t.Parallel()
	const day = 24 * 60
	profile := filepath.Join(t.TempDir(), "parcels.yaml")
	require.NoError(t, os.WriteFile(profile, []byte(parcelProfile), 0o600))
	d := harness.Install(t)
	tokens := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(tokens, []byte("of-kim kim write,close\n"), 0o600))
	r := d.Serve("one", "--api-token-file="+tokens, "--profile="+profile, "--dimensions=region,store_id", "--stuck-after=72h", "--allowed-lateness=96h")
	harness.AwaitReady(t, r)
	d.Produce(
		d.RecordWith("old", "IN_TRANSIT", -5*day, "region", "MT"),
		d.RecordWith("scanned", "IN_TRANSIT", -2*day, "region", "DE"), d.RecordWith("scanned", "IN_TRANSIT", -60),
		d.RecordWith("P/1", "OUT", -2*day, "order_id", "O&1", "store_id", "north"), d.RecordWith("P/1", "MISSED", -2*day+180), d.RecordWith("P/1", "OUT", -200),
		d.RecordWith("done-1", "HANDED_OVER", -day), d.RecordWith("done-2", "SENT_BACK", -day),
		d.RecordWith("done-3", "OUT", -150, "order_id", "O&10"), d.RecordWith("done-3", "HANDED_OVER", -60))
	for i := range 10 {
		d.Produce(d.RecordWith(fmt.Sprint("de-", i), "IN_TRANSIT", map[bool]int{true: -4 * day, false: -10}[i < 2], "region", "DE"))
	}
	d.Produce(d.RecordWith("silent", "IN_TRANSIT", -2*day, "region", "DE"))
	harness.Eventually(t, "all events are counted", func() (string, bool) {
		code, body := harness.RequestAs(t, r, "kim", http.MethodGet, "/v1/counts?wait=10s&min_position="+d.End(), "")
		return fmt.Sprint(body), code == http.StatusOK
	})
	page := openBoard(t, r, "")
	require.NoError(t, page.Before(insist))
	require.NoError(t, page.Size(1440, 900))
	logIn(t, page, "of-kim")
	open := func(query string) { require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en"+query)) }

	t.Run("the first screen", func(t *testing.T) {
		open("&overview=1")
		waitValue(t, page, listedIDs, "de-0,de-1,old")
		waitValue(t, page, texts("#list tbody tr:first-child .age + td"), "3 d")
		waitValue(t, page, texts("#overview tbody th button"), "DE|MT|no region|Total") // 2 of 12 before 1 of 1
		waitValue(t, page, texts("#yesterday, #closed-total"), "1|Yesterday: 2")
		waitValue(t, page, texts("[data-dimension=store_id] option:first-child"), "Warehouse: all")
		waitValue(t, page, `document.getElementById("promises").checkVisibility()`, "false")
		waitValue(t, page, `Array.from(document.querySelectorAll("#closed span")).some((e) => e.scrollWidth > e.clientWidth)`, "false")
	})
	t.Run("an exact order ID opens, with each stay", func(t *testing.T) {
		open("")
		waitShown(t, page, "that it is current", isCurrent)
		do(t, page, `document.getElementById("find").focus();`)
		require.NoError(t, page.Type("o&1\r"))
		waitText(t, page, "delivery-title", "P/1")
		waitValue(t, page, texts("#timeline li > :first-child"), "Out for delivery|Attempt failed|Out for delivery")
		waitValue(t, page, texts("#timeline li:not(:last-child) > :nth-child(2)"), "3 h|41 h 40 min")
		waitValue(t, page, `document.querySelector("#facts a").href`, "https://parcels.example/P%2F1?order=O%261")
		waitText(t, page, "facts", "Warehousenorth")
		requireAccessible(t, page)
	})
	t.Run("silence and working days", func(t *testing.T) {
		open("")
		click(t, page, "#limits-button")
		waitValue(t, page, texts("#limits-rule button"), "Time in status|Silence|Working days")
		click(t, page, "#limits-rule [value=silent-after]")
		fillIn(t, page, "#limit-status", "IN_TRANSIT")
		fillIn(t, page, "#limit-after", "36h")
		click(t, page, "#limit-form button")
		waitValue(t, page, listedIDs, "silent,de-0,de-1,old")
		waitValue(t, page, texts("#list [data-id=silent] .why"), "no scan for 2 d")

		click(t, page, "#limits-rule [value=working-days]")
		fillIn(t, page, "#calendar-where", `{"region":"DE"}`)
		fillIn(t, page, "#calendar-zone", "Europe/Berlin")
		fillIn(t, page, "#calendar-holidays", "25/12/2026")
		click(t, page, "#calendar-form button")
		waitText(t, page, "limits-error", "a holiday must be a date such as 2026-12-25")
		fillIn(t, page, "#calendar-holidays", d.MinutesOn(-6*day).Format("2006-01-02..")+d.MinutesOn(2*day).Format("2006-01-02"))
		click(t, page, "#calendar-form button")
		waitValue(t, page, texts("#calendars-table tbody tr:not(.dates) td:nth-child(-n+4)"), "Region: DE|Mon–Fri|Europe/Berlin|9")
		waitValue(t, page, listedIDs, "old")
		requireAccessible(t, page)
		click(t, page, "#calendars-table [value=unset]")
		waitValue(t, page, listedIDs, "silent,de-0,de-1,old")
		click(t, page, "#limits .close")
		rows := savedCSV(t, page)
		require.Equal(t, []string{"yes", rows["silent"]["Since"]}, []string{rows["silent"]["Silent"], rows["silent"]["Last event"]})
	})
	t.Run("closed deliveries as CSV", func(t *testing.T) {
		code, body := harness.RequestAs(t, r, "kim", http.MethodPut, "/v1/deliveries/scanned/closed", `{"status":"HANDED_OVER","reason":"confirmed by phone"}`)
		require.Less(t, code, http.StatusMultipleChoices, body)
		open("&status=HANDED_OVER&order=id")
		waitValue(t, page, listedIDs, "done-3,scanned")
		rows := savedCSV(t, page)
		require.Equal(t, []string{"90", "", "yes"}, []string{rows["done-3"]["Duration in minutes"], rows["done-3"]["Closed by hand"], rows["scanned"]["Closed by hand"]})
	})
	t.Run("a phone shows the waiting times", func(t *testing.T) {
		require.NoError(t, page.Size(390, 844))
		open("&overview=1&view=time")
		waitValue(t, page, `Array.from(document.querySelectorAll("#overview thead th")).filter((e) => e.checkVisibility()).map((e) => e.textContent)`, "Region,In transit,Out for delivery")
	})
	require.Empty(t, page.Problems())
}
