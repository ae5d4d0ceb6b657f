//go:build e2e

package board_test

import (
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
)

// statusByCookie is an expression for the status of a request that has only the browser's cookies.
const statusByCookie = `((q) => { q.open("GET", "/v1/statuses", false); q.send(); return q.status; })(new XMLHttpRequest())`

func changeToken(t *testing.T, page *browser.Page, token string) {
	t.Helper()
	click(t, page, "#menu-button")
	click(t, page, "#token-button")
	logIn(t, page, token)
}

func TestASharedComputerIsSafe(t *testing.T) {
	t.Parallel()
	s := startShift(t)
	page := s.page
	produceStuck(s.Deployment, 4)
	drafts := valuesOf("#batch-note, #note, #closing-reason") + ` + "|" + ` + texts("#list .taken .draft") + ` + "|" + ` + visibleText("#batch-undo")
	forgetDuringOutage := func(t *testing.T) {
		t.Helper()
		s.open(t, "kim", "wall=1")
		waitValue(t, page, statusByCookie, "200")
		s.open(t, "kim", "")
		do(t, page, `window.failing = /v1/;`)
		click(t, page, "#menu-button")
		click(t, page, "#forget-button")
	}

	t.Run("drafts and Undo belong to a name", func(t *testing.T) {
		s.open(t, "kim", "")
		waitValue(t, page, visibleText("#signed-in"), "Working as kim")
		inBatch(t, page, "#batch-claim", "", "Claimed 1 of 1.", "S-01")
		click(t, page, rowButton("S-02"))
		fillIn(t, page, "#note", "first")
		click(t, page, rowButton("S-03"))
		fillIn(t, page, "#note", "second")
		fillIn(t, page, "#closing-reason", "duplicate")
		click(t, page, rowBox("S-04"))
		fillIn(t, page, "#batch-note", "for all")

		do(t, page, `performance.clearResourceTimings()`)
		changeToken(t, page, "renewed")
		waitValue(t, page, requestsWith("v1/rules")+" > 0", "true")
		waitValue(t, page, drafts, "for all|second|duplicate|not saved: first|Undo")
		s.look(t, "working-as")

		changeToken(t, page, "of-park")
		waitValue(t, page, visibleText("#signed-in"), "Working as park")
		waitValue(t, page, drafts, "||||false")
		waitValue(t, page, visibleText("#recent-button"), "false")
	})
	t.Run("a note is not saved under a name that the board has not shown", func(t *testing.T) {
		s.open(t, "kim", "delivery=S-04")
		waitText(t, page, "taken", "Unclaimed")
		fillIn(t, page, "#note", "by kim")
		do(t, page, `sessionStorage.setItem("token", "of-park"); document.getElementById("take").click();`)
		waitText(t, page, "taking-why", "Not saved: this tab now works as park.")
		awaitStored(t, s.replica, "S-04", "[owner,note_log]", `[]`)
	})
	t.Run("forgetting a token during an outage says what is left, and finishes later", func(t *testing.T) {
		forgetDuringOutage(t)
		waitText(t, page, "login-why", "the service has not deleted the wall view's cookie")
		waitValue(t, page, `document.getElementById("counts").checkVisibility()`, "false")
		s.look(t, "not-forgotten")
		do(t, page, `window.failing = null;`)
		waitValue(t, page, asksForToken, "This service requires an API token.")
		waitValue(t, page, statusByCookie, "401")
	})
	t.Run("the next tab deletes the cookie before it reads", func(t *testing.T) {
		forgetDuringOutage(t)
		waitValue(t, page, `sessionStorage.getItem("token")`, "null")
		require.NoError(t, page.Go("http://"+s.replica.HTTP+"/?lang=en"))
		waitValue(t, page, asksForToken, "This service requires an API token.")
		waitValue(t, page, statusByCookie, "401")
	})
	t.Run("the form for a revoked token stays closed", func(t *testing.T) {
		s.open(t, "kim", "delivery=S-02")
		require.NoError(t, os.WriteFile(s.tokens, []byte("of-park park write\n"), 0o600))
		waitValue(t, page, asksForToken, "The token is invalid or was revoked.")
		click(t, page, "#login .close")
		do(t, page, `performance.clearResourceTimings()`)
		waitValue(t, page, `(dispatchEvent(new Event("online")), `+requestsWith("v1/statuses")+" > 3)", "true")
		waitValue(t, page, asksForToken, "false")
		click(t, page, "#take")
		waitValue(t, page, asksForToken, "The token is invalid or was revoked.")
	})
	require.Empty(t, page.Problems())
}

func TestAnExpiredSignInCoversNoNoteOnAPhone(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	var jwt atomic.Value
	jwt.Store(p.tokenOf("desk-day", time.Hour))
	proxy := behindIngress(t, serveWithSignIn(t, p), func(w http.ResponseWriter, q *http.Request, service http.Handler) {
		q.Header.Set("Authorization", "Bearer "+jwt.Load().(string))
		service.ServeHTTP(w, q)
	})
	page := openAt(t, "about:blank", proxy+"/?lang=ko&theme=light&delivery=D-1")
	require.NoError(t, page.Size(360, 740))
	waitText(t, page, "taken", "담당자가 없습니다")
	fillIn(t, page, "#note", "부재중")

	jwt.Store(p.tokenOf("desk-day", -time.Second))
	require.NotRegexp(t, `[A-Za-z]`, waitText(t, page, "sign-in", "로그인이 만료되었습니다"))
	requireInView(t, page, "#sign-in a")
	requireInView(t, page, "#note")
	lookAt(t, page, "expired-360-ko")

	jwt.Store(p.tokenOf("desk-day", time.Hour))
	waitValue(t, page, shownOf+` + "|" + `+valuesOf("#note"), "signed-in|부재중")
}
