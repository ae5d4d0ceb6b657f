package main

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/e2e/guide"
	"deliverystat/internal/timeparse"
	"deliverystat/kafka/kafkatest"
)

const (
	acmeProfile = "name: acme\nevent: {delivery_id: parcel, status: state, occurred_at: time, region: destination}\n"
	acmeServe   = "deliverystat serve --instance-id one --state-dir ./state"
)

// acme is the company of the guides, with the settings of docs/start/first-day.md. Its deployment
// is three days old, so the deliveries of its first day have been evicted.
type acme struct {
	*reader

	now     time.Time
	table   map[int]*acmeRow // its database, by the number of the delivery
	pending []*kgo.Record
	// edit changes an event before it is sent, and loses it by returning nothing.
	edit func(number int, event string) string
}

type acmeRow struct {
	status  string
	updated time.Time
}

func newAcme(t *testing.T, page string) *acme {
	t.Helper()
	a := &acme{reader: newReader(t, page), now: time.Now().UTC().Truncate(time.Second), table: map[int]*acmeRow{}}
	a.edit = func(_ int, event string) string { return event }
	kafkatest.MakeTopic(t, a.broker, "my-events", 1, nil)
	a.write("acme.yaml", acmeProfile)
	// In place of PostgreSQL, on which the e2e tests run the query.
	a.write("psql", "#!/bin/sh\ncat table.csv\n")
	require.NoError(t, os.Chmod(filepath.Join(a.dir, "psql"), 0o700)) //nolint:gosec // It is a program.
	a.token = "c77a01be93"
	a.write("tokens", a.token+" Kim write,close\n")
	a.write("deliverystat.yaml", a.firstDay("settings"))
	a.do(a.firstDay("environment") + a.firstDay("variables"))
	a.do("export DELIVERYSTAT_BY=Kim DELIVERYSTAT_IN_FLIGHT=0s")
	return a
}

// firstDay returns an example of that page, with the test's brokers.
func (a *acme) firstDay(name string) string {
	a.t.Helper()
	blocks, err := guide.Examples("../../docs/start/first-day.md", name)
	require.NoError(a.t, err)
	return strings.ReplaceAll(blocks[0], "my-kafka:9092", a.broker)
}

// open sends the history, and starts the replica. Of 1,000 deliveries, 300 were delivered three days
// ago and 500 today. 120 are picked up, 12 of them for three hours and overdue, and 80 are new.
func (a *acme) open() {
	a.t.Helper()
	for n := 1; n <= 1000; n++ {
		statuses, age := []string{"CREATED", "PICKED_UP", "DELIVERED"}, 10*time.Minute
		switch {
		case n <= 300:
			age = 72 * time.Hour
		case n <= 800:
			age = 5 * time.Hour
		case n <= 812:
			statuses, age = statuses[:2], 3*time.Hour
		case n <= 920:
			statuses = statuses[:2]
		default:
			statuses = statuses[:1]
		}
		for i, status := range statuses {
			a.change("my-events", n, status, age+time.Duration(len(statuses)-1-i)*20*time.Minute-time.Duration(n%100)*time.Second)
		}
	}
	a.do("deliverystat topics create --partitions=2")
	// Eviction begins a day after the first record of an input partition, which these date back. The header tells them from tombstones.
	for partition := range int32(2) {
		a.pending = append(a.pending, &kgo.Record{
			Topic: "acme-delivery-events", Partition: partition, Key: []byte("start"), Timestamp: a.now.Add(-74 * time.Hour),
			Headers: []kgo.RecordHeader{{Key: "deliverystat.start"}},
		})
	}
	a.flush()
	a.do("export DELIVERYSTAT_KEEP_CLOSED=24h") // the guides must also work for evicted deliveries
	a.do(acmeServe)
	code, body := a.get("8080", "/v1/deliveries/D-1")
	require.Equal(a.t, http.StatusNotFound, code, "D-1 is evicted: %s", body)
}

func acmeRegion(number int) string {
	if number%4 == 0 {
		return "busan"
	}
	return "seoul"
}

// change updates the row of a delivery, and prepares its event. Two parcels share an order.
func (a *acme) change(topic string, number int, status string, ago time.Duration) {
	at, promise := a.now.Add(-ago), a.now.Add(2*time.Hour)
	if number <= 812 {
		promise = a.now.Add(-time.Hour)
	}
	a.table[number] = &acmeRow{status, at}
	event := a.edit(number, fmt.Sprintf(`{"parcel":"D-%d","order":"O-%d","state":%q,"time":%q,"depot":"incheon","destination":%q,"due":%q}`,
		number, (number+1)/2, status, at.Format(time.RFC3339), acmeRegion(number), promise.Format(time.RFC3339)))
	if event != "" {
		a.pending = append(a.pending, &kgo.Record{Topic: topic, Value: []byte(event), Timestamp: at})
	}
}

// flush sends the prepared events in the order of their times, and saves what psql prints.
func (a *acme) flush() {
	a.t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(a.broker), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(a.t, err)
	defer client.Close()
	slices.SortStableFunc(a.pending, func(x, y *kgo.Record) int { return x.Timestamp.Compare(y.Timestamp) })
	require.NoError(a.t, client.ProduceSync(a.t.Context(), a.pending...).FirstErr())
	a.pending = nil

	var csv strings.Builder
	csv.WriteString("delivery_id,status,updated_at,closed_at,region,removed\n")
	for _, number := range slices.Sorted(maps.Keys(a.table)) {
		row := a.table[number]
		updated, closed := row.updated.Format("2006-01-02 15:04:05-07"), ""
		if row.closed() {
			closed = updated
		}
		fmt.Fprintf(&csv, "D-%d,%s,%s,%s,%s,f\n", number, row.status, updated, closed, acmeRegion(number))
	}
	a.write("table.csv", csv.String())
}

func (r *acmeRow) closed() bool {
	return slices.Contains([]string{"DELIVERED", "CANCELLED", "COLLECTED"}, r.status)
}

// requireCountsOfTheTable requires that the live deliveries and those closed within a day equal the
// database in each region, without a warning.
func (a *acme) requireCountsOfTheTable() {
	a.t.Helper()
	want, got := map[string]int64{}, map[string]int64{}
	for number, row := range a.table {
		if !row.closed() || a.now.Sub(row.updated) < 24*time.Hour {
			want[acmeRegion(number)+" "+row.status]++
		}
	}
	counts := a.current("8080", "by=region")
	for _, group := range counts.Get("groups").Array() {
		for _, kind := range []string{"counts", "closed"} {
			for status, n := range group.Get(kind).Map() {
				if n.Int() != 0 {
					got[group.Get("region").String()+" "+status] = n.Int()
				}
			}
		}
	}
	require.Equal(a.t, want, got)
	require.Empty(a.t, counts.Get("warnings").Raw)
}

// history returns what psql prints of the status changes: 300 deliveries of the first days of last month, and 7 that
// have waited for a little over a week.
func (a *acme) history() string {
	year, month, _ := a.now.In(timeparse.Zone("Asia/Seoul")).Date()
	first := time.Date(year, month-1, 1, 0, 0, 0, 0, time.UTC)
	var csv strings.Builder
	csv.WriteString("delivery_id,status,occurred_at,promised_by,region,service,attr_courier\n")
	row := func(n int, status string, at, promise time.Time) {
		const layout = "2006-01-02 15:04:05-07"
		service := "vans"
		if n >= 200 {
			service = "post"
		}
		fmt.Fprintf(&csv, "H-%d,%s,%s,%s,%s,%s,%s\n", n, status, at.Format(layout), promise.Format(layout), acmeRegion(n), service, []string{"Kim", "Lee"}[n/10%2])
	}
	for n := range 300 {
		hour := func(h int) time.Time { return first.Add(time.Duration(n%10*24+h) * time.Hour) }
		row(n, "CREATED", hour(0), hour(4))
		switch kind := n / 10; kind {
		case 0, 21:
			row(n, "CANCELLED", hour(1), hour(4))
		case 2, 20: // rebooked
			row(n, "PICKED_UP", hour(1), hour(8))
			row(n, "DELIVERED", hour(6), hour(8))
		case 1, 23:
			row(n, "FAILED", hour(2), hour(4))
			row(n, "DELIVERED", hour(6), hour(4))
		case 3, 4, 22:
			row(n, "DELIVERED", hour(6), hour(4))
		default:
			row(n, "DELIVERED", hour(3), hour(4))
		}
	}
	for n := 300; n < 307; n++ {
		row(n, "CREATED", a.now.Add(-(7*24+4)*time.Hour), a.now)
		row(n, "PICKED_UP", a.now.Add(-time.Hour), a.now)
	}
	return csv.String()
}
