//go:build e2e

package board_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheBoardIsLegible(t *testing.T) {
	t.Parallel()
	s := startShift(t)
	page, r := s.page, s.replica
	for i := range 152 {
		s.Produce(s.RecordWith(fmt.Sprintf("D-%03d", i), "CREATED", -400, "region", "Gyeonggi-do Seongnam", "promised_by", s.MinutesOn(-30), courierField, fmt.Sprint("R-", i%12)))
	}
	s.Produce(s.RecordWith("late", "CREATED", -30, "promised_by", s.MinutesOn(-20)), s.RecordWith("late", "DELIVERED", -1))
	s.awaitCounted(t)
	onPhone := func(t *testing.T, query string) {
		t.Helper()
		s.open(t, "kim", "")
		require.NoError(t, page.Size(360, 740))
		s.load(t, "lang=en&"+query)
	}

	t.Run("a phone shows the sorted column, and no part of a number", func(t *testing.T) {
		onPhone(t, "overview=1")
		waitText(t, page, "overview-table", "At risk")
		waitText(t, page, "overview-table", "Gyeonggi-do Seongnam") // the headings alone fit the screen
		waitValue(t, page, `((frame, sorted) => sorted.right <= frame.right + 1)(
			...["#overview .across", "#overview [aria-sort]"].map((e) => document.querySelector(e).getBoundingClientRect()))`, "true")
		waitValue(t, page, `((frame) => Array.from(document.querySelectorAll("#overview tbody td")).filter((cell) =>
			cell.checkVisibility({opacityProperty: true}) && cell.getBoundingClientRect().right > frame.right + 6).length)(
			document.querySelector("#overview .across").getBoundingClientRect())`, "0")
		s.look(t, "sorted-column")
	})
	t.Run("a pressed button scrolls behind the count of the list", func(t *testing.T) {
		onPhone(t, "")
		waitText(t, page, "list-title", "152")
		do(t, page, `scrollBy(0, document.querySelector("#which [aria-pressed=true]").getBoundingClientRect().top - 6)`)
		waitValue(t, page, `((b) => document.elementFromPoint(b.x + b.width / 2, b.y + b.height / 2).closest(".title") !== null)(
			document.querySelector("#which [aria-pressed=true]").getBoundingClientRect())`, "true")
	})
	t.Run("a search of the overview ends with its grouping", func(t *testing.T) {
		s.open(t, "kim", "overview=1")
		click(t, page, `#overview-by [data-by="attr.courier"]`)
		waitText(t, page, "overview-end", "5 of 12")
		do(t, page, `document.getElementById("overview-search").focus()`)
		press(t, page, "R-11")
		waitValue(t, page, overviewRows, "R-11 12 12")
		do(t, page, `history.back()`)
		waitValue(t, page, overviewRows+` + "|" + `+valuesOf("#overview-search"), "Gyeonggi-do Seongnam 152 152|no region 0 0|")
	})
	t.Run("a long note hides no older one", func(t *testing.T) {
		changeAs(t, r, "park", "/v1/deliveries/D-000/notes/old", `{"note":"`+refund+`"}`)
		changeAs(t, r, "park", "/v1/deliveries/D-000/notes/long", `{"note":"`+strings.Repeat("부재중이라 ", 80)+`"}`)
		onPhone(t, "delivery=D-000")
		waitText(t, page, "notes", refund)
		waitValue(t, page, `((notes) => notes.scrollHeight - notes.clientHeight)(document.getElementById("notes"))`, "0")
	})
	t.Run("the holder and the author of a note stand apart", func(t *testing.T) {
		changeAs(t, r, "kim", "/v1/deliveries/D-001/taken", `{"note":"no answer"}`)
		changeAs(t, r, "park", "/v1/deliveries/D-001/taken", `{"from":"kim"}`)
		s.open(t, "the-wall", "order=id")
		waitValue(t, page, withoutTimes("#list [data-id=D-001] .taken"), "park · kim, TIME: no answer")
	})
	t.Run("the file of late deliveries has the last note, and dates", func(t *testing.T) {
		changeAs(t, r, "park", "/v1/deliveries/late/notes/call", `{"note":"voucher sent"}`)
		s.open(t, "kim", "show=late")
		waitValue(t, page, listedIDs, "late")
		saved := savedCSV(t, page)["late"]
		require.Equal(t, "voucher sent", saved["Note"])
		require.Regexp(t, `^park, \d{4}-\d\d-\d\d \d\d:\d\d: voucher sent$`, saved["Notes"])
	})
	t.Run("a portrait wall has text as large as a landscape one", func(t *testing.T) {
		s.open(t, "the-wall", "wall=1")
		for _, size := range [][2]int64{{1920, 1080}, {1080, 1920}} {
			require.NoError(t, page.Size(size[0], size[1]))
			waitValue(t, page, `[innerWidth, Math.round(parseFloat(getComputedStyle(document.documentElement).fontSize))]`, fmt.Sprint(size[0], ",21"))
		}
		waitText(t, page, "list-title", "152")
		waitValue(t, page, `((title, list) => title.bottom <= list.top)(
			...["list-title", "list"].map((id) => document.getElementById(id).getBoundingClientRect()))`, "true")
		lookAt(t, page, "wall-portrait")
	})
	require.Empty(t, page.Problems())
}
