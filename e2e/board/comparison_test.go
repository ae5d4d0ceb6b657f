//go:build e2e

package board_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

// The page gets its stream from the test, because a real comparison is overdue only after three intervals.
func TestTheComparisonOnTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=region")
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "")
	type object = map[string]any
	open := func(t *testing.T, query string, comparison object, warnings ...object) {
		t.Helper()
		asOf := object{"position": "0:40", "event_time": time.Now(), "staleness_seconds": 0.1, "compared_at": nil}
		if comparison != nil {
			maps.Copy(asOf, object{"compared_at": time.Now().Add(-12*time.Minute - 2*time.Second), "comparison": comparison})
		}
		response := object{"live": 40, "counts": object{"PICKED_UP": 40}, "closed": object{}, "as_of": asOf}
		if len(warnings) > 0 {
			response["warnings"] = warnings
		}
		counts, err := json.Marshal(response)
		require.NoError(t, err)
		ingress := behindIngress(t, r, func(w http.ResponseWriter, q *http.Request, service http.Handler) {
			if q.URL.Path != "/v1/counts/stream" {
				service.ServeHTTP(w, q)
				return
			}
			for tick := time.Tick(time.Second); q.Context().Err() == nil; <-tick {
				_, _ = fmt.Fprintf(w, "event: counts\ndata: %s\n\n", counts) // a closed page ends the loop
				_ = http.NewResponseController(w).Flush()
			}
		})
		t.Cleanup(func() { _ = page.Go("about:blank") }) // the proxy waits for its streams
		require.NoError(t, page.Go(ingress+"/?"+query))
		waitText(t, page, "total", "40")
	}
	const line = `document.getElementById("comparison")`
	const amber = `getComputedStyle(` + line + `).backgroundColor === "rgb(255, 201, 77)"`
	header := texts("#state, #comparison, #meanings li")

	t.Run("a deployment that never records has no line", func(t *testing.T) {
		open(t, "lang=en", nil)
		waitValue(t, page, line+".checkVisibility()", "false")
	})
	t.Run("no differences, and the age ticks", func(t *testing.T) {
		require.NoError(t, page.Size(1440, 900))
		open(t, "lang=en&theme=light", object{
			"differences": 0, "overdue": false, "repaired": 2, "left_out": 39, "not_proved": []string{"stuck", "on_time"},
		})
		waitValue(t, page, header, "Current|Compared with the database 12 min ago: no differences · "+
			"2 repaired · 39 left out")
		waitValue(t, page, line+`.title.split("\n")[1]`, "Not proved by this export: Stuck, On time")
		waitValue(t, page, "["+line+".checkVisibility(), "+amber+"]", "true,false")
		waitValue(t, page, line+`.title.includes("forgotten")`, "true")
		require.NoError(t, page.Screenshot("comparison-desk"))
		// After such a jump the page reconnects, and a response would set its clock right again.
		do(t, page, `window.fetch = () => new Promise(() => {}); const now = Date.now; Date.now = () => now() + 3600e3`)
		waitText(t, page, "comparison", "Compared with the database 1 h 1")
	})
	t.Run("attributes have their own figure, and are no warning", func(t *testing.T) {
		attributes := object{"compared": []string{"courier", "tracking_number"}, "differences": 251, "repaired": 4, "disputed": []string{"courier"}}
		open(t, "lang=en&theme=light", object{"differences": 0, "overdue": false, "attributes": attributes})
		waitValue(t, page, header, "Current|Compared with the database 12 min ago: no differences · attributes: 251 differ, 4 repaired")
		waitValue(t, page, line+".title", "Compared for live deliveries: Courier, Tracking number\n"+
			"Not repaired, because most values differ: Courier. Tell your platform team")
		require.NoError(t, page.Screenshot("comparison-attributes-desk"))

		require.NoError(t, page.Size(390, 844))
		open(t, "lang=ko", object{"differences": 0, "overdue": false, "attributes": attributes})
		waitValue(t, page, texts("#comparison"), "12분 전 데이터베이스와 비교: 차이 없음 · 속성: 251건 불일치, 4건 보정")
		waitValue(t, page, `document.documentElement.scrollWidth <= innerWidth`, "true")
		require.NoError(t, page.Screenshot("comparison-attributes-phone"))
	})
	t.Run("missed runs turn the line amber, and are no warning", func(t *testing.T) {
		require.NoError(t, page.Size(1920, 1080))
		open(t, "lang=en&theme=light&wall=1", object{"differences": 1, "overdue": true})
		waitValue(t, page, header, "Current|Compared with the database 12 min ago: 1 differs · later comparisons are missing")
		waitValue(t, page, "["+line+".checkVisibility(), "+amber+"]", "true,true")
		require.NoError(t, page.Screenshot("comparison-wall"))
		broken, err := page.Axe()
		require.NoError(t, err)
		require.Empty(t, broken)
	})
	t.Run("the warnings", func(t *testing.T) {
		open(t, "lang=en", object{"differences": 3, "overdue": false},
			object{"type": "differs_from_database", "reason": "deliveries", "count": 3, "detail": "list them"},
			object{"type": "differs_from_database", "reason": "zone", "detail": "set the zone"},
			object{"type": "profile_changed", "reason": "deliveries_in_doubt", "count": 7, "detail": "reconcile"})
		waitValue(t, page, header, "May be wrong|Compared with the database 12 min ago: 3 differ|"+
			"3 deliveries differ from the database. The counts may be wrong|"+
			"Times differ from the database by a time zone. Stuck and overdue may be wrong|"+
			"Not all deliveries could be corrected after a change of settings. Earlier deliveries may be counted wrongly")
	})
	t.Run("in Korean, on a phone", func(t *testing.T) {
		require.NoError(t, page.Size(390, 844))
		open(t, "lang=ko", object{"differences": 1200, "overdue": true},
			object{"type": "differs_from_database", "reason": "deliveries", "count": 1200, "detail": "list them"})
		waitValue(t, page, header, "부정확할 수 있음|12분 전 데이터베이스와 비교: 1,200건 불일치 · 이후 비교 누락|"+
			"배달 1,200건이 데이터베이스와 다릅니다. 숫자가 부정확할 수 있습니다")
		waitValue(t, page, `document.documentElement.scrollWidth <= innerWidth`, "true")
		require.NoError(t, page.Screenshot("comparison-phone"))
	})
	require.Empty(t, page.Problems())
}
