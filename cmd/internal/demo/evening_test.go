package demo_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestTheDemoLooksLikeAnEveningThatContinuesItsHistory(t *testing.T) {
	testtier.Slow(t)
	address, began := clitest.FreeAddress(t), time.Now()
	clitest.Background(t, "demo", "--http-address="+address, "--admin-address="+clitest.FreeAddress(t))
	var requested time.Time
	get := func(path string, ready func(gjson.Result) bool) (response gjson.Result) {
		clitest.Eventually(t, path, func() (string, bool) {
			requested = time.Now()
			code, body := clitest.Get(t, "http://"+address+"/v1/"+path)
			response = gjson.Parse(body)
			return body, code == 200 && ready(response)
		})
		return response
	}
	const counts = "counts?promises=true&stuck=true&durations=true"
	get(counts, func(r gjson.Result) bool { return r.Get("as_of.event_time").Time().After(began) })
	// The past is now in the topic, but only one partition needs to have counted it.
	produced := time.Now()
	now := get(counts, func(r gjson.Result) bool {
		staleness := r.Get("as_of.staleness_seconds")
		return staleness.Type == gjson.Number && staleness.Float() < requested.Sub(produced).Seconds()
	})

	require.False(t, now.Get("warnings").Exists(), now.Raw)
	require.InDelta(t, 600, now.Get("live").Float(), 100)
	require.InDelta(t, 7*60, now.Get("durations.DELIVERING.median_seconds").Float(), 3*60)
	require.Positive(t, now.Get("stuck_total").Int())
	require.InDelta(t, 0.95, onTimeRate(now), 0.04)
	attention := get("deliveries?attention=true&limit=1", func(gjson.Result) bool { return true })
	require.InDelta(t, 22, attention.Get("total").Float(), 12, "a screenful")
	get(counts, func(r gjson.Result) bool { return r.Get("counts").Raw != now.Get("counts").Raw })

	// The last simulated point is at most six minutes before the start, in which about 110 deliveries close.
	from, to := began.Add(-10*time.Minute).UTC().Format(time.RFC3339), began.Add(-time.Minute).UTC().Format(time.RFC3339)
	points := get("counts/history?from="+from+"&to="+to, func(r gjson.Result) bool { return r.Get("points.#").Int() > 0 }).Get("points").Array()
	last := points[len(points)-1]
	require.InEpsilon(t, now.Get("live").Float(), last.Get("live").Float(), 0.1, last.Raw)
	require.InEpsilon(t, now.Get("closed.DELIVERED").Float(), last.Get("closed.DELIVERED").Float(), 0.04, last.Raw)
	require.InDelta(t, onTimeRate(now), onTimeRate(last), 0.003, last.Raw)
}

func onTimeRate(counts gjson.Result) float64 {
	onTime := counts.Get("promises.on_time").Float()
	return onTime / (onTime + counts.Get("promises.late").Float())
}
