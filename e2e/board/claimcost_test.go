//go:build e2e

package board_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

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
	do(t, page, `const send = window.fetch; window.lists = [];
		window.fetch = (url, ...more) => { window.lists.push(String(url)); return send(url, ...more); };`)

	claim("park", `{"from":"kim"}`)

	waitValue(t, page, `["attention=true", "stuck=true"].map((q) => window.lists.some((url) => url.includes(q))).join()`, "true,false")
	waitText(t, page, "stuck-total", "1")
}
