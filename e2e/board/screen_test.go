//go:build e2e

package board_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
)

// inSight is a script that defines seen(selector): how many matching elements are whole on the screen, with nothing over them.
const inSight = `window.seen = (selector) => Array.from(document.querySelectorAll(selector)).filter((e) => {
	const b = e.getBoundingClientRect(), box = e.closest(".card, .tiles"), x = b.x + b.width / 2;
	return e.checkVisibility() && b.top >= 0 && b.left >= 0 && b.bottom <= innerHeight && b.right <= innerWidth &&
		[b.top + 1, b.bottom - 1].every((y) => { const hit = document.elementFromPoint(x, y); return box.contains(hit) && !hit.closest("#batch"); });
}).length;`

// The work is on the first screen of a laptop, a phone and a wall, in both languages and themes.
func TestTheFirstScreenOfTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveQueue(d, "one")
	produceStuck(d, 40, "region", "seoul", "service", "bike", "order_id", "O-1")
	for i, status := range []string{"CREATED", "ASSIGNED", "PICKUP_REQUESTED", "PICKED_UP"} {
		d.Produce(d.RecordWith("D-20261229-000001", status, -400+i, "promised_by", d.MinutesOn(100), "region", "busan", "service", "car", "order_id", "O-77"))
	}
	d.Produce(d.RecordWith("late", "DELIVERING", -49*60, "promised_by", d.MinutesOn(-37)), d.RecordWith("done", "DELIVERED", -5, "promised_by", d.MinutesOn(0)))
	for i := range 7 {
		d.Produce(d.RecordWith(fmt.Sprint("R-", i), "CREATED", -5, "region", fmt.Sprint("region-", i)))
	}
	page := openQueue(t, r, "of-kim")
	waitText(t, page, "list-title", "42")
	claimAs(t, r, "park", "S-02")
	require.NoError(t, page.Before(inSight))
	atLeast := func(t *testing.T, n int, selector string) {
		t.Helper()
		var got int
		harness.Eventually(t, fmt.Sprintf("%d of %s in sight", n, selector), func() (string, bool) {
			var err error
			got, err = browser.Eval[int](page, fmt.Sprintf("seen(%q)", selector))
			return fmt.Sprint(got, err), got >= n
		})
		t.Logf("%d of %s", got, selector)
	}
	clean := func(t *testing.T, name string) {
		t.Helper()
		require.NoError(t, page.Screenshot(name))
		broken, err := page.Axe()
		require.NoError(t, err)
		require.Empty(t, broken, name)
		waitValue(t, page, `document.documentElement.scrollWidth > innerWidth`, "false")
	}
	const rows, problems = "#list tbody tr", "#stuck-total, #overdue-total, #at_risk-total"

	for _, look := range []struct{ lang, theme string }{{"en", "light"}, {"en", "dark"}, {"ko", "light"}, {"ko", "dark"}} {
		name := look.lang + "-" + look.theme
		open := func(t *testing.T, width, height int64, query string) {
			t.Helper()
			require.NoError(t, page.Size(width, height))
			require.NoError(t, page.Go("http://"+r.HTTP+"/?lang="+look.lang+"&theme="+look.theme+query))
			waitValue(t, page, texts(problems+", #closed-total, #list-title b"), "42|1|1|1|42")
			waitShown(t, page, "that it is current", isCurrent)
		}
		for _, size := range [][2]int64{{1440, 900}, {1920, 1080}} {
			t.Run(fmt.Sprint(size[0], "-", name), func(t *testing.T) {
				open(t, size[0], size[1], "")
				_, before := middleOf(t, page, rows)
				mouseClick(t, page, rows+" .why", false)
				atLeast(t, 4, "#timeline li")
				atLeast(t, 1, "#take")
				atLeast(t, 12, rows)
				atLeast(t, 5, problems+", #total, #closed-total")
				_, after := middleOf(t, page, rows)
				require.InDelta(t, before, after, 1, "opening the panel moves no row")
				waitValue(t, page, "scrollY", "0")
				waitValue(t, page, `((panel, header) => [Math.abs(panel.top - header.bottom) < 1, panel.bottom === innerHeight])(
					...["#delivery", "header"].map((e) => document.querySelector(e).getBoundingClientRect()))`, "true,true")
				press(t, page, "JJ")
				atLeast(t, 12, rows)
				clean(t, fmt.Sprint("first-", size[0], "-", name))
			})
		}
		t.Run("390-"+name, func(t *testing.T) {
			open(t, 390, 844, "")
			atLeast(t, 3, problems)
			atLeast(t, 6, "#live b")
			atLeast(t, 4, rows)
			clean(t, "first-390-"+name)
			do(t, page, `scrollTo(0, 900)`)
			const row = "#list [data-id=S-17] .why"
			_, before := middleOf(t, page, row)
			mouseClick(t, page, row, false)
			waitValue(t, page, openID, "S-17")
			atLeast(t, 3, "#take, #timeline li")
			waitValue(t, page, `((b) => [b.left, b.width === innerWidth, b.bottom === innerHeight])(document.getElementById("delivery").getBoundingClientRect())`, "0,true,true")
			clean(t, "first-sheet-"+name)
			mouseClick(t, page, "#close", false)
			waitValue(t, page, focusedID, "S-17")
			_, after := middleOf(t, page, row)
			require.InDelta(t, before, after, 1, "closing the sheet keeps the place")
			press(t, page, "x")
			clean(t, "first-selected-"+name)
		})
		t.Run("wall-"+name, func(t *testing.T) {
			open(t, 1920, 1080, "&wall=1")
			atLeast(t, 12, rows)
			open(t, 1920, 1080, "&wall=1&overview=1")
			// Of ten regions, those that are not shown have one delivery each, which is not stuck.
			waitValue(t, page, texts("#overview :is(.others, .total) > :nth-child(2), #overview .others > :nth-child(5)"), "5|0|49")
			waitText(t, page, "overview-table", map[string]string{"en": "5 others", "ko": "그 외 5개"}[look.lang])
			// After a few minutes, the trend takes the card's other line.
			waitValue(t, page, `((b) => b.offsetHeight < 2 * parseFloat(getComputedStyle(b).fontSize))(document.querySelector("#longest button"))`, "true")
			atLeast(t, 5, rows)
			clean(t, "first-wall-"+name)
		})
	}
	t.Run("Unknown is last, and only there if a delivery has it", func(t *testing.T) {
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&overview=1"))
		ends := texts("#live li:is(:first-child, :last-child) .name, #overview thead th:last-child")
		waitValue(t, page, ends, "Created|Returning|Returning")
		waitValue(t, page, `/^Total at \d\d:\d\d:\d\d$/.test(document.querySelector("#overview .total th").textContent)`, "true")
		d.Produce(d.RecordWith("odd", "TELEPORTED", -1))
		waitValue(t, page, ends, "Created|Unknown|Unknown")
	})
	t.Run("no line breaks inside a value", func(t *testing.T) {
		require.NoError(t, page.Size(390, 844))
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&figures=1"))
		waitValue(t, page, `/^longest: 13 h( \d+ min)? over$/.test(document.getElementById("longest").textContent)`, "true")
		waitValue(t, page, `document.getElementById("longest").style.setProperty("width", "1px") ?? document.querySelector("#longest .value").getClientRects().length`, "1")
	})
	require.Empty(t, page.Problems())
}
