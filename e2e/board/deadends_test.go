//go:build e2e

package board_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
)

const asksForToken = `document.getElementById("login").open && document.getElementById("login-why").textContent`

func TestATokenIsEnteredChangedAndForgotten(t *testing.T) {
	t.Parallel()
	onBothScreens(t, func(t *testing.T, fit func(*browser.Page) *browser.Page, look func(*browser.Page, string)) {
		d := harness.Install(t)
		tokens := d.WriteFile("tokens", "of-kim kim write\nof-park park write\n")
		r := d.Serve("one", "--api-token-file="+tokens)
		harness.AwaitReady(t, r)
		produceStuck(d, 1)
		page := fit(openBoard(t, r, ""))
		require.NoError(t, page.Before(hasten+insist))
		newTab := func(query string) {
			do(t, page, `sessionStorage.clear();`)
			require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&theme=light"+query))
		}
		hasCookie := `await fetch("v1/statuses").then((a) => a.ok)`
		awaitCookie := func(want bool) {
			harness.Eventually(t, fmt.Sprint("the cookie: ", want), func() (string, bool) {
				got, err := browser.Eval[bool](page, "(async () => "+hasCookie+")()")
				return fmt.Sprint(got, err), err == nil && got == want
			})
		}

		newTab("&wall=0")
		waitValue(t, page, asksForToken, "This service requires an API token.")
		fillIn(t, page, "#token", "토큰")
		click(t, page, "#login .main")
		waitValue(t, page, asksForToken, "The token is invalid or was revoked.")
		logIn(t, page, "of-\u200bkim\u00a0")
		waitValue(t, page, `document.body.classList.contains("wall")`, "false")

		// A visit to the wall view leaves no cookie, and a wall's cookie is no dead end.
		click(t, page, "#menu-button")
		click(t, page, "#wall")
		awaitCookie(true)
		press(t, page, "w")
		awaitCookie(false)
		press(t, page, "w")
		awaitCookie(true)
		newTab("")
		click(t, page, "#read-only")
		look(page, "token-read-only")
		click(t, page, "#read-only-token")
		logIn(t, page, "of-kim")
		inBatch(t, page, "#batch-claim", "", "Claimed 1 of 1.", "S-01")

		click(t, page, "#menu-button")
		look(page, "token-menu")
		click(t, page, "#token-button")
		logIn(t, page, "of-park")
		waitValue(t, page, texts("#list td.taken"), "kim")

		// The form is in view above a dialog, which keeps what was typed.
		click(t, page, "#limits-button")
		click(t, page, "#limits-rule [value=working-days]")
		fillIn(t, page, "#calendar-holidays", "2031-01-01")
		require.NoError(t, os.WriteFile(tokens, []byte("renewed park write\n"), 0o600))
		waitValue(t, page, asksForToken, "The token is invalid or was revoked.")
		requireInView(t, page, "#token")
		require.NoError(t, page.Screenshot("token-revoked-"+filepath.Base(t.Name())))
		logIn(t, page, "renewed")
		waitValue(t, page, `document.getElementById("calendar-holidays").value`, "2031-01-01")
		click(t, page, "#limits .close")

		require.NoError(t, os.WriteFile(tokens, []byte("renewed park read\n"), 0o600))
		waitValue(t, page, visibleText("#read-only"), "Read-only")

		click(t, page, "#menu-button")
		do(t, page, `localStorage.setItem("name", "kim")`) // as with a token without a name
		click(t, page, "#forget-button")
		waitValue(t, page, asksForToken, "This service requires an API token.")
		waitValue(t, page, `localStorage.getItem("name")`, "null")
		awaitCookie(false)
	})
}

func TestAnExpiredSignInIsInViewInADialog(t *testing.T) {
	t.Parallel()
	onBothScreens(t, func(t *testing.T, fit func(*browser.Page) *browser.Page, look func(*browser.Page, string)) {
		p := startProvider(t)
		var expired atomic.Bool
		jwt := p.tokenOf("desk-day", time.Hour)
		proxy := behindIngress(t, serveWithSignIn(t, p), func(w http.ResponseWriter, q *http.Request, service http.Handler) {
			if expired.Load() {
				http.Redirect(w, q, p.URL+"/authorize", http.StatusFound)
				return
			}
			q.Header.Set("Authorization", "Bearer "+jwt)
			service.ServeHTTP(w, q)
		})
		page := fit(openAt(t, "about:blank", proxy+"/?lang=en"))
		click(t, page, "#limits-button")
		click(t, page, "#limits-rule [value=working-days]")
		fillIn(t, page, "#calendar-holidays", "2031-01-01")

		expired.Store(true)
		click(t, page, "#calendar-form button")
		waitText(t, page, "limits-error", "Not saved: sign in again")
		requireInView(t, page, "#sign-in a")
		look(page, "sign-in-dialog")
		click(t, page, "#limits .close")
		requireInView(t, page, "#sign-in a")

		expired.Store(false)
		waitValue(t, page, shownOf, "signed-in")
		click(t, page, "#limits-button")
		waitValue(t, page, `document.getElementById("calendar-holidays").value`, "2031-01-01")
	})
}

func TestAFailedExportSaysSo(t *testing.T) {
	t.Parallel()
	onBothScreens(t, func(t *testing.T, fit func(*browser.Page) *browser.Page, look func(*browser.Page, string)) {
		d := harness.Install(t)
		r := serveQueue(d, "one")
		for i := range 501 {
			d.Produce(d.RecordWith(fmt.Sprint("D-", i), "CREATED", -400, "order_id", "#N/A"))
		}
		page := fit(openQueue(t, r, "of-kim"))
		waitText(t, page, "list-title", "Needs attention 501")

		do(t, page, failRequests+`window.failing = /cursor=/;`)
		click(t, page, "#csv")
		waitText(t, page, "csv-why", "No file was saved: the service has an error. Try again.")
		requireInView(t, page, "#csv-why")
		look(page, "csv-failed")

		// savedCSV makes the first click of a double click.
		do(t, page, `window.failing = null; const button = document.getElementById("csv");
			button.addEventListener("click", () => queueMicrotask(() => button.dispatchEvent(new MouseEvent("click", {detail: 2}))), {once: true});`)
		saved := savedCSV(t, page)
		require.Len(t, saved, 501)
		require.Equal(t, `="#N/A"`, saved["D-500"]["Order"])
	})
}

func TestThresholdsOpenedFromAnOutcomeAreOfALiveStatus(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	produceStuck(d, 1)
	page := openQueue(t, r, "of-kim")
	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&status=DELIVERED"))
	waitText(t, page, "stuck-total", "1")
	click(t, page, "#limits-button")
	waitValue(t, page, `document.getElementById("limit-status").value`, "ASSIGNED")
	fillIn(t, page, "#limit-after", "3d")
	click(t, page, "#limit-form button")
	waitText(t, page, "stuck-total", "0")
}

// It has a broker of its own, and the machine to itself.
func TestWithoutKafkaADispatcherReadsKorean(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
	defer cancel()
	cluster, err := broker.StartProxied(ctx, t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	d := harness.NewDeploymentOn(t, cluster.Cluster)
	d.CreateTopics("--partitions=" + strconv.Itoa(harness.Partitions))
	r := d.Serve("one", "--kafka-brokers="+cluster.ClientAddresses(), "--api-token-file="+d.WriteFile("tokens", "of-kim kim write,close\n"))
	harness.AwaitReady(t, r)
	produceStuck(d, 1)
	page := openBoard(t, r, "?lang=ko&theme=light&delivery=S-01")
	require.NoError(t, page.Size(390, 664))
	logIn(t, page, "of-kim")
	click(t, page, "#closing summary")
	fillIn(t, page, "#closing-status", "CANCELLED")
	fillIn(t, page, "#closing-reason", "중복")

	cluster.Proxies[0].Block(true)
	click(t, page, "#closing-send")
	click(t, page, "#take")

	require.NotRegexp(t, `[A-Za-z]`, waitText(t, page, "taking-why", "저장되지 않았습니다. 지금은 서비스가 저장할 수 없습니다."))
	require.NotRegexp(t, `[A-Za-z]`, waitText(t, page, "closing-why", "저장"))
	requireInView(t, page, "#closing-why")
	require.NoError(t, page.Screenshot("no-kafka-phone"))
	cluster.Proxies[0].Block(false)
}

func TestAStreamThatALoadBalancerCutsReconnectsQuietly(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	var cuts atomic.Int32
	ingress := behindIngress(t, r, func(w http.ResponseWriter, q *http.Request, service http.Handler) {
		ctx, cancel := context.WithTimeout(q.Context(), 12*time.Second)
		defer cancel()
		defer func() { // the proxy aborts the response with a panic
			if ctx.Err() != nil && q.Context().Err() == nil {
				cuts.Add(1)
			}
		}()
		service.ServeHTTP(w, q.WithContext(ctx))
	})
	page := openAt(t, "about:blank", ingress+"/?lang=en")
	waitShown(t, page, "that it is current", isCurrent)
	do(t, page, `window.states = new Set(); const header = document.querySelector(".freshness");
		new MutationObserver(() => states.add(document.getElementById("state").textContent)).observe(header, {subtree: true, childList: true, characterData: true});`)

	harness.Eventually(t, "three cuts", func() (string, bool) { return fmt.Sprint(cuts.Load()), cuts.Load() >= 3 })

	waitValue(t, page, `[...states]`, "Current")
	require.NoError(t, r.Kill())
	waitShown(t, page, "that the server is gone", isNotCurrent)
}

// Envoy Gateway redirects a path with an escaped slash by default.
func TestARedirectOfOnePathIsNoSignIn(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	d.Produce(d.RecordWith("WH/OUT/00012", "CREATED", -400))
	ingress := behindIngress(t, r, func(w http.ResponseWriter, q *http.Request, service http.Handler) {
		if strings.Contains(q.URL.RawPath, "%2F") {
			http.Redirect(w, q, q.URL.Path, http.StatusTemporaryRedirect) //nolint:gosec // G710: the imitated proxy does that
			return
		}
		service.ServeHTTP(w, q)
	})
	page := openAt(t, "about:blank", ingress+"/?lang=en")
	logIn(t, page, "of-kim")

	inBatch(t, page, "#batch-claim", "", "Claimed 1 of 1.", "WH/OUT/00012")
	click(t, page, "#list td.id button")
	waitText(t, page, "standing", "Request failed: a proxy has redirected the request, so tell your platform team.")
	waitValue(t, page, shownOf, "signed-in")
}
