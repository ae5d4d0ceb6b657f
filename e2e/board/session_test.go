//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
)

// An EventSource reads by the cookie of a session: on the board's own origin, on one that is
// allowed, and on no other.
func TestAnEventSourceBesideTheBoard(t *testing.T) {
	t.Parallel()
	origin := func() string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprint(w, "<!doctype html><title>Another page</title>")
		}))
		t.Cleanup(server.Close)
		return server.URL
	}
	allowed, other := origin(), origin()
	d := harness.Install(t)
	r := d.Serve("one", append(harness.DeskFlags(t), "--api-allowed-origins="+allowed)...)
	harness.AwaitReady(t, r)
	d.Produce(d.Record("D-1", "CREATED", 0))
	page, own := openBoard(t, r, ""), "http://"+r.HTTP
	session := func(method string) {
		status, err := browser.Eval[int](page, fmt.Sprintf(`fetch("%s/v1/session",
			{method: %q, credentials: "include", headers: {Authorization: "Bearer of-the-wall"}}).then((a) => a.status)`, own, method))
		require.NoError(t, err)
		require.Equal(t, http.StatusNoContent, status)
	}
	hear := func(want string) {
		do(t, page, `window.heard = ""; window.source = new EventSource("`+own+`/v1/counts/stream", {withCredentials: true});
			source.addEventListener("counts", (e) => { heard = JSON.parse(e.data).live + " live"; });
			source.onerror = () => { heard = "refused"; };`)
		waitValue(t, page, "heard", want)
		do(t, page, `source.close();`)
	}

	for _, from := range []string{own, allowed} {
		require.NoError(t, page.Go(from))
		session(http.MethodDelete)
		hear("refused")
		session(http.MethodPost)
		hear("1 live")
	}
	require.NoError(t, page.Go(other))
	hear("refused")
}
