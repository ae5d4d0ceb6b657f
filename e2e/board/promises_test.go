//go:build e2e

package board_test

import (
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
)

const listedIDs = `Array.from(document.querySelectorAll("#list td.id button"), (b) => b.textContent)`

// texts is a script for the texts of all elements that match a selector, separated by |.
func texts(selector string) string {
	return fmt.Sprintf(`Array.from(document.querySelectorAll(%q), (e) => e.textContent.trim()).join("|")`, selector)
}

// savedCSV saves the list, and returns the cells of each delivery by their heading.
func savedCSV(t *testing.T, page *browser.Page) map[string]map[string]string {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, page.DownloadTo(dir))
	click(t, page, "#csv")
	var saved []byte
	harness.Eventually(t, "the file", func() (string, bool) {
		files, err := filepath.Glob(filepath.Join(dir, "deliveries *.csv"))
		if len(files) == 1 {
			saved, err = os.ReadFile(files[0])
		}
		return fmt.Sprint(files, err), len(saved) > 0
	})
	lines, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(string(saved), "\ufeff"))).ReadAll()
	require.NoError(t, err)
	rows := map[string]map[string]string{}
	for _, cells := range lines[1:] {
		rows[cells[0]] = map[string]string{}
		for i, heading := range lines[0] {
			rows[cells[0]][heading] = cells[i]
		}
	}
	return rows
}

func requireAccessible(t *testing.T, page *browser.Page) {
	t.Helper()
	for _, width := range []int64{390, 1440} {
		require.NoError(t, page.Size(width, 900))
		broken, err := page.Axe()
		require.NoError(t, err)
		require.Empty(t, broken, width)
		waitValue(t, page, `document.documentElement.scrollWidth > innerWidth`, "false")
	}
}

func TestPromisesOnTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=region")
	harness.AwaitReady(t, r)
	d.MustRun([]string{"rules", "set", "at-risk-within", "all=3h"})
	d.Produce(
		d.RecordWith("leftover", "CREATED", -300, "promised_by", d.MinutesOn(-240), "region", "jeju"),
		d.RecordWith("just-overdue", "CREATED", -50, "promised_by", d.MinutesOn(-5), "region", "seoul"),
		d.RecordWith("at-risk", "CREATED", -10, "promised_by", d.MinutesOn(120), "region", "seoul"),
		d.RecordWith("scheduled", "CREATED", -200, "promised_by", d.MinutesOn(400), "starts_at", d.MinutesOn(360), "region", "seoul"),
		d.RecordWith("late", "CREATED", -90, "promised_by", d.MinutesOn(-60)), d.RecordWith("late", "DELIVERED", -30, "promised_by", d.MinutesOn(-20)),
		d.RecordWith("on-time-1", "DELIVERED", -30, "promised_by", d.MinutesOn(-20)), d.RecordWith("on-time-2", "DELIVERED", -30, "promised_by", d.MinutesOn(-20)),
		d.RecordWith("no-promise", "DELIVERED", -30), d.RecordWith("returned", "RETURNED", -30, "promised_by", d.MinutesOn(-20)))
	d.CountsAtEnd(r)
	page := openBoard(t, r, "?lang=en&overview=1&sort=natural")
	zone, err := time.LoadLocation(zoneAtNoon())
	require.NoError(t, err)

	waitValue(t, page, texts("#promises .figure, #on-time, #closed-share"), "2|1|66.7% on time today\n75.0% had a promise|20.0% unsuccessful")
	waitValue(t, page, texts("#overview tbody tr:has([data-value=seoul]) > :nth-child(-n+5)"), "seoul|3|1|1|1")
	waitValue(t, page, listedIDs, "just-overdue,leftover,at-risk") // the scheduled order has not started
	click(t, page, "#show-overdue")
	waitText(t, page, "list-title", "Overdue deliveries 2")
	waitValue(t, page, listedIDs, "just-overdue,leftover")
	click(t, page, "#list-why button")
	waitValue(t, page, listedIDs, "leftover,just-overdue")
	click(t, page, "#overview [data-value=seoul][data-show=at_risk]")
	waitValue(t, page, texts("#list td button, #list td.promise"), "at-risk|"+d.MinutesOn(120).In(zone).Format("15:04"))
	requireAccessible(t, page)

	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&show=all&delivery=late"))
	waitText(t, page, "facts", "Promised"+d.MinutesOn(-20).In(zone).Format("15:04")+"First promised"+d.MinutesOn(-60).In(zone).Format("15:04")+", late")
	waitText(t, page, "list", "start "+d.MinutesOn(360).In(zone).Format("15:04"))
	row := savedCSV(t, page)["scheduled"]
	require.Equal(t, []string{d.MinutesOn(400).In(zone).Format(time.DateTime), d.MinutesOn(360).In(zone).Format(time.DateTime)}, []string{row["Promised"], row["Scheduled start"]})
	require.Empty(t, page.Problems())
}
