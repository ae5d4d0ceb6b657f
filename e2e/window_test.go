//go:build e2e

package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// windowed is a response with the start of its window, which is zero if it names none.
type windowed struct {
	replica.Counts
	ClosedSince time.Time `json:"closed_since"`
}

func askWindowed(t *testing.T, r *replica.Replica, query string) (response windowed) {
	t.Helper()
	require.NoError(t, json.Unmarshal(awaitResponse(t, r, "counts?"+query), &response))
	return response
}

// awaitWindow waits until the responses of r name a closed_since, or until they name none.
func awaitWindow(t *testing.T, r *replica.Replica, named bool) {
	t.Helper()
	eventually(t, fmt.Sprintf("replica %s names a closed_since: %t", r.Name, named), func() (string, bool) {
		response := askWindowed(t, r, "")
		return fmt.Sprint(response), response.ClosedSince.IsZero() != named
	})
}

// regional is an event with a region.
func (d *deployment) regional(id, status, region string, at time.Time) kafka.Record {
	return kafka.Record{
		Topic: d.events(), Partition: kafka.JavaPartition([]byte(id), partitions), Key: []byte(id),
		Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"region":%q,"occurred_at":%d}`, id, status, region, at.UnixMilli()),
	}
}

// A first load of six days with 240 deliveries each, then a quiet weekend.
func TestClosedIsTheWindowThatItStates(t *testing.T) {
	t.Parallel()
	d := install(t)
	r := d.serve("one", "--dimensions=region")
	friday := start.Add(-72 * time.Hour).Truncate(time.Hour)
	var records []kafka.Record
	for i := range 6 * 240 {
		at := friday.Add(-time.Duration(i+1) * 6 * time.Minute)
		records = append(records, d.regional(fmt.Sprint("W-", i), "DELIVERED", []string{"seoul", "busan", "jeju"}[i%3], at))
	}
	d.produce(records...)
	d.requireExact(truth{Closed: map[string]int64{"DELIVERED": 240}}, r)
	d.mustRun([]string{"verify"}, "--from=events", "--url=http://"+r.HTTP)

	seoul := askWindowed(t, r, "region=seoul")
	require.EqualValues(t, 80, seoul.Closed["DELIVERED"])
	require.Equal(t, friday.Add(-24*time.Hour), seoul.ClosedSince)
	m, err := r.Metrics(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, seoul.ClosedSince.Unix(), m["deliverystat_closed_since_timestamp_seconds"])
	today := "closed_since=" + friday.Add(-9*time.Hour).Format(time.RFC3339)
	require.EqualValues(t, 90, askWindowed(t, r, today).Closed["DELIVERED"])
	require.EqualValues(t, 30, askWindowed(t, r, today+"&region=jeju").Closed["DELIVERED"])

	d.produce(d.regional("monday", "CREATED", "seoul", friday.Add(63*time.Hour)))
	d.requireExact(truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, r)
	require.Len(t, askWindowed(t, r, "by=region").Groups, 1)
}

func TestARepeatedStatusKeepsADeliveryStuckAndClaimed(t *testing.T) {
	t.Parallel()
	d := install(t)
	r := d.serve("one", deskFlags(t)...)
	waitReady(t, r)
	stuckAfter := func(records ...kafka.Record) map[string]any {
		d.produce(records...)
		var list map[string]any
		eventually(t, "the list reflects the input", func() (string, bool) {
			var code int
			code, list = send(t, r, "kim", http.MethodGet, "/v1/deliveries?stuck=true&wait=5s&min_position="+d.end(), "")
			return fmt.Sprint(list), code == http.StatusOK
		})
		require.Len(t, list["deliveries"], 1)
		return list["deliveries"].([]any)[0].(map[string]any)
	}
	stuckAfter(d.record("D-1", "ASSIGNED", -1200), d.record("D-1", "CREATED", -600), d.record("D-1", "ASSIGNED", 0))
	waitCreated(t, r, "D-1")
	code, claim := send(t, r, "kim", http.MethodPut, "/v1/deliveries/D-1/taken", `{"note":"calling the courier"}`)
	require.Equal(t, http.StatusOK, code, claim)

	row := stuckAfter(d.record("D-1", "ASSIGNED", 3540))
	require.Equal(t, start.Format(time.RFC3339), row["since"])
	require.Equal(t, claim["taken"], row["taken"])

	row = stuckAfter(d.record("D-1", "CREATED", 60), d.record("D-1", "ASSIGNED", 120))
	require.Equal(t, start.Add(2*time.Minute).Format(time.RFC3339), row["since"])
	require.Nil(t, row["taken"], "a new stay ends the claim")
}
