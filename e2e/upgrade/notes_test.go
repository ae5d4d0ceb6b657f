//go:build e2e

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
)

// Release 0.9.0 shows a replaced note as a past claim, and keeps it through a takeover.
func TestARollbackKeepsReplacedNotes(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := newReplaceable(d, "one", append(harness.ShiftFlags(t), "--allow-unsafe", "--session-timeout=6s"))
	claim := func(who, body string) {
		t.Helper()
		harness.Eventually(t, "the claim is saved", func() (string, bool) {
			code, response := harness.RequestAs(t, r, who, http.MethodPut, "/v1/deliveries/D-1/taken", body)
			return fmt.Sprint(response), code == http.StatusOK
		})
	}
	// awaitNotes waits for the authors and notes in a member of the first delivery of a list.
	awaitNotes := func(query, member string) {
		t.Helper()
		const want = `[["early shift","courier is sick"],["early shift","refund promised"]]`
		harness.Eventually(t, want, func() (string, bool) {
			_, response := harness.RequestAs(t, r, "late", http.MethodGet, "/v1/deliveries?"+query, "")
			body, err := json.Marshal(response)
			require.NoError(t, err)
			return string(body), gjson.GetBytes(body, "deliveries.0."+member+".#.[by,note]").Raw == want
		})
	}
	replaceBinary(d, r, harness.Binary)
	d.Produce(d.RecordWith("D-1", "PICKED_UP", -60, "deliverystat_attr_tracking_number", "0034"))
	claim("early", `{"note":"refund promised"}`)
	claim("early", `{"note":"courier is sick"}`)

	replaceBinary(d, r, binaryOf(t, release090))
	claim("late", `{"from":"early shift"}`)
	awaitNotes("", "past_claims")

	replaceBinary(d, r, harness.Binary)
	claim("early", `{"from":"late shift"}`)
	awaitNotes("", "past_claims")
	d.Produce(d.RecordWith("D-1", "DELIVERED", 0))
	awaitNotes("closed=true&attr.tracking_number=0034", "notes")
}
