//go:build e2e

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// Release 0.10.0 keeps notes inside the claim, and drops some when it rewrites that. It runs beside this release here.
func TestNoNoteIsLostInARollingUpgrade(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	flags := append(harness.DeskFlags(t), "--allow-unsafe", "--session-timeout=6s")
	old, upgraded := newReplaceable(d, "one", flags), newReplaceable(d, "two", flags)
	for _, r := range []*replica.Replica{old, upgraded} {
		replaceBinary(d, r, binaryOf(t, olderRelease))
	}
	// want has the authors and texts of the notes of each delivery, the oldest first.
	want := map[string][]string{"stored": nil, "mixed": nil, "undone": nil, "closed": nil}
	for id := range want {
		d.Produce(d.RecordWith(id, "PICKED_UP", -60))
		harness.AwaitClaimable(t, old, id)
	}
	send := func(r *replica.Replica, who, method, path, body string) {
		t.Helper()
		harness.Eventually(t, "the change is saved", func() (string, bool) {
			code, response := harness.RequestAs(t, r, who, method, "/v1/"+path, body)
			return fmt.Sprint(response), code == http.StatusOK
		})
	}
	claim := func(r *replica.Replica, who, id, body string) {
		t.Helper()
		send(r, who, http.MethodPut, "deliveries/"+id+"/taken", body)
	}
	write := func(r *replica.Replica, who, id, note string) {
		t.Helper()
		claim(r, who, id, fmt.Sprintf(`{"from":%q,"note":%q}`, map[string]string{"kim": "park", "park": "kim"}[who], note))
		want[id] = append(want[id], fmt.Sprintf("[%q,%q]", who, note))
	}
	await := func(r *replica.Replica, id, path, value string) {
		t.Helper()
		harness.Eventually(t, id+" has "+value, func() (string, bool) {
			_, delivery := harness.RequestAs(t, r, "kim", http.MethodGet, "/v1/deliveries/"+id, "")
			body, err := json.Marshal(delivery)
			require.NoError(t, err)
			return string(body), gjson.GetBytes(body, path).Raw == value
		})
	}
	// awaitAll waits until a replica shows all notes, and each has its own record.
	awaitAll := func(r *replica.Replica) {
		t.Helper()
		notes := 0
		for id, all := range want {
			await(r, id, "note_log|@reverse|#.[by,note]", "["+strings.Join(all, ",")+"]")
			notes += len(all)
		}
		harness.Eventually(t, fmt.Sprint(notes, " records of notes"), func() (string, bool) {
			log, err := d.Client.ReadAll(t.Context(), d.Topic("delivery-desk"))
			require.NoError(t, err)
			stored := map[string]bool{}
			for _, record := range log[0] {
				if key := string(record.Key); strings.HasPrefix(key, "note/") && record.Value != nil {
					stored[key] = true
				} else {
					delete(stored, key)
				}
			}
			return fmt.Sprint(stored), len(stored) == notes
		})
	}

	for id := range want {
		write(old, "kim", id, "no answer")
		write(old, "kim", id, "refund promised")
	}
	claim(old, "park", "closed", `{"from":"kim"}`)
	d.Produce(d.RecordWith("closed", "DELIVERED", 0))
	replaceBinary(d, upgraded, harness.Binary)
	awaitAll(upgraded)

	// The old replica drops the first of three notes from the claim, and all of them at an empty note.
	write(old, "kim", "stored", "a third note")
	awaitAll(upgraded)
	claim(old, "kim", "stored", `{"note":""}`)
	send(old, "kim", http.MethodDelete, "deliveries/stored/taken", "")

	// The old replica shows the claim's note with its author, and its takeovers make no copy.
	write(upgraded, "kim", "mixed", "by the new replica")
	claim(upgraded, "park", "mixed", `{"from":"kim"}`)
	await(old, "mixed", "[taken.by,taken.note,past_claims.#.[by,note]]", `["park","by the new replica",[["kim","by the new replica"]]]`)
	claim(old, "kim", "mixed", `{"from":"park"}`)
	write(old, "park", "mixed", "by the old replica")
	write(upgraded, "park", "mixed", "no answer")

	// An open board of the old release undoes a batch with an empty note and a release.
	send(upgraded, "kim", http.MethodDelete, "deliveries/undone/taken", "")
	claim(upgraded, "kim", "undone", `{"from":"kim","note":"refund promised"}`)
	for range 2 {
		claim(upgraded, "kim", "undone", `{"from":"kim","note":""}`)
	}
	send(upgraded, "kim", http.MethodDelete, "deliveries/undone/taken", "")

	// A batch is undone on another replica, after its upgrade.
	send(upgraded, "park", http.MethodPut, "batches/1", `{"action":"claim","note":"wrong list","deliveries":[{"delivery_id":"undone"},{"delivery_id":"mixed"}]}`)
	replaceBinary(d, old, harness.Binary)
	send(old, "park", http.MethodDelete, "batches/1", "")
	awaitAll(old)
	awaitAll(upgraded)
	await(old, "mixed", "taken.[by,note]", `["park","no answer"]`)
}
