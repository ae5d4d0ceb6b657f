//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
)

// inView is an expression for those of some elements that can be seen.
func inView(selector string) string {
	return fmt.Sprintf(`Array.from(document.querySelectorAll(%q)).filter((e) => e.checkVisibility()).map((e) => e.id || e.className)`, selector)
}

// personalParts are the name, the list, the drafts and Undo.
var personalParts = inView("#signed-in, #list, #list .taken .draft, #batch-undo, #recent-button, #note")

// leaveWork claims one delivery, and leaves a draft for it and for another, which stays open.
func leaveWork(t *testing.T, page *browser.Page, claimed, open string) {
	t.Helper()
	inBatch(t, page, "#batch-claim", "", "Claimed 1 of 1.", claimed)
	for _, id := range []string{claimed, open} {
		click(t, page, rowButton(id))
		fillIn(t, page, "#note", "a draft")
	}
	waitValue(t, page, personalParts, "signed-in,recent-button,list,draft,batch-undo,note")
}

// holdChange keeps back the next change until the page's release() is called, and then answers it with a proxy's 504.
func holdChange(t *testing.T, page *browser.Page) {
	t.Helper()
	do(t, page, `const send = fetch;
		window.release = null;
		window.fetch = async (path, options) => {
			if (options?.method !== "PUT") return send(path, options);
			window.fetch = send;
			await new Promise((resolve) => { window.release = resolve; });
			return new Response("", {status: 504});
		};`)
}

func TestANewTokenInheritsNothing(t *testing.T) {
	t.Parallel()
	s := startShift(t)
	page, r := s.page, s.replica
	produceStuck(s.Deployment, 9)
	s.awaitCounted(t)

	t.Run("during an outage", func(t *testing.T) {
		s.open(t, "kim", "")
		leaveWork(t, page, "S-01", "S-02")
		do(t, page, `window.failing = /v1/;`)
		click(t, page, "#menu-button")
		click(t, page, "#token-button")
		fillIn(t, page, "#token", "of-park")
		click(t, page, "#login .main")
		waitValue(t, page, personalParts, "")
		waitValue(t, page, visibleText("#in-doubt"), "The board is hidden until the service confirms the new token.")
		s.look(t, "token-unconfirmed")

		do(t, page, `window.failing = null;`)
		waitValue(t, page, visibleText("#signed-in"), "Working as park")
		waitValue(t, page, personalParts+" + "+valuesOf("#note"), "signed-in,list,note")
		inPanel(t, page, "S-02", "#take", "by park")
		awaitStored(t, r, "S-02", storedNotes, `[["park","by park"]]`)
	})
	for name, c := range map[string]struct {
		id       string
		answered bool // before the token changes
		change   func(t *testing.T, id string)
	}{
		"a closing that is being checked": {"S-03", true, func(t *testing.T, _ string) { closeByHand(t, page, "FAILED", "lost") }},
		"a closing that is under way":     {"S-04", false, func(t *testing.T, _ string) { closeByHand(t, page, "FAILED", "lost") }},
		"a claim that is under way":       {"S-05", false, func(t *testing.T, _ string) { click(t, page, "#take") }},
		"a batch that is under way": {"S-06", false, func(t *testing.T, id string) {
			click(t, page, rowBox(id))
			click(t, page, "#batch-claim")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s.open(t, "kim", "delivery="+c.id)
			waitText(t, page, "taken", "Unclaimed")
			holdChange(t, page)
			c.change(t, c.id)
			waitValue(t, page, "release !== null", "true")
			if c.answered {
				do(t, page, "release();")
				waitText(t, page, "closing-why", "No confirmation yet")
			}
			changeToken(t, page, "of-park")
			waitValue(t, page, visibleText("#signed-in"), "Working as park")
			waitValue(t, page, `document.querySelectorAll("#take:disabled, #closing-send:disabled, #batch-claim:disabled").length`, "0")
			do(t, page, "release();")

			// The check of Park's own lost change begins later than Kim's, and so ends later.
			loseResponse(t, page, false)
			click(t, page, rowBox("S-09"))
			click(t, page, "#batch-claim")
			waitText(t, page, "batch-failures", "No confirmation yet")
			do(t, page, passTime(13))
			waitValue(t, page, texts("#batch-failures li, #taking-why, #closing-why"),
				"Not saved: the service cannot save right now. Try again in a moment, and tell your platform team if this lasts.||")
		})
	}
	t.Run("forgetting reaches the person's other tabs", func(t *testing.T) {
		// This tab has left the board, and keeps its token. A tab that it opens gets a copy.
		s.open(t, "kim", "")
		require.NoError(t, page.Go("http://"+r.HTTP+"/board/board.css"))
		for _, tab := range [][3]string{{"next", "of-park", ""}, {"wall", "of-kim", "&wall=1"}, {"own", "of-kim", ""}} {
			do(t, page, fmt.Sprintf(`sessionStorage.setItem("token", %q); onkeydown = () => { window.%s = open("/?lang=en%s"); };`, tab[1], tab[0], tab[2]))
			press(t, page, "o") // only a user's action may open a tab
		}
		waitValue(t, page, `[own, wall, next].map((tab) => tab.document.getElementById("signed-in")?.textContent)`, "Working as kim,Working as kim,Working as park")
		waitValue(t, page, statusByCookie, "200")

		do(t, page, `own.document.getElementById("forget-button").click();`)

		waitValue(t, page, `[own, wall, next].map((tab) => tab.sessionStorage.getItem("token"))`, ",,of-park")
		waitValue(t, page, statusByCookie, "401")
		do(t, page, `for (const tab of [own, wall, next]) tab.close();`)
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en"))
		waitValue(t, page, asksForToken, "This service requires an API token.")
	})
	require.Empty(t, page.Problems())
}

func TestWhoMayOnlyCloseCloses(t *testing.T) {
	t.Parallel()
	s := startShift(t)
	produceStuck(s.Deployment, 1)
	require.NoError(t, s.page.Before(hasten))
	s.open(t, "kim", "delivery=S-01")
	waitText(t, s.page, "taken", "Unclaimed")
	fillIn(t, s.page, "#note", "no answer")

	require.NoError(t, os.WriteFile(s.tokens, []byte("of-kim kim close\n"), 0o600))
	waitValue(t, s.page, inView("#note, #closing"), "closing")

	t.Run("the label", func(t *testing.T) {
		waitValue(t, s.page, visibleText("#read-only"), "Close only")
		waitText(t, s.page, "taking-not", "You can close deliveries by hand")
		s.look(t, "close-only")
	})
	t.Run("the hidden note", func(t *testing.T) {
		closeByHand(t, s.page, "FAILED", "lost")
		awaitStored(t, s.replica, "S-01", "[status,note_log]", `["FAILED"]`)
	})
}

func TestANewSignInInheritsNothing(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	r := serveWithSignIn(t, p)
	var jwt atomic.Value
	signIn := func(account string, lifetime time.Duration) { jwt.Store(p.tokenOf(account, lifetime)) }
	signIn("desk-ana", time.Hour)
	proxy := behindIngress(t, r, func(w http.ResponseWriter, q *http.Request, service http.Handler) {
		q.Header.Set("Authorization", "Bearer "+jwt.Load().(string))
		service.ServeHTTP(w, q)
	})
	page := openAt(t, "about:blank")
	require.NoError(t, page.Size(1280, 800))
	// Without the look at the rules every 30 seconds, the board cannot learn the name by waiting.
	require.NoError(t, page.Before(`{ const later = setTimeout; window.setTimeout = (f, ms) => ms === 30_000 ? 0 : later(f, ms); }`))
	openAsAna := func(t *testing.T) {
		t.Helper()
		signIn("desk-ana", time.Hour)
		require.NoError(t, page.Go(proxy+"/?lang=en&theme=light&show=all&delivery=D-2"))
		waitText(t, page, "signed-in", "desk-ana")
		waitShown(t, page, "that it is current", isCurrent)
		waitValue(t, page, listedIDs, "D-1,D-2")
	}

	for name, focus := range map[string]func(t *testing.T){
		"the window": func(t *testing.T) { do(t, page, `dispatchEvent(new Event("focus"));`) },
		"the note":   func(t *testing.T) { mouseClick(t, page, "#note", false) },
	} {
		t.Run("a new name is shown when "+name+" gets the focus", func(t *testing.T) {
			openAsAna(t)
			inPanel(t, page, "D-2", "#add-note", "Ana before "+name)
			fillIn(t, page, "#note", "Ana's draft")
			signIn("desk-bob", time.Hour)
			focus(t)
			waitValue(t, page, visibleText("#signed-in")+" + "+valuesOf("#note"), "Signed in as desk-bob@example.com")
			inPanel(t, page, "D-2", "#add-note", "Bob after "+name)
			waitValue(t, page, shownNotes+`.split("|")[0]`, "desk-bob@example.com, TIME: Bob after "+name)
		})
	}
	t.Run("somebody without access", func(t *testing.T) {
		openAsAna(t)
		leaveWork(t, page, "D-1", "D-2")
		signIn("desk-ana", -time.Second)
		waitText(t, page, "sign-in-why", "Your sign-in has expired")
		signIn("sales-cho", time.Hour)
		waitText(t, page, "sign-in-why", "Your account has no access")
		waitValue(t, page, personalParts, "")
		requireInView(t, page, "#sign-in a")
		require.NoError(t, page.Screenshot("no-access"))

		signIn("desk-ana", time.Hour)
		waitValue(t, page, personalParts+" + "+valuesOf("#note"), "signed-in,list,note")
	})
}
