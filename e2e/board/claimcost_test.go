//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

const recordRequests = `const send = window.fetch; window.lists = [];
	window.fetch = (url, ...more) => { window.lists.push(String(url)); return send(url, ...more); };`

// requireRequestsOfATakeover lets two people take a delivery from each other, which the element shownIn shows. want says
// whether each takeover makes the page ask for the list, and for the stuck total. The requests of the page's start
// may still be under way, so the takeovers go on until three in a row agree with want.
func requireRequestsOfATakeover(t *testing.T, r *replica.Replica, page *browser.Page, id, shownIn, want string) {
	t.Helper()
	do(t, page, recordRequests)
	taker, holder, inARow := "kim", "park", 0
	harness.Eventually(t, "the requests of three takeovers are "+want, func() (string, bool) {
		do(t, page, "window.lists = []")
		code, _ := harness.RequestAs(t, r, taker, http.MethodPut, "/v1/deliveries/"+id+"/taken", fmt.Sprintf(`{"from":%q}`, holder))
		require.Equal(t, http.StatusOK, code)
		waitText(t, page, shownIn, taker)
		got, err := browser.Eval[string](page, `["attention=true", "stuck=true"].map((q) => window.lists.some((url) => url.includes(q))).join()`)
		require.NoError(t, err)
		taker, holder = holder, taker
		if inARow++; got != want {
			inARow = 0
		}
		return got, inARow == 3
	})
}

func TestAnotherPersonsClaimReloadsTheListButNotTheStuckTotal(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", append(harness.DeskFlags(t), "--stuck-after=10m")...)
	harness.AwaitReady(t, r)
	d.Produce(d.Record("D-1", "CREATED", 0))
	harness.AwaitClaimable(t, r, "D-1")
	page := openDesk(t, r, "of-the-wall")

	requireRequestsOfATakeover(t, r, page, "D-1", "list", "true,false")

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

	requireRequestsOfATakeover(t, r, page, "D-1", "list", "true,false")
	requireRequestsOfATakeover(t, r, page, "D-2", "delivery", "false,false") // the open delivery follows every claim
}
