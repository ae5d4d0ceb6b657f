//go:build e2e

package service_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// A first load of six days with 240 deliveries each, then a quiet weekend.
func TestClosedIsTheWindowThatItStates(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=region")
	friday := harness.BaseTime.Add(-72 * time.Hour).Truncate(time.Hour)
	var records []kafka.Record
	for i := range 6 * 240 {
		at := friday.Add(-time.Duration(i+1) * 6 * time.Minute)
		records = append(records, d.RecordInRegion(fmt.Sprint("W-", i), "DELIVERED", []string{"seoul", "busan", "jeju"}[i%3], at))
	}
	d.Produce(records...)
	d.RequireExact(harness.Truth{Closed: map[string]int64{"DELIVERED": 240}}, r)
	d.MustRun([]string{"verify"}, "--from=events", "--url=http://"+r.HTTP)

	seoul := harness.GetWindowedCounts(t, r, "region=seoul")
	require.EqualValues(t, 80, seoul.Closed["DELIVERED"])
	require.Equal(t, friday.Add(-24*time.Hour), seoul.ClosedSince)
	m, err := r.Metrics(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, seoul.ClosedSince.Unix(), m["deliverystat_closed_since_timestamp_seconds"])
	today := "closed_since=" + friday.Add(-9*time.Hour).Format(time.RFC3339)
	require.EqualValues(t, 90, harness.GetWindowedCounts(t, r, today).Closed["DELIVERED"])
	require.EqualValues(t, 30, harness.GetWindowedCounts(t, r, today+"&region=jeju").Closed["DELIVERED"])

	d.Produce(d.RecordInRegion("monday", "CREATED", "seoul", friday.Add(63*time.Hour)))
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, r)
	require.Len(t, harness.GetWindowedCounts(t, r, "by=region").Groups, 1)
}

func TestARepeatedStatusKeepsADeliveryStuckAndClaimed(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", harness.DeskFlags(t)...)
	harness.AwaitReady(t, r)
	stuckAfter := func(records ...kafka.Record) map[string]any {
		d.Produce(records...)
		var list map[string]any
		harness.Eventually(t, "the list reflects the input", func() (string, bool) {
			var code int
			code, list = harness.RequestAs(t, r, "kim", http.MethodGet, "/v1/deliveries?stuck=true&wait=5s&min_position="+d.End(), "")
			return fmt.Sprint(list), code == http.StatusOK
		})
		require.Len(t, list["deliveries"], 1)
		return list["deliveries"].([]any)[0].(map[string]any)
	}
	stuckAfter(d.Record("D-1", "ASSIGNED", -1200), d.Record("D-1", "CREATED", -600), d.Record("D-1", "ASSIGNED", 0))
	harness.AwaitClaimable(t, r, "D-1")
	code, claim := harness.RequestAs(t, r, "kim", http.MethodPut, "/v1/deliveries/D-1/taken", `{"note":"calling the courier"}`)
	require.Equal(t, http.StatusOK, code, claim)

	row := stuckAfter(d.Record("D-1", "ASSIGNED", 3540))
	require.Equal(t, harness.BaseTime.Format(time.RFC3339), row["since"])
	require.Equal(t, claim["taken"], row["taken"])

	row = stuckAfter(d.Record("D-1", "CREATED", 60), d.Record("D-1", "ASSIGNED", 120))
	require.Equal(t, harness.BaseTime.Add(2*time.Minute).Format(time.RFC3339), row["since"])
	require.Nil(t, row["taken"], "a new stay ends the claim")
}
