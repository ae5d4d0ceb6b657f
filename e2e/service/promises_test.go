//go:build e2e

package service_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

func TestScheduledOrdersAndPromises(t *testing.T) {
	t.Parallel()
	const minute, hour, day = time.Minute, time.Hour, 24 * time.Hour
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=region,service")
	harness.AwaitReady(t, r)
	records := []kafka.Record{d.RecordAgo("placed-last-week", "CREATED", 7*day+12*hour, `,"starts_at":%q`, day)}
	for i := range 60 {
		records = append(records, d.RecordAgo(fmt.Sprint("tomorrow-", i), "CREATED", hour+time.Duration(i)*11*minute, `,"starts_at":%q,"promised_by":%q`, day, day+hour))
	}
	const seoul, busan = `,"region":"seoul","service":"bike"`, `,"region":"busan","service":"bike"`
	d.Produce(append(records,
		d.RecordAgo("overdue", "CREATED", 40*minute, seoul+`,"promised_by":%q`, -minute),
		d.RecordAgo("at-risk", "CREATED", 41*minute, seoul+`,"promised_by":%q`, 9*minute),
		d.RecordAgo("unreadable", "CREATED", 42*minute, seoul+`,"promised_by":"soon"`),
		d.RecordAgo("postponed", "PICKED_UP", 2*minute, busan+`,"promised_by":%q`, hour), d.RecordAgo("postponed", "CREATED", 50*minute, `,"promised_by":%q`, -20*minute),
		d.RecordAgo("on-time", "CREATED", 3*hour, seoul+`,"promised_by":%q`, -2*hour), d.RecordAgo("on-time", "DELIVERED", 150*minute, ""),
		d.RecordAgo("late", "CREATED", 50*minute, busan+`,"promised_by":%q`, -20*minute), d.RecordAgo("late", "DELIVERED", 5*minute, `,"promised_by":%q`, hour),
		d.RecordAgo("cancelled", "CANCELLED", 5*minute, busan+`,"promised_by":%q`, hour),
		d.RecordAgo("unpromised", "DELIVERED", 5*minute, busan),
	)...)

	check := func(r *replica.Replica) {
		harness.AwaitValue(t, r, "/v1/counts?promises=true&stuck=true", "[live,stuck_total,closed.DELIVERED,closed.ABANDONED,promises]",
			`[65,3,3,0,{"with_promise":63,"overdue":1,"at_risk":1,"on_time":1,"late":1,"arrived":3}]`)
		harness.AwaitValue(t, r, "/v1/counts?promises=true&by=region&order=overdue", "groups.#.[region,promises.overdue,promises.on_time,promises.late]",
			`[["seoul",1,1,0],["",0,0,0],["busan",0,0,1]]`)
		since := time.Now().Add(-hour).UTC().Truncate(15 * minute).Format(time.RFC3339)
		harness.AwaitValue(t, r, "/v1/counts?promises=true&service=bike&region=seoul&closed_since="+since, "[closed.DELIVERED,promises.on_time,promises.overdue]", "[0,0,1]")
		harness.AwaitValue(t, r, "/v1/deliveries?overdue=true", "deliveries.#.[delivery_id,promise]", `[["overdue","overdue"]]`)
		harness.AwaitValue(t, r, "/v1/deliveries?at_risk=true", "deliveries.#.delivery_id", `["at-risk"]`)
		harness.AwaitValue(t, r, "/v1/deliveries?stuck=true&order=recent", "deliveries.#.delivery_id", `["overdue","at-risk","unreadable"]`)
		harness.AwaitValue(t, r, "/v1/deliveries/late", "promise", `"late"`)
	}
	check(r)
	other := d.Serve("two", "--dimensions=region,service", "--roles=api")
	harness.AwaitReady(t, other)
	check(other)

	harness.Eventually(t, "the gauges", func() (string, bool) {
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
	harness.AwaitValue(t, r, "/v1/counts/history?step=1m&region=seoul", "points|@reverse|0.promises", `{"with_promise":2,"overdue":1,"at_risk":1,"on_time":1,"late":0,"arrived":1}`)
}

// The two days before today are days off, as they are on a Monday.
func TestParcelsAfterAWeekend(t *testing.T) {
	t.Parallel()
	const hour, day = time.Hour, 24 * time.Hour
	d := harness.Install(t)
	r := d.Serve("one", "--abandon-after=14d", "--stuck-after=DELIVERING=3d")
	harness.AwaitReady(t, r)
	// In this zone it is about noon, so that no threshold is near midnight.
	now, offset := time.Now().UTC(), 12-time.Now().UTC().Hour()
	date := func(ago time.Duration) string { return now.Add(time.Duration(offset)*hour - ago).Format(time.DateOnly) }
	d.Produce(
		d.RecordAgo("since-thursday", "DELIVERING", 4*day, ""), d.RecordAgo("since-thursday", "DELIVERING", hour, ""),
		d.RecordAgo("since-tuesday", "DELIVERING", 6*day, ""), d.RecordAgo("since-tuesday", "DELIVERING", hour, ""),
		d.RecordAgo("scanned-on-friday-evening", "DELIVERING", 3*day-6*hour, ""),
		d.RecordAgo("scanned-on-friday-morning", "DELIVERING", 3*day+6*hour, ""),
	)
	stuck := func(want string) {
		harness.AwaitValue(t, r, "/v1/deliveries?stuck=true&order=id", "deliveries.#.delivery_id", want)
	}
	rules := func(args ...string) {
		result := d.Run(append([]string{"rules", "set"}, args...))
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
