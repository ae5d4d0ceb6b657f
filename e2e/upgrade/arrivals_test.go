//go:build e2e

package upgrade_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// vendor is how a built-in profile reads the status of a parcel.
type vendor struct {
	// event has the places of the ID, the status, the time in RFC 3339, the same in Unix seconds, and the promise.
	event                      string
	moving, waiting, delivered string // waiting is a status in which a parcel is not overdue; "" if there is none
	before, after              string // as promisesOf, with the release and with this binary
	current                    string // the profile that replaces an outdated one
}

func vendors() map[string]vendor {
	const (
		judgedAtClosing, judgedAtArrival = "[40,0,20]", "[20,40,0]"
		noPromises                       = "[0,0,0]"
	)
	native := vendor{
		event:  `{"delivery_id":%[1]q,"status":%[2]q,"occurred_at":%[3]q,"promised_by":%[5]q}`,
		moving: "DELIVERING", waiting: "RETURNING", delivered: "DELIVERED", before: judgedAtClosing, after: "[20,0,0]",
	}
	uber := vendor{
		event:  `{"kind":"event.delivery_status","delivery_id":%[1]q,"status":%[2]q,"created":%[3]q,"data":{"dropoff_deadline":%[5]q}}`,
		moving: "dropoff", waiting: "dropoff", delivered: "delivered", before: judgedAtClosing, after: judgedAtClosing,
	}
	easypost := vendor{
		event:  `{"description":"tracker.updated","result":{"id":%[1]q,"status":%[2]q,"updated_at":%[3]q}}`,
		moving: "in_transit", waiting: "available_for_pickup", delivered: "delivered", before: noPromises, after: noPromises,
	}
	aftership := vendor{
		event:  `{"event":"tracking_update","ts":%[4]d,"msg":{"id":%[1]q,"tag":%[2]q,"order_promised_delivery_date":%[5]q}}`,
		moving: "InTransit", waiting: "AvailableForPickup", delivered: "Delivered", before: judgedAtClosing, after: judgedAtArrival, current: "aftership-v4",
	}
	outdatedEasypost := easypost
	outdatedEasypost.current = "easypost-v2"
	return map[string]vendor{
		"built-in": native, "uber-direct": uber, "easypost": outdatedEasypost, "easypost-v2": easypost, "aftership": aftership, "aftership-v2": aftership,
	}
}

// scan returns a status of 20 parcels, so many hours ago. All parcels were promised for five hours ago.
func (v vendor) scan(d *harness.Deployment, group, status string, hours int) (records []kafka.Record) {
	at, promise := harness.BaseTime.Add(-time.Duration(hours)*time.Hour), harness.BaseTime.Add(-5*time.Hour)
	for i := range 20 {
		id := fmt.Append(nil, group, "-", i)
		records = append(records, kafka.Record{
			Topic: d.Events(), Partition: kafka.JavaPartition(id, harness.Partitions), Timestamp: at, Key: id,
			Value: fmt.Appendf(nil, v.event, id, status, at.Format(time.RFC3339), at.Unix(), promise.Format(time.RFC3339)),
		})
	}
	return records
}

// promisesOf selects the overdue, the punctual and the late deliveries in a response.
const promisesOf = "promises.[overdue,on_time,late]"

func TestARollingUpgradeJudgesPromisesAtTheArrivalWithEachProfile(t *testing.T) {
	t.Parallel()
	for profile, v := range vendors() {
		t.Run(profile, func(t *testing.T) {
			t.Parallel()
			harness.AllowLongWaits(t) // sessions last a minute
			d := harness.NewDeployment(t)
			d.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
			d.Flags = []string{"--profile=" + profile}
			replicas := startReleased(d, releaseBeforeArrivals)
			d.AwaitShared(replicas...)
			requirePromises := func(want string) {
				t.Helper()
				for _, r := range replicas {
					require.EqualValues(t, 40, d.CountsAtEnd(r).Live, r.Name)
					harness.AwaitValue(t, r, "/v1/counts?promises=true", promisesOf, want)
				}
			}
			for _, group := range []string{"moving", "waiting", "collected"} {
				d.Produce(v.scan(d, group, v.moving, 9)...)
			}
			d.Produce(slices.Concat(v.scan(d, "waiting", v.waiting, 7), v.scan(d, "collected", v.waiting, 7), v.scan(d, "collected", v.delivered, 3))...)
			requirePromises(v.before)

			replaceBinary(d, replicas[0], harness.Binary)
			requirePromises(v.before) // both releases judge as the table does

			replaceBinary(d, replicas[1], harness.Binary)
			for _, r := range replicas {
				harness.AwaitWarningTypes(t, r)
			}
			requirePromises(v.after)
			d.MustRun([]string{"verify"}, "--from=events")
			status := d.Run([]string{"status"}, "--allow-unsafe", "--output=json")
			require.Zero(t, status.ExitCode, status.Stdout+status.Stderr)
			step := gjson.Get(status.Stdout, `notes.#(%"*is outdated*")`).Str
			if v.current == "" {
				require.Empty(t, step)
				return
			}

			require.Contains(t, step, "set --profile="+v.current+", restart every replica with --accept-new-meaning, one at a time, and run deliverystat reread")
			takeStep(d, replicas, v)
		})
	}
}

// takeStep changes to the current profile, as status has advised.
func takeStep(d *harness.Deployment, replicas []*replica.Replica, v vendor) {
	t, live := d.T, int64(40)
	if v.current == "aftership-v4" { // the outdated profiles leave these parcels live
		for _, r := range v.scan(d, "moving", "Exception", 2) {
			r.Value = []byte(strings.Replace(string(r.Value), `"tag"`, `"subtag":"Exception_011","tag"`, 1))
			d.Produce(r)
		}
		require.Equal(t, live, d.CountsAtEnd(replicas[0]).Live)
		live = 20
	}
	d.Flags = []string{"--profile=" + v.current}
	for i, r := range replicas {
		_, err := r.Stop()
		require.NoError(t, err)
		replicas[i] = newReplaceable(d, r.Name, append([]string{"--allow-unsafe", "--session-timeout=60s", "--accept-new-meaning"}, d.Flags...))
		replaceBinary(d, replicas[i], harness.Binary)
	}
	for _, r := range replicas {
		harness.AwaitWarningTypes(t, r, "profile_changed")
	}
	d.MustRun([]string{"reread"})
	for _, r := range replicas {
		harness.AwaitWarningTypes(t, r)
		require.Equal(t, live, d.CountsAtEnd(r).Live)
	}
	d.MustRun([]string{"verify"}, "--from=events")
}
