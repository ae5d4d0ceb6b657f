//go:build e2e

package board_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The proxy checks the sign-in only when a request begins, so the stream of the counts goes on.
func TestTheHeaderIsNotCurrentBesideAnExpiredSignIn(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	r := serveWithSignIn(t, p)
	var expired atomic.Bool
	proxy := behindIngress(t, r, func(w http.ResponseWriter, q *http.Request, service http.Handler) {
		if expired.Load() && strings.HasPrefix(q.URL.Path, "/v1/") {
			http.Redirect(w, q, "/sign-in", http.StatusFound)
			return
		}
		q.Header.Set("Authorization", "Bearer "+p.tokenOf("desk-day", time.Hour))
		service.ServeHTTP(w, q)
	})
	page := openAt(t, proxy+"/?lang=en&delivery=D-1")
	waitText(t, page, "signed-in", "Signed in as")
	waitShown(t, page, "that it is current", isCurrent)

	expired.Store(true)
	waitValue(t, page, texts("#state")+` + "|" + document.getElementById("age").textContent.split(" · ")[0]`, "Not current|not signed in")
	require.Contains(t, waitText(t, page, "sign-in", "expired"), "Your sign-in has expired")

	expired.Store(false)
	waitShown(t, page, "that it is current again", isCurrent)
}
