//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
)

const (
	// visibleColumns are the headings of the list that are displayed.
	visibleColumns = `Array.from(document.querySelectorAll("#list th")).filter((e) => e.checkVisibility()).map((e) => e.textContent).join("|")`
	// cutOf is a function that returns the texts of matching elements that do not fit their element or the list.
	cutOf = `((selector) => Array.from(document.querySelectorAll(selector)).filter((e) => e.checkVisibility() &&
		(e.scrollWidth > e.clientWidth || e.getBoundingClientRect().right > document.getElementById("list-card").getBoundingClientRect().right)
	).map((e) => e.textContent).join("|"))`
	// cutTexts are the cut IDs, headings, places and names of the order.
	cutTexts = cutOf + `("#list :is(th, td.id, td.id button, td.side), #list-why")`
)

var allColumns = map[string]string{
	"en": "Delivery|Reason|Status|In status|Threshold|Promised|Region|Service|Order|Claimed by",
	"ko": "배달|사유|상태|상태 경과|기준|약속 시각|지역|배달사|주문|담당",
}

// inEachFont calls check with the page in a narrow font and in a wide one.
func inEachFont(t *testing.T, page *browser.Page, check func(font string)) {
	t.Helper()
	var widths []float64
	for _, font := range []string{"Noto Sans CJK KR", "DejaVu Sans"} {
		width, err := browser.Eval[float64](page, fmt.Sprintf(`document.body.style.fontFamily = '%q';
			document.querySelector("h1 span").getBoundingClientRect().width + document.querySelector("#list td button").offsetWidth`, font))
		require.NoError(t, err)
		widths = append(widths, width)
		check(font)
	}
	require.Less(t, widths[0], widths[1], "both fonts must be installed")
}

// Each screen has its columns and whole IDs, in both languages, themes and fonts.
func TestTheColumnsOfTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveEvening(d)
	page := openQueue(t, r, "of-kim")
	waitValue(t, page, texts("#total"), "203")
	for _, change := range [][3]string{
		{http.MethodPut, justLate, `{"note":"the courier has a flat tyre, and a second one is on the way to take over the order"}`},
		{http.MethodPut, longLate, `{"note":"refund promised, do not call again"}`},
		{http.MethodDelete, longLate},
	} {
		harness.Eventually(t, "the change is saved", func() (string, bool) {
			code, body := harness.RequestAs(t, r, "park", change[0], "/v1/deliveries/"+change[1]+"/taken", change[2])
			return fmt.Sprint(body), code == http.StatusOK
		})
	}
	besidePanel := map[string]string{"en": "Delivery|Reason|Status|In status|Promised|Region|Claimed by", "ko": "배달|사유|상태|상태 경과|약속 시각|지역|담당"}
	screens := []struct {
		name          string
		width, height int64
		query         string
		columns       map[string]string
	}{
		{"laptop", 1440, 900, "", allColumns},
		{"panel", 1440, 900, "&delivery=" + longLate, besidePanel},
		{"desktop", 1920, 1080, "", allColumns},
		{"wall", 1920, 1080, "&wall=1", allColumns},
		{"small-wall", 1440, 900, "&wall=1", allColumns},
		{"phone", 390, 844, "", map[string]string{"en": "Delivery|Reason", "ko": "배달|사유"}},
	}
	for _, screen := range screens {
		for _, look := range []struct{ lang, theme string }{{"en", "light"}, {"en", "dark"}, {"ko", "light"}, {"ko", "dark"}} {
			name := fmt.Sprint("columns-", screen.name, "-", look.lang, "-", look.theme)
			t.Run(name, func(t *testing.T) {
				require.NoError(t, page.Size(screen.width, screen.height))
				require.NoError(t, page.Go("http://"+r.HTTP+"/?lang="+look.lang+"&theme="+look.theme+screen.query))
				waitValue(t, page, texts("#total, #overdue-total"), "203|2")
				waitText(t, page, "list", "refund promised")
				inEachFont(t, page, func(font string) {
					require.NoError(t, page.Screenshot(name+"-"+font[:4]))
					waitValue(t, page, visibleColumns, screen.columns[look.lang])
					waitValue(t, page, cutTexts, "")
					waitValue(t, page, `document.documentElement.scrollWidth > innerWidth`, "false")
					broken, err := page.Axe()
					require.NoError(t, err)
					require.Empty(t, broken, font)
				})
			})
		}
	}

	const uuid = "5b3765d1-5a66-4050-8afd-104cf4539b3a"
	d.Produce(d.RecordWith(uuid, "PICKUP_REQUESTED", -400, "promised_by", d.MinutesOn(-100), "region", "Gyeonggi-do Seongnam", "service", "courier-express"))
	for _, screen := range screens {
		t.Run("a UUID is whole on the "+screen.name, func(t *testing.T) {
			require.NoError(t, page.Size(screen.width, screen.height))
			require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en"+screen.query))
			waitText(t, page, "list", uuid)
			inEachFont(t, page, func(font string) {
				require.NoError(t, page.Screenshot("columns-uuid-"+screen.name+"-"+font[:4]))
				waitValue(t, page, cutOf+`("#list :is(td.id, td.id button, th.taken)")`, "")
			})
		})
	}
	require.Empty(t, page.Problems())
}
