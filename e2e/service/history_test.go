//go:build e2e

package service_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// pastPoint is a point of the history.
type pastPoint struct {
	At       time.Time        `json:"at"`
	Counts   map[string]int64 `json:"counts"`
	Position string           `json:"position"`
}

// firstPoint returns the first point of the last 24 hours, and the body that it is in.
func firstPoint(t *testing.T, r *replica.Replica) (first *pastPoint, body string) {
	t.Helper()
	response, err := r.Get(t.Context(), "/v1/counts/history?step=1m&from="+url.QueryEscape(time.Now().Add(-time.Hour).Format(time.RFC3339)))
	if err != nil || response.Status != http.StatusOK {
		return nil, string(response.Body)
	}
	var history struct{ Points []pastPoint }
	require.NoError(t, json.Unmarshal(response.Body, &history))
	if len(history.Points) == 0 {
		return nil, string(response.Body)
	}
	return &history.Points[0], string(response.Body)
}

// A recorded point stays the same on every replica, through later events and crashes.
func TestRecordedHistoryDoesNotChange(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the history has one record a minute
	d := harness.Install(t)
	one, two := d.Serve("one"), d.Serve("two")
	harness.AwaitReady(t, one, two)
	truth := d.Simulate("--events=2000", "--deliveries=500", "--seed=7").Wait(t)
	d.RequireExact(truth, one, two)

	var past *pastPoint
	harness.Eventually(t, "both replicas have a past", func() (string, bool) {
		a, printed := firstPoint(t, one)
		b, also := firstPoint(t, two)
		past = a
		return printed + also, a != nil && b != nil && a.At.Equal(b.At) && a.Position == b.Position
	})
	at := "/v1/counts?at=" + url.QueryEscape(past.At.Format(time.RFC3339))
	then, err := one.Get(t.Context(), at)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, then.Status, "%s", then.Body)
	var served replica.Counts
	require.NoError(t, json.Unmarshal(then.Body, &served))
	require.Equal(t, past.Position, served.AsOf.Position)
	require.Equal(t, past.Counts, served.Counts)

	owner := one
	if n, err := two.Owned(t.Context(), d.Topic("count-per-status")); err == nil && n > 0 {
		owner = two
	}
	require.NoError(t, owner.Kill())
	d.MustRun([]string{"leave"}, "--instance-id="+owner.Name)
	before := endOffsets(d, d.Topic("counts-history"))[0]
	more := d.Simulate("--events=2000", "--deliveries=500", "--seed=8").Wait(t)
	require.Positive(t, more.Events)
	harness.Eventually(t, "another replica writes the history", func() (string, bool) {
		end := endOffsets(d, d.Topic("counts-history"))[0]
		return fmt.Sprintf("%d records", end), end > before
	})
	require.NoError(t, owner.Start())
	harness.AwaitReady(t, owner)
	for _, r := range []*replica.Replica{one, two} {
		harness.Eventually(t, "the past is there again", func() (string, bool) {
			now, err := r.Get(t.Context(), at)
			if err != nil || now.Status != http.StatusOK {
				return string(now.Body), false
			}
			var again replica.Counts
			require.NoError(t, json.Unmarshal(now.Body, &again))
			require.Equal(t, served.Counts, again.Counts)
			require.Equal(t, served.AsOf.Position, again.AsOf.Position)
			return "", true
		})
	}
}
