//go:build e2e

package board_test

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

// A wall display needs no attention: it stays logged in, keeps the screen on, and follows an upgrade.
func TestTheBoardOnAWall(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", harness.DeskFlags(t)...)
	harness.AwaitReady(t, r)
	var upgraded atomic.Bool
	ingress := behindIngress(t, r, func(w http.ResponseWriter, q *http.Request, service http.Handler) {
		if q.Method == http.MethodHead && upgraded.Load() {
			w.Header().Set("ETag", `"of the next release"`)
			return
		}
		service.ServeHTTP(w, q)
	})
	page := openBoard(t, r, "")
	// There is no screen to keep on, so the request is recorded.
	require.NoError(t, page.Before(hasten+`navigator.wakeLock.request = async (what) => { window.awake = what; return {release() {}}; };
		{ const send = fetch; window.answered = {};
			window.fetch = async (path, options) => { const answer = await send(path, options); answered[path] = answer.status; return answer; }; }`))
	require.NoError(t, page.Go(ingress))
	logIn(t, page, "of-the-wall")
	waitValue(t, page, `[window.awake, answered["v1/session"]]`, ",") // neither, at a desk
	click(t, page, "#menu-button")
	click(t, page, "#wall")
	waitValue(t, page, `answered["v1/session"]`, "204")

	do(t, page, `sessionStorage.clear();`) // as a restart of the browser does
	require.NoError(t, page.Go(ingress+"/?wall=1&lang=en"))
	waitShown(t, page, "that it is current, by the cookie", isCurrent)
	waitValue(t, page, `window.awake`, "screen")

	waitValue(t, page, `answered["./"]`, "200")
	upgraded.Store(true)
	waitValue(t, page, `performance.getEntriesByType("navigation")[0].type`, "reload")
	require.Empty(t, page.Problems())
}
