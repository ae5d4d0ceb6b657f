package demo_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/processors/processorstest/companytest"
)

// journeys returns the events of a delivery for each path, which is a list of statuses, in the order of their times.
// Deliveries begin a minute apart, and a step takes ten minutes. members returns the other members of an event.
func journeys(paths []string, members func(delivery, step int, began time.Time) string) (records []companytest.Record) {
	start := time.Now().Add(-100 * time.Minute).Truncate(time.Second)
	for d, path := range paths {
		began := start.Add(time.Duration(d) * time.Minute)
		for step, status := range strings.Fields(path) {
			at := began.Add(time.Duration(step) * 10 * time.Minute)
			records = append(records, companytest.Record{Timestamp: at, Value: fmt.Appendf(nil,
				`{"parcel_id":"P%d","status":%q,"at":%q,%s}`, d, status, at.Format(time.RFC3339), members(d, step, began))})
		}
	}
	slices.SortStableFunc(records, func(a, b companytest.Record) int { return a.Timestamp.Compare(b.Timestamp) })
	return records
}

// usualPaths has 20 deliveries that have ended, and 3 that are live.
func usualPaths() []string {
	return append(slices.Repeat([]string{"created assigned picked_up delivered"}, 20), "created assigned picked_up", "created assigned", "created")
}

func startDemo(t *testing.T, records []companytest.Record, args ...string) (*usersCluster, string) {
	t.Helper()
	c := newUsersCluster(t, "parcels")
	c.send(records)
	out, _ := clitest.Background(t, c.args(args...)...)
	awaitOutput(t, out, "Caught up")
	return c, out.String()
}

func TestTheDemoGivesEachEventOfABatchItsOwnPromiseAndRegion(t *testing.T) {
	testtier.Slow(t)
	events := journeys(usualPaths(), func(d, _ int, began time.Time) string {
		promised := began.Add(time.Duration(28+min(d%4, 1)*3) * time.Minute) // every fourth delivery is late
		return fmt.Sprintf(`"promised_at":%q,"region":"r%d"`, promised.Format(time.RFC3339), d%2)
	})
	var batches []companytest.Record
	for batch := range slices.Chunk(events, 5) {
		var values []string
		for _, event := range batch {
			values = append(values, string(event.Value))
		}
		batches = append(batches, companytest.Record{Timestamp: batch[len(batch)-1].Timestamp, Value: []byte(`{"scans":[` + strings.Join(values, ",") + `]}`)})
	}

	c, out := startDemo(t, batches)

	require.Equal(t, map[string]int{"CREATED": 1, "ASSIGNED": 1, "PICKED_UP": 1}, c.live(), out)
	require.Equal(t, int64(2), c.get("counts?region=r0").Get("live").Int())
	promises := c.get("counts?promises=true").Get("promises")
	require.Equal(t, []int64{15, 5}, []int64{promises.Get("on_time").Int(), promises.Get("late").Int()}, promises.Raw)
}

func TestTheDemoShowsTheDriverOfARideUntilANullWithdrawsIt(t *testing.T) {
	testtier.Slow(t)
	paths := append(usualPaths(), "created assigned created")

	c, out := startDemo(t, journeys(paths, func(d, step int, _ time.Time) string {
		driver := fmt.Sprintf(`"d%d"`, d%3)
		if strings.Fields(paths[d])[step] == "created" {
			driver = "null"
		}
		return fmt.Sprintf(`"riderName":"Passenger %d","driverId":%s`, d, driver)
	}))

	require.Equal(t, map[string]int{"CREATED": 2, "ASSIGNED": 1, "PICKED_UP": 1}, c.live(), out)
	for id, courier := range map[string]string{"P20": "d2", "P21": "d0", "P22": "", "P23": ""} {
		require.Equal(t, courier, c.get("deliveries/"+id).Get("@dig:courier|0").Str, id)
	}
}

func TestTheDemoAsksAboutEquivalentIDsLast(t *testing.T) {
	testtier.Slow(t)
	paths := slices.Repeat([]string{"created picked_up signed"}, 20)

	c, out := startDemo(t, journeys(append(paths, "created", "created picked_up"), func(d, _ int, _ time.Time) string {
		return fmt.Sprintf(`"order_no":"W%d","waybill_no":"B%[1]d","link":"https://t.example/a%[1]d"`, d)
	}))

	require.Equal(t, map[string]int{"CREATED": 1, "PICKED_UP": 1}, c.live(), out)
	require.Regexp(t, `Open questions:\n  Does signed end .*\n  Does your database know a delivery by waybill_no or order_no instead of parcel_id\? .*\n\n`, out)
}

func TestAnsweringAQuestionAboutAContradictedGuessGivesTheRightCounts(t *testing.T) {
	testtier.Slow(t)
	paths := slices.Repeat([]string{"created picked_up partial_delivery paid", "created picked_up delivered paid"}, 12)
	c := newUsersCluster(t, "parcels")
	c.send(journeys(append(paths, "created picked_up picked_up picked_up picked_up picked_up picked_up"), func(int, int, time.Time) string { return `"kg":1` }))
	file := filepath.Join(t.TempDir(), "mine.yaml")
	propose := func(args ...string) string {
		return clitest.Invoke(t, append([]string{"profile", "propose", "--topic=parcels", "--kafka-brokers=" + c.address}, args...)...).Stdout
	}
	clitest.WriteFile(t, file, strings.NewReplacer(
		"{name: DELIVERED}", "{name: DELIVERED, terminal: true}", "\nevent:\n", "\nevent:\n  except: {status: [paid]}\n").Replace(propose()))

	second := propose("--profile=" + file)

	require.Contains(t, second, "# ? Does partial_delivery end a delivery?")
	clitest.WriteFile(t, file, strings.Replace(second, "{name: PARTIAL_DELIVERY}", "{name: PARTIAL_DELIVERY, terminal: true}", 1))
	out, _ := clitest.Background(t, c.args("--profile="+file)...)
	awaitOutput(t, out, "Caught up")
	require.Equal(t, map[string]int{"PICKED_UP": 1}, c.live())
}
