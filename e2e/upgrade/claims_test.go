//go:build e2e

package upgrade_test

import (
	"fmt"
	"net/http"
	"testing"

	"deliverystat/e2e/harness"
)

// After a rollback, release 0.5.0 shows exactly the claims that hold, and can change them.
func TestARollingUpgradeAndRollbackKeepClaims(t *testing.T) {
	t.Parallel()
	previous := binaryOf(t, release050)
	d := harness.Install(t)
	r := newReplaceable(d, "one", append(harness.ShiftFlags(t), "--allow-unsafe", "--session-timeout=6s"))
	change := func(who, method, id, body string) {
		t.Helper()
		harness.Eventually(t, "the change is saved", func() (string, bool) {
			code, response := harness.RequestAs(t, r, who, method, "/v1/deliveries/"+id+"/taken", body)
			return fmt.Sprint(response), code == http.StatusOK
		})
	}
	// waitClaims waits for each delivery's ID, the note of its claim, and its number of past claims.
	waitClaims := func(want string) {
		t.Helper()
		harness.Eventually(t, want, func() (string, bool) {
			_, body := harness.RequestAs(t, r, "late", http.MethodGet, "/v1/deliveries", "")
			deliveries, _ := body["deliveries"].([]any)
			var claims []string
			for _, delivery := range deliveries {
				row := delivery.(map[string]any)
				taken, _ := row["taken"].(map[string]any)
				past, _ := row["past_claims"].([]any)
				claims = append(claims, fmt.Sprintf("%s:%s:%d", row["delivery_id"], harness.StringOf(taken["note"]), len(past)))
			}
			return fmt.Sprint(claims), fmt.Sprint(claims) == want
		})
	}
	replaceBinary(d, r, previous)
	for _, id := range []string{"again", "moved", "released"} {
		d.Produce(d.RecordWith(id, "PICKED_UP", -60))
		change("early", http.MethodPut, id, `{"note":"first"}`)
	}

	replaceBinary(d, r, harness.Binary)
	d.Produce(d.RecordWith("again", "DELIVERING", -1), d.RecordWith("moved", "DELIVERING", -1))
	waitClaims("[again::1 moved::1 released:first:0]")
	change("late", http.MethodPut, "again", `{"note":"second"}`)
	change("early", http.MethodDelete, "released", "")
	waitClaims("[again:second:1 moved::1 released::1]")

	replaceBinary(d, r, previous)
	waitClaims("[again:second:0 moved::0 released::0]")
	change("late", http.MethodPut, "released", `{"note":"third"}`)

	replaceBinary(d, r, harness.Binary)
	waitClaims("[again:second:1 moved::0 released:third:0]") // release 0.5.0 has deleted the ended claims
}
