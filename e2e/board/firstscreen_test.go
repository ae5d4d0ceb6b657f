//go:build e2e

package board_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

// zoneAt returns a time zone in which now has the given hour.
func zoneAt(now time.Time, hour int) string {
	return fmt.Sprintf("Etc/GMT%+d", (now.UTC().Hour()-hour+36)%24-12)
}

func TestTheFirstScreenIsTheSameInEveryTimeZone(t *testing.T) {
	t.Parallel()
	now := time.Now()
	zone := zoneAt(now, 6)
	d := harness.Install(t)
	r := d.Serve("one", "--time-zone="+zone, "--dimensions=region", "--allowed-lateness=48h")
	harness.AwaitReady(t, r)
	// Two close today, one of them late. The third has closed yesterday.
	d.Produce(
		d.RecordWith("C-1", "DELIVERED", -1, "region", "a", "promised_by", d.MinutesOn(10)),
		d.RecordWith("C-2", "DELIVERED", -4*60, "region", "a", "promised_by", d.MinutesOn(-5*60)),
		d.RecordWith("C-3", "DELIVERED", -10*60, "region", "a", "promised_by", d.MinutesOn(10)))
	for _, region := range []string{"a", "b", "c", "d", "e", "f"} {
		d.Produce(d.RecordWith("L-"+region, "CREATED", 0, "region", region))
	}
	d.CountsAtEnd(r)
	harness.AwaitValue(t, r, "/v1/statuses", "has_promises", "true")
	page := openBoard(t, r, "")
	require.NoError(t, page.Size(1440, 900))
	open := func(query string) { require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en"+query)) }

	for _, screen := range []struct{ name, browserZone, query, note string }{
		{"desk", zone, "", ""},
		{"wall", zoneAt(now, 1), "&wall=1", " (" + zone + ")"},
		{"abroad", zoneAt(now, 15), "&status=delivered", " (" + zone + ")"},
	} {
		require.NoError(t, page.Zone(screen.browserZone))
		open(screen.query)
		waitValue(t, page, texts("#closed-title, #closed-total, #yesterday"), "Closed today"+screen.note+"|2|Yesterday: 1")
		waitText(t, page, "on-time", "50.0% on time today"+screen.note)
		require.NoError(t, page.Screenshot("today-"+screen.name))
	}
	waitValue(t, page, texts("#list-title"), "Closed deliveries: Delivered 2")
	require.NoError(t, page.Size(390, 800))
	open("&figures=1")
	waitText(t, page, "closed-title", zone)
	waitValue(t, page, `((title) => {
		title.textContent = "Closed today (America/Los_Angeles)";
		return title.scrollWidth > title.clientWidth;
	})(document.getElementById("closed-title"))`, "false")

	t.Run("the sixth region has its name, and a seventh makes two others", func(t *testing.T) {
		const names = "#overview tbody tr:not(.total) th"
		open("&overview=1&sort=natural")
		waitValue(t, page, texts(names), "a|b|c|d|e|f")
		waitValue(t, page, texts("#flow"), "0")
		d.Produce(d.RecordWith("L-g", "CREATED", 0, "region", "g"))
		waitValue(t, page, texts(names), "a|b|c|d|e|2 others")
		waitValue(t, page, `document.getElementById("flow").textContent > 0`, "true")
	})
	require.Empty(t, page.Problems())
}
