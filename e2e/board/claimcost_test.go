//go:build e2e

package board_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

const recordRequests = `const send = window.fetch; window.lists = [];
	window.fetch = (url, ...more) => { window.lists.push(String(url)); return send(url, ...more); };`

func TestAnotherPersonsClaimReloadsTheListButNotTheStuckTotal(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", append(harness.DeskFlags(t), "--stuck-after=10m")...)
	harness.AwaitReady(t, r)
	d.Produce(d.Record("D-1", "CREATED", 0))
	harness.AwaitClaimable(t, r, "D-1")
	page := openDesk(t, r, "of-the-wall")
	claim := func(who, body string) {
		code, _ := harness.RequestAs(t, r, who, http.MethodPut, "/v1/deliveries/D-1/taken", body)
		require.Equal(t, http.StatusOK, code)
		waitText(t, page, "list", who)
	}
	claim("kim", "") // the requests of the page's start are over after this
	do(t, page, recordRequests)

	claim("park", `{"from":"kim"}`)

	waitValue(t, page, `["attention=true", "stuck=true"].map((q) => window.lists.some((url) => url.includes(q))).join()`, "true,false")
	waitText(t, page, "stuck-total", "1")
}

func TestAClaimInAnotherRegionReloadsNoList(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", append(harness.DeskFlags(t), "--stuck-after=10m", "--dimensions=region")...)
	harness.AwaitReady(t, r)
	d.Produce(d.RecordWith("D-1", "CREATED", -60, "region", "jeju"), d.RecordWith("D-2", "CREATED", -60, "region", "seoul"))
	harness.AwaitClaimable(t, r, "D-1")
	harness.AwaitClaimable(t, r, "D-2")
	page := openDesk(t, r, "of-the-wall")
	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&region=jeju&delivery=D-2"))
	waitShown(t, page, "that it is current", isCurrent)
	claim := func(who, id, shownIn string) {
		code, _ := harness.RequestAs(t, r, who, http.MethodPut, "/v1/deliveries/"+id+"/taken", "")
		require.Equal(t, http.StatusOK, code)
		waitText(t, page, shownIn, who)
	}
	claim("kim", "D-1", "list")
	do(t, page, recordRequests)

	claim("park", "D-2", "delivery") // the open delivery follows every claim

	waitValue(t, page, `String(window.lists.some((url) => url.includes("attention=true")))`, "false")
}
