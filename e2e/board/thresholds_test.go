//go:build e2e

package board_test

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
)

// thresholdLines is what the table of thresholds shows for CREATED: the duration, its expiry, and the buttons.
const thresholdLines = `Array.from(document.querySelectorAll("#limits-table tbody tr"))
	.filter((r) => r.cells[0].textContent === document.querySelector("#limit-status [value=CREATED]").textContent)
	.map((r) => [r.cells[2], r.cells[3], ...r.querySelectorAll("button")].map((e) => e.textContent).join(", "))
	.join(" | ").replace(/(\d+ \w{3,}(,| at) )?\d\d:\d\d/g, "TIME")`

// setThreshold submits the open threshold form for CREATED.
func setThreshold(t *testing.T, page *browser.Page, after, until string) {
	t.Helper()
	fillIn(t, page, "#limit-status", "CREATED")
	fillIn(t, page, "#limit-after", after)
	fillIn(t, page, "#limit-until", until)
	click(t, page, "#limit-form button")
}

// A temporary threshold is shown above the permanent one, and they are removed one by one. A request that
// times out at an ingress is not reported as lost.
func TestThresholdsOnTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", append(harness.DeskFlags(t), "--stuck-after=1h")...)
	harness.AwaitReady(t, r)
	var givesUp atomic.Bool
	ingress := behindIngress(t, r, func(w http.ResponseWriter, q *http.Request, service http.Handler) {
		if q.Method != http.MethodPut || !givesUp.Load() {
			service.ServeHTTP(w, q)
			return
		}
		late := httptest.NewRecorder()
		service.ServeHTTP(late, q)
		http.Error(w, "too late: "+late.Body.String(), http.StatusGatewayTimeout)
	})
	page := openBoard(t, r, "")
	require.NoError(t, page.Before(insist))
	require.NoError(t, page.Size(1440, 900))
	require.NoError(t, page.Go(ingress+"/?status=CREATED"))
	logIn(t, page, "of-kim")

	click(t, page, "#limits-button")
	setThreshold(t, page, "40m", "")
	waitValue(t, page, thresholdLines, "40 min, forever, Change, Reset to default")
	setThreshold(t, page, "2h", "3h")
	waitValue(t, page, thresholdLines, "2 h, TIME, Change, End override | 40 min, forever, from TIME, Change")
	click(t, page, "#limits .close")
	click(t, page, "#limits-button")
	waitValue(t, page, `document.getElementById("limit-after").value`, "2 h")
	require.NoError(t, page.Screenshot("limits-desk"))
	require.NoError(t, page.Size(390, 844))
	waitValue(t, page, `((e) => e.scrollWidth - e.clientWidth)(document.querySelector("#limits .scroll"))`, "0") // the buttons are in sight
	require.NoError(t, page.Screenshot("limits-phone"))

	click(t, page, "#limits-table [value=unset]")
	waitValue(t, page, thresholdLines, "40 min, forever, Change, Reset to default")

	fillIn(t, page, "#limit-status", "all")
	fillIn(t, page, "#limit-after", "40m")
	fillIn(t, page, "#limit-until", "3h")
	click(t, page, "#limit-form button")
	waitText(t, page, "limits-together", "End all 7 temporary overrides (all)")
	require.NoError(t, page.Screenshot("limits-together"))
	click(t, page, "#limits-together button")
	waitValue(t, page, `document.querySelectorAll("#limits-table .set").length`, "1")
	waitValue(t, page, thresholdLines, "40 min, forever, Change, Reset to default")

	click(t, page, "#limits-table [value=unset]")
	waitValue(t, page, thresholdLines, "1 h default, , Change")

	givesUp.Store(true)
	setThreshold(t, page, "10m", "")
	waitText(t, page, "limits-error", "The table shows what is saved now.")
	waitValue(t, page, thresholdLines, "10 min, forever, Change, Reset to default")
	require.Empty(t, page.Problems())
}
