//go:build e2e

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// arrivingProfile has a successful live status, and a return that its name does not reveal.
const arrivingProfile = `name: lockers
lifecycle:
  - {name: CREATED}
  - {name: DELIVERING}
  - {name: IN_LOCKER, successful: true}
  - {name: PICKUP_EXPIRED}
  - {name: DELIVERED, terminal: true, successful: true}
  - {name: FAILED, terminal: true}
returns: [PICKUP_EXPIRED]
`

// arriveAndEvict stores what releases have since 0.12.0: arrivals, the added rules, and an hourly record of the history.
// It also leaves the endings of deliveries that had an order ID and attributes, which that release keeps only for a
// failed attempt.
func arriveAndEvict(d *harness.Deployment, in *installation, r *replica.Replica) {
	const each = 6       // deliveries of a kind, so that both partitions get some
	const later = 9 * 24 // hours; the row of a failed attempt stays for a week
	at := func(hours int) string { return in.start.Add(time.Duration(hours) * time.Hour).Format(time.RFC3339) }
	events := func(kind, status string, hours float64, more ...string) (records []kafka.Record) {
		for i := range each {
			records = append(records, in.happened(fmt.Sprintf("%s-%d", kind, i), status, hours, more...))
		}
		return records
	}
	ordered := func(kind string, hours int) []kafka.Record {
		return events(kind, "CREATED", float64(hours), "order_id", "O-"+kind, "region", "seoul", "promised_by", at(hours+2),
			"deliverystat_attr_courier", "Kim", "deliverystat_attr_tracking_number", "0034")
	}
	d.Produce(slices.Concat(
		ordered("ended", 0), ordered("reopened", 0), ordered("failed", 0),
		events("ended", "DELIVERED", 1), events("reopened", "DELIVERED", 1), events("failed", "FAILED", 1),
	)...)
	d.CountsAtEnd(r)
	d.Produce(slices.Concat(
		ordered("waiting", later), ordered("collected", later), ordered("expired", later),
		events("waiting", "IN_LOCKER", later+1), events("collected", "IN_LOCKER", later+1), events("expired", "IN_LOCKER", later+1),
		events("collected", "DELIVERED", later+3), events("expired", "PICKUP_EXPIRED", later+3),
	)...)
	harness.AwaitValue(d.T, r, "/v1/counts?promises=true", "promises.[arrived,on_time,late,overdue]", "[18,18,0,0]")
	for _, id := range []string{"ended-1", "reopened-1", "failed-1"} {
		harness.Eventually(d.T, id+" is evicted", func() (string, bool) {
			response, err := r.Get(d.T.Context(), "/v1/deliveries/"+id)
			require.NoError(d.T, err)
			return string(response.Body), response.Status == http.StatusNotFound
		})
	}
	in.keepHourlyRecord(d, r, later+3)

	in.next(slices.Concat(
		events("ended", "DELIVERED", 1),         // a duplicate
		events("reopened", "DELIVERING", 3),     // with the region and the promise of the ending
		events("failed", "DELIVERING", later+4), // with the order ID and the attributes too
		events("waiting", "DELIVERED", later+4), // after the promise, which the arrival has kept
	)...)
}

// keepHourlyRecord creates deliveries in more regions than the record of a minute has. It keeps the response about the
// region that only an hourly record has.
func (in *installation) keepHourlyRecord(d *harness.Deployment, r *replica.Replica, hours float64) {
	records := []kafka.Record{in.happened("remote", "CREATED", hours, "region", "smallest")}
	for i := range 80 {
		records = append(records, in.happened(fmt.Sprint("local-", i), "CREATED", hours, "region", fmt.Sprint("town-", i/2)))
	}
	d.Produce(records...)
	d.CountsAtEnd(r)

	// The first record after a start is an hourly one. It counts only in a minute that has no record yet.
	code, err := r.Stop()
	require.NoError(d.T, err)
	require.Zero(d.T, code)
	minute := time.Now().UTC().Truncate(time.Minute).Add(time.Minute)
	harness.Pause(d.T.Context(), time.Until(minute))
	require.NoError(d.T, r.Start())
	harness.AwaitReady(d.T, r)

	path := "counts?region=smallest&at=" + minute.Format(time.RFC3339)
	response := harness.AwaitResponse(d.T, r, path)
	require.EqualValues(d.T, 1, gjson.GetBytes(response, "live").Int(), "%s", response)
	in.History = map[string]json.RawMessage{path: response}
}
