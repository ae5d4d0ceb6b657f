//go:build e2e

package e2e_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/browser"
	"deliverystat/e2e/replica"
)

// shiftFlags are those of a replica at which two shifts may claim deliveries.
func shiftFlags(t *testing.T) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(file, []byte("of-early early shift write\nof-late late shift write\nof-the-wall the wall read\n"), 0o600))
	return []string{"--api-token-file=" + file, "--stuck-after=5h"}
}

// withoutTimes is texts with TIME in place of each time of day.
func withoutTimes(selector string) string {
	return texts(selector) + `.replace(/(\d+ \w{3,}(,| at) )?\d\d:\d\d/g, "TIME")`
}

// The notes of the early shift reach the late shift across a status change, a snooze, a release and a restart.
func TestAHandoverOnTheBoard(t *testing.T) {
	t.Parallel()
	d := install(t)
	r := d.serve("one", shiftFlags(t)...)
	waitReady(t, r)
	for i, id := range []string{"moved", "snoozed", "released"} {
		d.produce(d.eventWith(id, "PICKED_UP", -60, "promised_by", d.minutesOn(-50-i)))
	}
	early, late := openQueue(t, r, "of-early"), openQueue(t, r, "of-late")
	const all = "moved,snoozed,released"
	waitValue(t, early, listedIDs, all)
	notes, earlier := withoutTimes("#list td.taken"), withoutTimes("#past-claims li")

	t.Run("a note outlasts the status, and so does one that is being written", func(t *testing.T) {
		press(t, early, "jnrefund promised, <b>do not call</b>\r")
		waitText(t, early, "taken", "Claimed by you")
		press(t, early, "na draft")
		d.produce(d.eventWith("moved", "DELIVERING", -1))
		waitValue(t, early, earlier, "early shift, TIME: refund promised, <b>do not call</b>")
		waitValue(t, early, `document.getElementById("note").value`, "a draft")
		press(t, early, escape)
	})
	t.Run("a snooze returns the delivery to its owner", func(t *testing.T) {
		press(t, early, "jncall back\t3s\r")
		waitValue(t, early, earlier, "early shift, TIME: call back")
		waitValue(t, early, texts("#whose button"), "Unclaimed 3|Mine 2")
	})
	t.Run("the key that releases a claim keeps its note", func(t *testing.T) {
		press(t, early, "jnaddress is wrong\r")
		waitText(t, early, "taken", "Claimed by you")
		waitValue(t, early, `document.getElementById("take").disabled`, "false")
		press(t, early, "t")
		waitValue(t, early, earlier, "early shift, TIME: address is wrong")
		press(t, early, "m")
		waitValue(t, early, listedIDs, "snoozed,moved")
	})
	t.Run("after a restart, the late shift has all notes", func(t *testing.T) {
		require.NoError(t, r.Kill())
		require.NoError(t, r.Start())
		waitReady(t, r)
		require.NoError(t, late.Go("http://"+r.HTTP+"/?lang=en&theme=light"))
		waitValue(t, late, notes, "early shift, TIME: refund promised, <b>do not call</b>|early shift, TIME: call back|early shift, TIME: address is wrong")
		waitValue(t, late, redIDs, all)
		require.Regexp(t, `^early shift, .+: call back$`, savedCSV(t, late)["snoozed"]["Earlier claims"])
	})
	t.Run("the late shift takes over, and both notes stay", func(t *testing.T) {
		press(t, late, "jnsecond courier sent\r")
		waitValue(t, late, withoutTimes("#taken, #past-claims li"), "Claimed by you since TIME · second courier sent|early shift, TIME: refund promised, <b>do not call</b>")
		waitValue(t, late, `document.getElementById("list-top").offsetHeight`, "0") // no gap above the rows
		require.NoError(t, late.Screenshot("handover"))
		requireAccessible(t, late)
		waitText(t, early, "list-title", "Live deliveries 1")
	})
	t.Run("the owner releases a delivery that has returned", func(t *testing.T) {
		click(t, early, "#list [data-id=snoozed] button")
		click(t, early, "#give-back")
		waitText(t, early, "whose", "Mine 0")
		waitValue(t, early, earlier, "early shift, TIME: call back")
	})
	t.Run("the notes end with the delivery", func(t *testing.T) {
		d.produce(d.eventWith("moved", "DELIVERED", 0))
		waitValue(t, late, texts("#list [data-id=moved] :is(.why, .taken)"), "Delivered|")
		claimAs(t, r, "late", "released")
		log, err := d.client.ReadAll(t.Context(), d.topic("delivery-desk"))
		require.NoError(t, err)
		stored := map[string]bool{}
		for _, record := range log[0] {
			stored[string(record.Key)] = record.Value != nil
		}
		require.Equal(t, map[string]bool{"taken/moved": false, "taken/snoozed": true, "taken/released": true}, stored)
	})
	for _, page := range []*browser.Page{early, late} {
		require.Empty(t, page.Problems())
	}
}

// After a rollback, release 0.5.0 shows exactly the claims that hold, and can change them.
func TestARollingUpgradeAndRollbackKeepClaims(t *testing.T) {
	beforeRelease(t, "TestAReleasedClaimIsStoredAsAnExpiredOne in desk")
	previous := replica.Binary(os.Getenv("E2E_PREVIOUS"))
	if filepath.Base(string(previous)) != "63e04dbb" {
		t.Skip("make upgrade-63e04dbb runs it, with the binary of release 0.5.0")
	}
	d := install(t)
	r := d.replaceable("one", append(shiftFlags(t), "--allow-unsafe", "--session-timeout=6s"))
	change := func(who, method, id, body string) {
		t.Helper()
		eventually(t, "the change is saved", func() (string, bool) {
			code, response := send(t, r, who, method, "/v1/deliveries/"+id+"/taken", body)
			return fmt.Sprint(response), code == http.StatusOK
		})
	}
	// waitClaims waits for each delivery's ID, the note of its claim, and its number of past claims.
	waitClaims := func(want string) {
		t.Helper()
		eventually(t, want, func() (string, bool) {
			_, body := send(t, r, "late", http.MethodGet, "/v1/deliveries", "")
			deliveries, _ := body["deliveries"].([]any)
			var claims []string
			for _, delivery := range deliveries {
				row := delivery.(map[string]any)
				taken, _ := row["taken"].(map[string]any)
				past, _ := row["past_claims"].([]any)
				claims = append(claims, fmt.Sprintf("%s:%s:%d", row["delivery_id"], toString(taken["note"]), len(past)))
			}
			return fmt.Sprint(claims), fmt.Sprint(claims) == want
		})
	}
	d.replace(r, previous)
	for _, id := range []string{"again", "moved", "released"} {
		d.produce(d.eventWith(id, "PICKED_UP", -60))
		change("early", http.MethodPut, id, `{"note":"first"}`)
	}

	d.replace(r, binary)
	d.produce(d.eventWith("again", "DELIVERING", -1), d.eventWith("moved", "DELIVERING", -1))
	waitClaims("[again::1 moved::1 released:first:0]")
	change("late", http.MethodPut, "again", `{"note":"second"}`)
	change("early", http.MethodDelete, "released", "")
	waitClaims("[again:second:1 moved::1 released::1]")

	d.replace(r, previous)
	waitClaims("[again:second:0 moved::0 released::0]")
	change("late", http.MethodPut, "released", `{"note":"third"}`)

	d.replace(r, binary)
	waitClaims("[again:second:1 moved::0 released:third:0]") // release 0.5.0 has deleted the ended claims
}
