//go:build e2e

package e2e_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// timed returns an event of some time ago. members are further JSON members, whose %q stand for the times ahead.
func (d *deployment) timed(id, status string, ago time.Duration, members string, ahead ...time.Duration) kafka.Record {
	times := []any{id, status, time.Now().Add(-ago).Format(time.RFC3339)}
	for _, later := range ahead {
		times = append(times, time.Now().Add(later).Format(time.RFC3339))
	}
	r := d.record(id, status, 0)
	r.Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q`+members+`}`, times...)
	return r
}

// awaitValue waits until a gjson path has a value in the response to a request.
func awaitValue(t *testing.T, r *replica.Replica, request, path, want string) {
	t.Helper()
	eventually(t, request+" has "+want, func() (string, bool) {
		response, err := r.Get(t.Context(), request)
		require.NoError(t, err)
		got := gjson.GetBytes(response.Body, path).Raw
		return got + " in " + string(response.Body), response.Status == http.StatusOK && got == want
	})
}

func TestScheduledOrdersAndPromises(t *testing.T) {
	t.Parallel()
	const minute, hour, day = time.Minute, time.Hour, 24 * time.Hour
	d := install(t)
	r := d.serve("one", "--dimensions=region,service")
	waitReady(t, r)
	records := []kafka.Record{d.timed("placed-last-week", "CREATED", 7*day+12*hour, `,"starts_at":%q`, day)}
	for i := range 60 {
		records = append(records, d.timed(fmt.Sprint("tomorrow-", i), "CREATED", hour+time.Duration(i)*11*minute, `,"starts_at":%q,"promised_by":%q`, day, day+hour))
	}
	const seoul, busan = `,"region":"seoul","service":"bike"`, `,"region":"busan","service":"bike"`
	d.produce(append(records,
		d.timed("overdue", "CREATED", 40*minute, seoul+`,"promised_by":%q`, -minute),
		d.timed("at-risk", "CREATED", 41*minute, seoul+`,"promised_by":%q`, 9*minute),
		d.timed("unreadable", "CREATED", 42*minute, seoul+`,"promised_by":"soon"`),
		d.timed("postponed", "PICKED_UP", 2*minute, busan+`,"promised_by":%q`, hour), d.timed("postponed", "CREATED", 50*minute, `,"promised_by":%q`, -20*minute),
		d.timed("on-time", "CREATED", 3*hour, seoul+`,"promised_by":%q`, -2*hour), d.timed("on-time", "DELIVERED", 150*minute, ""),
		d.timed("late", "CREATED", 50*minute, busan+`,"promised_by":%q`, -20*minute), d.timed("late", "DELIVERED", 5*minute, `,"promised_by":%q`, hour),
		d.timed("cancelled", "CANCELLED", 5*minute, busan+`,"promised_by":%q`, hour),
		d.timed("unpromised", "DELIVERED", 5*minute, busan),
	)...)

	check := func(r *replica.Replica) {
		awaitValue(t, r, "/v1/counts?promises=true&stuck=true", "[live,stuck_total,closed.DELIVERED,closed.ABANDONED,promises]",
			`[65,3,3,0,{"with_promise":63,"overdue":1,"at_risk":1,"on_time":1,"late":1}]`)
		awaitValue(t, r, "/v1/counts?promises=true&by=region&order=overdue", "groups.#.[region,promises.overdue,promises.on_time,promises.late]",
			`[["seoul",1,1,0],["",0,0,0],["busan",0,0,1]]`)
		since := time.Now().Add(-hour).UTC().Truncate(15 * minute).Format(time.RFC3339)
		awaitValue(t, r, "/v1/counts?promises=true&service=bike&region=seoul&closed_since="+since, "[closed.DELIVERED,promises.on_time,promises.overdue]", "[0,0,1]")
		awaitValue(t, r, "/v1/deliveries?overdue=true", "deliveries.#.[delivery_id,promise]", `[["overdue","overdue"]]`)
		awaitValue(t, r, "/v1/deliveries?at_risk=true", "deliveries.#.delivery_id", `["at-risk"]`)
		awaitValue(t, r, "/v1/deliveries?stuck=true&order=recent", "deliveries.#.delivery_id", `["overdue","at-risk","unreadable"]`)
		awaitValue(t, r, "/v1/deliveries/late", "promise", `"late"`)
	}
	check(r)
	other := d.serve("two", "--dimensions=region,service", "--roles=api")
	waitReady(t, other)
	check(other)

	eventually(t, "the gauges", func() (string, bool) {
		response, err := other.GetAdmin(t.Context(), "/metrics")
		require.NoError(t, err)
		for _, line := range []string{
			`overdue_deliveries{status="CREATED"} 1`, `at_risk_deliveries_by_region{region="seoul",status="CREATED"} 1`, `promised_deliveries{status="PICKED_UP"} 1`,
			`overdue_deliveries_by_region_and_service{region="seoul",service="bike",status="CREATED"} 1`,
			`successful_deliveries{promise="on_time"} 1`, `successful_deliveries_by_region{promise="late",region="busan"} 1`, `successful_deliveries{promise="none"} 1`,
		} {
			if !strings.Contains(string(response.Body), "\ndeliverystat_"+line+"\n") {
				return "no " + line, false
			}
		}
		return "", true
	})
	awaitValue(t, r, "/v1/counts/history?step=1m&region=seoul", "points|@reverse|0.promises", `{"with_promise":2,"overdue":1,"at_risk":1,"on_time":1,"late":0}`)
}

// The two days before today are days off, as they are on a Monday.
func TestParcelsAfterAWeekend(t *testing.T) {
	t.Parallel()
	const hour, day = time.Hour, 24 * time.Hour
	d := install(t)
	r := d.serve("one", "--abandon-after=14d", "--stuck-after=DELIVERING=3d")
	waitReady(t, r)
	// In this zone it is about noon, so that no threshold is near midnight.
	now, offset := time.Now().UTC(), 12-time.Now().UTC().Hour()
	date := func(ago time.Duration) string { return now.Add(time.Duration(offset)*hour - ago).Format(time.DateOnly) }
	d.produce(
		d.timed("since-thursday", "DELIVERING", 4*day, ""), d.timed("since-thursday", "DELIVERING", hour, ""),
		d.timed("since-tuesday", "DELIVERING", 6*day, ""), d.timed("since-tuesday", "DELIVERING", hour, ""),
		d.timed("scanned-on-friday-evening", "DELIVERING", 3*day-6*hour, ""),
		d.timed("scanned-on-friday-morning", "DELIVERING", 3*day+6*hour, ""),
	)
	stuck := func(want string) {
		awaitValue(t, r, "/v1/deliveries?stuck=true&order=id", "deliveries.#.delivery_id", want)
	}
	rules := func(args ...string) {
		result := d.run(append([]string{"rules", "set"}, args...))
		require.Zero(t, result.ExitCode, "%+v", result)
	}
	stuck(`["scanned-on-friday-morning","since-thursday","since-tuesday"]`)
	rules("working-days", "Mon-Sun", fmt.Sprintf("--zone=Etc/GMT%+d", -offset), "--holidays="+date(2*day)+","+date(day))
	stuck(`["since-tuesday"]`)
	rules("silent-after", "all=1d")
	stuck(`["scanned-on-friday-morning","since-tuesday"]`)
	response, err := r.Get(t.Context(), "/v1/deliveries/scanned-on-friday-morning")
	require.NoError(t, err)
	times := gjson.GetManyBytes(response.Body, "last_event_at", "silent_at", "stuck_at")
	require.Equal(t, []time.Duration{3 * day, 3 * day}, []time.Duration{times[1].Time().Sub(times[0].Time()), times[2].Time().Sub(times[0].Time())})
}
