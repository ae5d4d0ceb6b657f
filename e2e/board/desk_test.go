//go:build e2e

package board_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// openDesk opens the board of a replica with a user's token. The page does not poll, so every later change
// must have come through the stream.
func openDesk(t *testing.T, r *replica.Replica, token string) *browser.Page {
	t.Helper()
	page := openBoard(t, r, "")
	require.NoError(t, page.Before(`sessionStorage.setItem("token", "`+token+`");
		const later = window.setTimeout; window.setTimeout = (f, ms, ...more) => later(f, ms >= 3000 ? 3600e3 : ms, ...more);`))
	require.NoError(t, page.Before(insist))
	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en"))
	waitShown(t, page, "that it is current", isCurrent)
	return page
}

// Two users have the boards of two replicas open. Each sees what the other sets, and if both claim a delivery,
// one is told who has it.
func TestTwoPeopleAtTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	file := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(file, []byte("token-of-kim kim write\ntoken-of-park park write\ntoken-of-the-wall wall read\n"), 0o600))
	flags := []string{"--stuck-after=2h", "--api-token-file=" + file}
	one, two := d.Serve("one", flags...), d.Serve("two", flags...)
	harness.AwaitReady(t, one, two)
	d.Produce(d.Record("D-1", "CREATED", 0), d.Record("D-2", "CREATED", 60), d.Record("D-3", "ASSIGNED", 0)) // an hour ago
	kim, park := openDesk(t, one, "token-of-kim"), openDesk(t, two, "token-of-park")
	for _, page := range []*browser.Page{kim, park} {
		waitShown(t, page, "all deliveries", func(s shown) bool { return s.Total == 3 })
		waitText(t, page, "stuck-total", "0")
	}

	t.Run("a limit moves the tiles of both", func(t *testing.T) {
		require.NoError(t, kim.Type("l"))
		do(t, kim, `document.getElementById("limit-status").value = "CREATED"; document.getElementById("limit-after").value = "30 min";
			document.querySelector("#limit-form button").click();`)
		waitText(t, park, "stuck-total", "2")
		waitText(t, kim, "stuck-total", "2")
		tile, err := browser.Eval[string](park, `document.querySelector("#live li[data-status=CREATED] .late").textContent`)
		require.NoError(t, err)
		require.Equal(t, "2 stuck", tile)
		waitText(t, kim, "limits-table", "kim")
		broken, err := kim.Axe()
		require.NoError(t, err)
		require.Empty(t, broken, "with the limits open")
		require.NoError(t, kim.Type("\x1b"))
	})

	t.Run("two take the same delivery", func(t *testing.T) {
		pages := []*browser.Page{kim, park}
		for _, page := range pages {
			do(t, page, `Array.from(document.querySelectorAll("#list td button")).find((b) => b.textContent === "D-1").click();`)
			waitText(t, page, "taken", "Unclaimed")
		}
		// All is drawn anew now and then, also while somebody writes.
		do(t, kim, `document.getElementById("note").focus(); document.getElementById("note").value = "at the door";
			document.getElementById("language").dispatchEvent(new Event("change"));`)
		written, err := browser.Eval[string](kim, `document.activeElement.id + ": " + document.getElementById("note").value`)
		require.NoError(t, err)
		require.Equal(t, "note: at the door", written)
		// Both click while it is unclaimed, and park's request is delayed.
		do(t, park, `const send = fetch, arrived = new Promise((resolve) => { window.arrive = resolve; });
			window.fetch = async (path, options) => { if (options.method === "PUT") await arrived; return send(path, options); };`)
		click(t, park, "#take")
		click(t, kim, "#take")
		waitText(t, kim, "taken", "Claimed by you since")
		do(t, park, `arrive();`)
		waitText(t, park, "taking-why", "Not saved: claimed by kim since")
		waitText(t, park, "taken", "Claimed by kim since")
		require.Empty(t, waitText(t, kim, "taking-why", ""))
		waitText(t, park, "whose", "Unclaimed 1")
		do(t, park, `document.activeElement.blur();`)
		require.NoError(t, park.Type("t"))
		waitValue(t, park, `document.activeElement.id`, "take-over") // a single key press does not release another user's claim
	})

	t.Run("a takeover keeps the note and the snooze", func(t *testing.T) {
		fillIn(t, kim, "#alone", "2 h")
		click(t, kim, "#take")
		_, snooze, _ := strings.Cut(waitText(t, park, "taken", "snoozed until"), " · ")
		click(t, park, "#take-over")
		click(t, park, "#handover-confirm")
		require.Contains(t, waitText(t, kim, "taken", "Claimed by park"), snooze)
		waitValue(t, park, shownNotes, "kim, TIME: at the door")
	})

	t.Run("who may only read changes nothing", func(t *testing.T) {
		wall := openDesk(t, two, "token-of-the-wall")
		waitText(t, wall, "list", "D-1")
		click(t, wall, "#list [data-id=D-1] button")
		waitText(t, wall, "taken", "Claimed by ")
		hidden, err := browser.Eval[bool](wall, `document.getElementById("taking-fields").hidden && document.getElementById("taking-not").textContent !== ""`)
		require.NoError(t, err)
		require.True(t, hidden)
	})
	require.Empty(t, append(kim.Problems(), park.Problems()...))
}
