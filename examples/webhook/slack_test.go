package main

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/codecs"
)

func TestSlackGetsASentenceForEachSafeNotification(t *testing.T) {
	t.Parallel()
	r := newRig(t, accept)
	r.to.slack = true
	changed := func(delivery, state string, oldAndNew ...string) string {
		return strings.NewReplacer(oldAndNew...).Replace(record(t, delivery, state, false))
	}
	r.write(kgo.TryCommit,
		changed("D-1", "raised", `"status":`, `"order_id":"O-77","status":`),
		changed("D-2", "raised", `"safe":true`, `"safe":false`),
		changed("D-3", "cleared", "stuck", "at_risk", "closed", "overdue"),
		changed("<!channel>", "raised", "stuck", "at_risk"),
		changed("D-1", "cleared", `{"delivery_id":"D-1","status":"PICKED_UP"}`, "null"),
	)

	r.consume(r.to, "D-1 stuck raised: time_in_status", "D-2 stuck raised: time_in_status (not safe)", "D-3 at_risk cleared: overdue",
		"<!channel> at_risk raised: time_in_status", "D-1 stuck cleared: closed")

	var texts []string
	for len(r.requests) > 0 {
		var body map[string]string
		require.NoError(t, json.Unmarshal([]byte((<-r.requests).body), &body))
		texts = append(texts, body["text"])
	}
	require.Equal(t, []string{
		"D-1 is stuck (status PICKED_UP, order O-77).", "&lt;!channel&gt; is at risk (status PICKED_UP).", "D-1 is no longer stuck.",
	}, texts)
}

// The errors are printed, and whoever knows the URL can post to the channel.
func TestAFailedRequestDoesNotRevealTheURL(t *testing.T) {
	t.Parallel()
	r := newRig(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	const secret = "T0/B0/secret"
	r.to.url, r.to.slack = r.to.url+"/services/"+secret, true

	err := r.to.post(&codecs.Notification{})

	require.Error(t, err)
	require.Len(t, r.requests, 1)
	require.NotContains(t, err.Error(), secret)
}
