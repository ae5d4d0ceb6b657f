//go:build e2e

package service_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
)

// keptFor returns how far back the closed list of a replica reaches, and how old its oldest delivered row is.
func (r *rollout) keptFor() (promised, oldest time.Duration) {
	r.T.Helper()
	response, err := r.replicas[0].Get(r.T.Context(), "/v1/deliveries?status=DELIVERED&order=closed_at&limit=500&wait=30s&min_position="+r.End())
	require.NoError(r.T, err)
	require.Equal(r.T, http.StatusOK, response.Status, "%s", response.Body)
	list := gjson.ParseBytes(response.Body)
	now := list.Get("as_of.event_time").Time()
	return now.Sub(list.Get("kept_since").Time()), now.Sub(list.Get("deliveries.@reverse.0.closed_at").Time())
}

func TestKeepClosedIsRaisedAndLoweredInARollout(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the load must add hours of event time
	r := newRollout(t)
	usual := r.settingsOf(firstProfile, "--allowed-lateness=4h")
	r.begin(usual)
	requireKeptFor := func(want time.Duration) {
		promised, oldest := r.keptFor()
		require.InDelta(t, want.Hours(), promised.Hours(), 0.25)
		require.InDelta(t, want.Hours(), oldest.Hours(), 1, "an idle partition evicts later")
	}
	requireKeptFor(4 * time.Hour)

	raised := append(slices.Clone(usual), "--keep-closed=12h")
	r.roll(raised)
	harness.Eventually(t, "the kept period has grown", func() (string, bool) {
		promised, _ := r.keptFor()
		return promised.String(), promised > 11*time.Hour+50*time.Minute
	})
	requireKeptFor(12 * time.Hour)
	r.requireExact(raised, 2)

	r.roll(accepting(usual))
	requireKeptFor(4 * time.Hour)
	r.requireExact(usual, 3)
	r.requireResponses()
}
