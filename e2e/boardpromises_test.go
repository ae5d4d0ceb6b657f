//go:build e2e

package e2e_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/browser"
	"deliverystat/e2e/kafka"
)

const listedIDs = `Array.from(document.querySelectorAll("#list td button"), (b) => b.textContent)`

// texts is a script for the texts of all elements that match a selector, separated by |.
func texts(selector string) string {
	return fmt.Sprintf(`Array.from(document.querySelectorAll(%q), (e) => e.textContent.trim()).join("|")`, selector)
}

// minutesOn is a time relative to the start of this test. The suite runs long enough for a delivery to get stuck.
func (d *deployment) minutesOn(minutes int) time.Time {
	return d.created.Add(time.Duration(minutes) * time.Minute)
}

// eventWith is an event at d.minutesOn(minutes), with further fields as name, value, name, value.
func (d *deployment) eventWith(id, status string, minutes int, fields ...any) kafka.Record {
	d.t.Helper()
	event := map[string]any{"delivery_id": id, "status": status, "occurred_at": d.minutesOn(minutes)}
	for i := 0; i < len(fields); i += 2 {
		event[fields[i].(string)] = fields[i+1]
	}
	record := d.record(id, status, 0)
	var err error
	record.Value, err = json.Marshal(event)
	require.NoError(d.t, err)
	return record
}

// savedCSV saves the list, and returns the cells of each delivery by their heading.
func savedCSV(t *testing.T, page *browser.Page) map[string]map[string]string {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, page.DownloadTo(dir))
	click(t, page, "#csv")
	var saved []byte
	eventually(t, "the file", func() (string, bool) {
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
	d := install(t)
	r := d.serve("one", "--dimensions=region")
	waitReady(t, r)
	d.mustRun([]string{"rules", "set", "at-risk-within", "all=3h"})
	d.produce(
		d.eventWith("leftover", "CREATED", -300, "promised_by", d.minutesOn(-240), "region", "jeju"),
		d.eventWith("just-overdue", "CREATED", -50, "promised_by", d.minutesOn(-5), "region", "seoul"),
		d.eventWith("at-risk", "CREATED", -10, "promised_by", d.minutesOn(120), "region", "seoul"),
		d.eventWith("scheduled", "CREATED", -200, "promised_by", d.minutesOn(400), "starts_at", d.minutesOn(360), "region", "seoul"),
		d.eventWith("late", "CREATED", -90, "promised_by", d.minutesOn(-60)), d.eventWith("late", "DELIVERED", -30, "promised_by", d.minutesOn(-20)),
		d.eventWith("on-time-1", "DELIVERED", -30, "promised_by", d.minutesOn(-20)), d.eventWith("on-time-2", "DELIVERED", -30, "promised_by", d.minutesOn(-20)),
		d.eventWith("no-promise", "DELIVERED", -30), d.eventWith("returned", "RETURNED", -30, "promised_by", d.minutesOn(-20)))
	d.countsAtEnd(r)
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
	waitValue(t, page, texts("#list td button, #list td.promise"), "at-risk|"+d.minutesOn(120).In(zone).Format("15:04"))
	requireAccessible(t, page)

	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&show=all&delivery=late"))
	waitText(t, page, "facts", "Promised"+d.minutesOn(-20).In(zone).Format("15:04")+"First promised"+d.minutesOn(-60).In(zone).Format("15:04")+", late")
	waitText(t, page, "list", "start "+d.minutesOn(360).In(zone).Format("15:04"))
	row := savedCSV(t, page)["scheduled"]
	require.Equal(t, []string{d.minutesOn(400).In(zone).Format(time.DateTime), d.minutesOn(360).In(zone).Format(time.DateTime)}, []string{row["Promised"], row["Scheduled start"]})
	require.Empty(t, page.Problems())
}
