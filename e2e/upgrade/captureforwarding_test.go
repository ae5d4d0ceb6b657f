//go:build e2e

package upgrade_test

import (
	"net/http"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

const protectingProfile = "name: relay\nprotect: {DELIVERED: 6h}\n"

// forwardAndNote stores forwarded copies, a failed attempt, a protected outcome, notes and a batch.
func forwardAndNote(d *harness.Deployment, in *installation, r *replica.Replica) {
	sent := func(r kafka.Record, key []byte, partitionsAway int32) kafka.Record {
		r.Key, r.Partition = key, (r.Partition+partitionsAway)%in.Partitions
		return r
	}
	d.Produce(
		sent(in.happened("keyless", "CREATED", 0, "order_id", "O-1"), nil, 1), in.happened("keyless", "ASSIGNED", 1),
		sent(in.happened("foreign", "CREATED", 0), []byte("O-2"), 0),
		sent(in.happened("elsewhere", "CREATED", 0), []byte("elsewhere"), 1),
		in.happened("failed", "CREATED", 0, "order_id", "O-3"), in.happened("failed", "FAILED", 1),
		in.happened("protected", "CREATED", 0), in.happened("protected", "DELIVERED", 1), in.happened("protected", "DELIVERING", 2),
	)
	harness.AwaitValue(d.T, r, "/v1/counts", "live", "3")
	in.writeNotes(d, r)

	// Without the stored marks, the second attempt would be a new delivery, and the scan would undo the outcome.
	in.next(in.happened("protected", "DELIVERING", 3), in.happened("failed", "DELIVERING", 26), in.happened("foreign", "ASSIGNED", 2))
}

// writeNotes adds a note and a batch. A replica of its own takes the requests, so that r needs no tokens.
func (in *installation) writeNotes(d *harness.Deployment, r *replica.Replica) {
	desk := d.Serve(in.Prefix+"desk", harness.DeskFlags(d.T)[0], "--roles=api")
	harness.AwaitReady(d.T, desk)
	for _, id := range []string{"keyless", "elsewhere"} {
		harness.AwaitClaimable(d.T, desk, id)
	}
	for _, change := range [][2]string{
		{"deliveries/keyless/notes/first", `{"note":"no answer"}`},
		{"batches/sick", `{"action":"claim","note":"courier is sick","deliveries":[{"delivery_id":"keyless"},{"delivery_id":"elsewhere"}]}`},
	} {
		code, body := harness.RequestAs(d.T, desk, "kim", http.MethodPut, "/v1/"+change[0], change[1])
		require.Equal(d.T, http.StatusOK, code, body)
	}
	harness.Eventually(d.T, "both notes are served", func() (string, bool) {
		delivery := ask(d.T, r, "deliveries/keyless")
		return string(delivery), gjson.GetBytes(delivery, "note_log.#").Int() == 2
	})
	require.NoError(d.T, desk.Kill())
}
