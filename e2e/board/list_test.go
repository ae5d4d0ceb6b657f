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

	"deliverystat/e2e/harness"
)

// What somebody at the desk does with the list of stuck deliveries.
func TestTheListOfTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", harness.DeskFlags(t)[0], "--dimensions=region,service", "--stuck-after=30m")
	harness.AwaitReady(t, r)
	for i, v := range []struct{ id, region, service string }{{"D-Abc-1", "seoul", "bike"}, {"D-Abc-2", "seoul", "car"}, {"000123", "jeju", "bike"}} {
		record := d.Record(v.id, "CREATED", 0)
		record.Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":"CREATED","occurred_at":%d,"region":%q,"service":%q}`,
			v.id, harness.BaseTime.Add(time.Duration(i)*time.Minute).UnixMilli(), v.region, v.service)
		d.Produce(record)
		harness.AwaitClaimable(t, r, v.id)
	}
	downloads := t.TempDir()
	page := openBoard(t, r, "")
	require.NoError(t, page.Before(insist))
	logIn(t, page, "of-kim")
	waitText(t, page, "total", "3")
	const listed, all = listedIDs, "D-Abc-1,D-Abc-2,000123"
	waitValue(t, page, listed, "000123,D-Abc-2,D-Abc-1") // newly stuck first
	anew := func(t *testing.T) {
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&order=excess"))
		waitValue(t, page, listed, all)
	}

	t.Run("a region with a service", func(t *testing.T) {
		anew(t)
		fillIn(t, page, "[data-dimension=region]", "=seoul")
		fillIn(t, page, "[data-dimension=service]", "=bike")
		waitValue(t, page, listed, "D-Abc-1")
		waitText(t, page, "total", "1")
		waitValue(t, page, "location.search", "?lang=en&order=excess&region=seoul&service=bike")
	})
	t.Run("a part of an ID in other letter case", func(t *testing.T) {
		anew(t)
		do(t, page, `document.getElementById("find").focus();`)
		require.NoError(t, page.Type("aBC"))
		waitValue(t, page, listed, "D-Abc-1,D-Abc-2")
	})
	t.Run("a region that is spelled otherwise", func(t *testing.T) {
		const warning = `((e) => e.checkVisibility() && e.textContent)(document.getElementById("unknown"))`
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&wall=1&region=Seoul+"))
		waitValue(t, page, "location.search", "?lang=en&wall=1&region=seoul")
		waitText(t, page, "total", "2")
		waitValue(t, page, warning, "false")
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&wall=1&region=soul"))
		waitValue(t, page, warning, "Region “soul”: no delivery has this value. Check its spelling.")
		require.NoError(t, page.Screenshot("wall-unknown"))
	})
	t.Run("a delivery of another region", func(t *testing.T) {
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&region=seoul&find=0012"))
		waitText(t, page, "list-end", "No results with the current filters (seoul).")
		click(t, page, "#everywhere")
		waitValue(t, page, listed, "000123")
		waitValue(t, page, "location.search", "?lang=en&find=0012")
		waitText(t, page, "total", "3")
	})
	t.Run("a closed delivery in lower case", func(t *testing.T) {
		d.Produce(d.Record("D-DONE", "DELIVERED", 0))
		harness.AwaitClaimable(t, r, "D-DONE")
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&find=d-done"))
		waitText(t, page, "delivery-title", "D-DONE")
		waitValue(t, page, listed, "D-DONE")
	})
	t.Run("left alone, mine, nobody's, and given back", func(t *testing.T) {
		require.NoError(t, page.Size(1440, 900))
		anew(t)
		click(t, page, "#list [data-id=D-Abc-2] button")
		waitText(t, page, "taken", "Unclaimed")
		fillIn(t, page, "#note", "called")
		fillIn(t, page, "#alone", "2 h")
		click(t, page, "#take")
		waitText(t, page, "taken", "snoozed until")
		waitText(t, page, "notes", "called")
		waitValue(t, page, `Array.from(document.querySelectorAll("#list tr.unclaimed"), (r) => r.dataset.id)`, "D-Abc-1,000123")
		click(t, page, "#fresh") // the open delivery holds the rows in place
		waitValue(t, page, listed, "D-Abc-1,000123,D-Abc-2")
		waitText(t, page, "stuck-total", "3")
		click(t, page, "#whose [value=mine]")
		waitValue(t, page, listed, "D-Abc-2")
		click(t, page, "#whose [value=nobody]")
		waitValue(t, page, listed, "D-Abc-1,000123")
		do(t, page, `document.getElementById("give-back").focus()`)
		click(t, page, "#give-back")
		waitText(t, page, "taken", "Unclaimed")
		waitValue(t, page, offered, "1 new")
		click(t, page, "#fresh")
		waitValue(t, page, listed, all)
	})
	t.Run("saved as CSV", func(t *testing.T) {
		anew(t)
		require.NoError(t, page.DownloadTo(downloads))
		click(t, page, "#csv")
		var saved []byte
		harness.Eventually(t, "the file", func() (string, bool) {
			files, err := filepath.Glob(filepath.Join(downloads, "deliveries *.csv"))
			require.NoError(t, err)
			if len(files) == 1 {
				saved, err = os.ReadFile(files[0])
			}
			return fmt.Sprint(files, err), len(saved) > 0
		})
		lines, err := csv.NewReader(strings.NewReader(string(saved))).ReadAll()
		require.NoError(t, err)
		var got []string
		for _, cells := range lines {
			got = append(got, cells[0]+"|"+strings.Join(cells[5:8], "|"))
		}
		require.Equal(t, []string{"Taken by", "Note", "Store", "Snoozed until", "Time zone", "Last event", "Earlier claims", "Notes"}, lines[0][8:])
		require.NotEmpty(t, lines[1][12])
		require.Equal(t, []string{"\ufeffDelivery|Limit in minutes|Region|Service", "D-Abc-1|30|seoul|bike", "D-Abc-2|30|seoul|car", `="000123"|30|jeju|bike`}, got)
	})
	t.Run("one too many is notified", func(t *testing.T) {
		require.NoError(t, page.Allow("notifications"))
		require.NoError(t, page.Before(hasten+`window.notified = [];
			window.Notification = class extends Notification { constructor(...all) { super(...all); notified.push(this.title); } };`))
		anew(t)
		fillIn(t, page, "#alarm-above", "3")
		d.Produce(d.Record("D-4", "CREATED", 0))
		waitValue(t, page, "notified", "4 deliveries are stuck, more than 3")
	})
	require.Empty(t, page.Problems())
}
