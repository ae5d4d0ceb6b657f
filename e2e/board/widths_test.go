//go:build e2e

package board_test

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/kafka"
)

// blankPositions is an expression for the scroll positions of the overview at which its first row has no whole number.
const blankPositions = `(() => {
	const frame = document.querySelector("#overview .across"), [name, ...cells] = frame.querySelector("tbody tr").cells, blank = [];
	const isWhole = (cell) => {
		const range = document.createRange();
		range.selectNodeContents(cell);
		const { left, right } = range.getBoundingClientRect();
		return cell.checkVisibility({ opacityProperty: true }) && left >= name.getBoundingClientRect().right - 1 && right <= frame.getBoundingClientRect().right + 1;
	};
	for (let x = 0; x <= frame.scrollWidth; x += 23) {
		frame.scrollLeft = x;
		frame.dispatchEvent(new Event("scroll")); // the browser would wait for its next frame
		if (!cells.some(isWhole)) blank.push(x);
	}
	return frame.scrollWidth > frame.clientWidth ? blank.join() : "the table does not scroll";
})()`

func TestTheOverviewHasNumbersAtEveryWidth(t *testing.T) {
	t.Parallel()
	s := startShift(t, "--time-zone="+zoneAtNoon())
	var events []kafka.Record
	for i := range 70 { // each status has deliveries that wait, and steps of 1 h 11 min
		statuses := []string{"CREATED", "ASSIGNED", "PICKUP_REQUESTED", "PICKED_UP", "DELIVERING", "RETURNING", "DELIVERED"}
		for step, status := range statuses[:i%7+1] {
			events = append(events, s.RecordWith(fmt.Sprint("D-", i), status, 71*(step-6), "region", "Gyeonggi-do Seongnam",
				"promised_by", s.MinutesOn(-30), courierField, "Kim Min-su of the night shift"))
		}
	}
	s.Produce(events...)
	s.awaitCounted(t)
	page := s.page
	open := func(t *testing.T, width, height int64, query string) {
		t.Helper()
		s.open(t, "kim", "")
		require.NoError(t, page.Size(width, height))
		s.load(t, "lang=en&overview=1&"+query)
		waitText(t, page, "overview-table", "Total")
	}

	t.Run("a phone at each scroll position", func(t *testing.T) {
		for _, query := range []string{"view=flow", "view=time", "by=attr.courier", "by=attr.courier&view=time"} {
			open(t, 320, 740, query)
			blank, err := browser.Eval[string](page, blankPositions)
			require.NoError(t, err)
			require.Empty(t, blank, query)
		}
		open(t, 320, 740, "view=flow&sort=PICKED_UP")
		lookAtAllWidths(t, page, "widths-flow", "overview")
	})
	t.Run("the sorted column comes into sight from both sides", func(t *testing.T) {
		const inSight = `((name, sorted, frame) => sorted.left >= name.right - 1 && sorted.right <= frame.right + 1)(
			...["thead th", "[aria-sort]", ".across"].map((e) => document.querySelector("#overview " + e).getBoundingClientRect()))`
		open(t, 360, 740, "view=flow&sort=DELIVERING")
		waitValue(t, page, inSight, "true")
		click(t, page, "#overview [data-sort=CREATED]")
		waitValue(t, page, texts("#overview [aria-sort]")+"+"+inSight, "Createdtrue")
	})
	t.Run("a portrait wall has all columns", func(t *testing.T) {
		for _, view := range []string{"flow", "live", "time"} {
			open(t, 1080, 1920, "wall=1&view="+view)
			waitValue(t, page, `Array.from(document.querySelectorAll("#overview td")).filter((cell) =>
				!cell.checkVisibility({ opacityProperty: true }) || cell.getBoundingClientRect().right > innerWidth).length`, "0")
			require.NoError(t, page.Screenshot("widths-wall-"+view))
		}
	})
	t.Run("each number of Closed is beside its label", func(t *testing.T) {
		open(t, 1024, 768, "figures=1")
		waitValue(t, page, `Array.from(document.querySelectorAll("#closed li"), (li) => {
			const range = document.createRange();
			range.selectNodeContents(li.querySelector("span"));
			return li.querySelector("b").getBoundingClientRect().left - range.getBoundingClientRect().right < 12;
		})`, "true,true,true,true,true")
		require.NoError(t, page.Screenshot("widths-closed"))
	})
	require.Empty(t, page.Problems())
}

func TestAPhoneKeepsTheNameAndThePromiseInSight(t *testing.T) {
	t.Parallel()
	const name = "Alexandra Konstantinopoulou-Schmidt"
	s := startShift(t, "--time-zone="+zoneAtNoon())
	require.NoError(t, os.WriteFile(s.tokens, []byte(shiftTokens+"of-alexandra "+name+" write\n"), 0o600))
	s.Produce(s.RecordWith("D-1", "CREATED", -400), s.RecordWith("late", "CREATED", -30, "promised_by", s.MinutesOn(-20)), s.RecordWith("late", "DELIVERED", -1))
	s.awaitCounted(t)
	page := s.page
	open := func(t *testing.T, query string) {
		t.Helper()
		s.open(t, "alexandra", query)
		require.NoError(t, page.Size(390, 740))
		waitText(t, page, "signed-in", name)
	}

	t.Run("the search field beside a long name", func(t *testing.T) {
		open(t, "")
		waitValue(t, page, `document.getElementById("find").offsetWidth >= 140`, "true")
		lookAtAllWidths(t, page, "phone-name", "signed-in")
	})
	t.Run("the name in the panel", func(t *testing.T) {
		open(t, "delivery=D-1")
		waitValue(t, page, `document.getElementById("delivery").innerText.match(/Working as .*/)`, "Working as "+name)
		lookAtAllWidths(t, page, "phone-panel", "delivery-title")
	})
	t.Run("the promise of a late delivery", func(t *testing.T) {
		open(t, "show=late")
		for _, width := range []int64{320, 768} {
			require.NoError(t, page.Size(width, 740))
			waitValue(t, page, `document.querySelector("#list [data-id=late]")?.innerText.match(/\d\d:\d\d/g).length`, "2") // the arrival and the promise
		}
		lookAtAllWidths(t, page, "phone-late", "list-card")
	})
	require.Empty(t, page.Problems())
}
