//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

// The line of last week is drawn with its gap, though the first request for it fails. An
// ingress stands in for an install that is a week old.
func TestLastWeekOnTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	var asked atomic.Int64
	ingress := behindIngress(t, r, func(w http.ResponseWriter, q *http.Request, service http.Handler) {
		from, err := time.Parse(time.RFC3339, q.URL.Query().Get("from"))
		point := func(minute, live int) string {
			return fmt.Sprintf(`{"at":%q,"live":%d}`, from.Add(time.Duration(minute)*time.Minute).Format(time.RFC3339), live)
		}
		switch {
		case err != nil:
			service.ServeHTTP(w, q)
		case time.Since(from) < 6*24*time.Hour:
			_, _ = fmt.Fprintf(w, `{"points":[%s]}`, point(0, 1))
		case asked.Add(1) == 1:
			w.WriteHeader(http.StatusBadGateway)
		default:
			_, _ = fmt.Fprintf(w, `{"points":[%s,%s,%s,%s]}`, point(0, 10), point(5, 20), point(600, 100), point(605, 50))
		}
	})
	page := openBoard(t, r, "")
	require.NoError(t, page.Before(hasten))
	require.NoError(t, page.Go(ingress))

	waitValue(t, page, `Array.from(document.querySelectorAll("#chart polyline.then"), (l) => l.getAttribute("points")).join(" | ")`,
		"0,90.0 5,80.0 | 600,0.0 605,50.0")
	waitValue(t, page, texts("#chart :is(.legend, .hours span)"), "today|last week|00:00|12:00|24:00")
	require.Empty(t, page.Problems())
}
