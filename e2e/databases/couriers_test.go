//go:build e2e

package databases_test

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// dispatchSchema is a company with 12 couriers, whose events have the whole row. In each call of work, one parcel begins
// or moves on. Some assigned parcels get another courier, and some lose theirs. A delivered parcel releases its courier.
const dispatchSchema = `DROP TABLE deliveries;
CREATE TABLE deliveries (delivery_id text PRIMARY KEY, status text NOT NULL, rider text, label text NOT NULL,
  updated_at timestamptz NOT NULL, closed_at timestamptz);
CREATE TABLE events (n serial, at timestamptz, payload jsonb);
CREATE PROCEDURE work(t timestamptz) LANGUAGE plpgsql AS $$
DECLARE
  d deliveries;
  draw float := random();
  anyone text := 'Rider ' || floor(random() * 12);
  n bigint := (SELECT count(*) FROM deliveries);
BEGIN
  SELECT * INTO d FROM deliveries WHERE closed_at IS NULL ORDER BY random() LIMIT 1;
  IF d.delivery_id IS NULL OR random() < 0.3 THEN
    INSERT INTO deliveries VALUES ('P-' || n, 'CREATED', NULL, lpad(n::text, 10, '0'), t, NULL) RETURNING * INTO d;
  ELSE
    IF d.status = 'CREATED' THEN d.status := 'ASSIGNED'; d.rider := anyone;
    ELSIF draw < 0.15 THEN d.rider := anyone;
    ELSIF draw < 0.30 THEN d.status := 'CREATED'; d.rider := NULL;
    ELSIF d.status = 'ASSIGNED' THEN d.status := 'PICKED_UP';
    ELSE d.status := 'DELIVERED'; d.rider := NULL; d.closed_at := t;
    END IF;
    UPDATE deliveries SET status = d.status, rider = d.rider, updated_at = t, closed_at = d.closed_at WHERE delivery_id = d.delivery_id;
  END IF;
  INSERT INTO events (at, payload) VALUES (t, jsonb_build_object('no', d.delivery_id, 'state', d.status, 'at', t, 'label', d.label,
    'rider', CASE WHEN d.rider IS NOT NULL THEN jsonb_build_object('name', d.rider) END));
END $$;`

const (
	dispatchMapping    = "name: parcels\nevent: {delivery_id: no, status: state, occurred_at: at}\n"
	dispatchAttributes = "attributes:\n  courier: {path: rider.name, null_clears: true}\n  tracking_number: label\n"
	dispatchExport     = "SELECT delivery_id, status, updated_at, closed_at, rider AS attr_courier, label AS attr_tracking_number FROM deliveries;"
)

// dispatch is that company with a deployment. Its clock begins four hours ago.
type dispatch struct {
	*outbox
	source  string
	now     time.Time
	served  *replica.Replica
	profile string
}

func TestEachCouriersListEqualsTheDatabase(t *testing.T) {
	t.Parallel()
	d := &dispatch{outbox: newOutbox(t, "postgres", database.PostgreSQL)}
	d.source, d.now = d.Topic("parcels"), d.Created.Add(-4*time.Hour).Truncate(time.Second)
	d.sql(t, dispatchSchema)
	d.WriteFile("export.sql", dispatchExport)
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: d.source, Partitions: harness.Partitions}))
	d.profile = d.WriteFile("parcels.yaml", dispatchMapping)
	d.served = d.Serve("one", "--sources="+d.source, "--profile="+d.profile)
	harness.AwaitReady(t, d.served)
	d.publish(d.work(90))

	t.Log("the attributes are enabled late, and one run of the job fills them")
	_, err := d.served.Stop()
	require.NoError(t, err)
	d.WriteFile("parcels.yaml", dispatchMapping+dispatchAttributes)
	require.NoError(t, d.served.Start())
	harness.AwaitReady(t, d.served)
	d.publish(d.work(5))
	require.Greater(t, d.wrongCouriers(), 50)
	d.reconcile("--record=15m")
	d.requireEqualLists()

	t.Log("events reassign and withdraw couriers")
	d.publish(d.work(60))
	d.requireEqualLists()
	require.Equal(t, "[0,0]", d.reconcile("--record=15m").Get("attributes.[differences,repaired]").Raw)

	t.Log("20 minutes of events are lost, and two runs of the job repair the couriers")
	d.work(20)
	d.publish(d.work(5))
	require.Greater(t, d.wrongCouriers(), 20)
	first := d.reconcile("--record=15m")
	require.Positive(t, first.Get("attributes.differences").Int())
	harness.AwaitValue(t, d.served, "/v1/counts", "as_of.comparison.attributes.differences", first.Get("attributes.differences").Raw)
	d.publish(d.work(15))
	second := d.reconcile("--record=15m")
	// A withdrawal moves the status backwards, so the job leaves that row to a person, with its courier.
	waiting := second.Get(`differences.#(left=="needs_a_person")#|#`).Int()
	require.Equal(t, waiting, second.Get("attributes.differences").Int(), second.Raw)
	if waiting > 0 {
		d.reconcile()
	}
	d.requireCounted(t, d.served)
	d.requireEqualLists()

	require.Empty(t, d.DeadLetters())
	d.MustRun([]string{"verify", "--from=events"}, "--sources="+d.source, "--profile="+d.profile)
}

// work lets the company make ten changes a minute, and returns their events.
func (d *dispatch) work(minutes int) []kafka.Record {
	t := d.T
	t.Helper()
	d.sql(t, fmt.Sprintf(`TRUNCATE events; DO $$ BEGIN PERFORM setseed(%f);
FOR i IN 1..%d LOOP CALL work(timestamptz '%s' + i * interval '6 seconds'); END LOOP; END $$;`,
		math.Mod(d.Created.Sub(d.now).Hours()/10, 1), 10*minutes, d.now.Format(time.RFC3339)))
	d.now = d.now.Add(time.Duration(minutes) * time.Minute)
	events := d.events()
	require.Len(t, events, 10*minutes)
	return events
}

func (d *dispatch) events() (events []kafka.Record) {
	for line := range strings.Lines(d.sql(d.T, "SELECT payload FROM events ORDER BY n;")) {
		partition := int32(len(events) % harness.Partitions) // so that the events of a parcel overtake each other
		events = append(events, kafka.Record{Topic: d.source, Partition: partition, Timestamp: gjson.Get(line, "at").Time(), Value: []byte(line)})
	}
	return events
}

func (d *dispatch) publish(events []kafka.Record) {
	d.Produce(events...)
	d.AwaitSources(map[string]int32{d.source: harness.Partitions})
	d.CountsAtEnd(d.served)
}

// reconcile repairs from an export, and returns the report. The exit code is that of the statuses.
func (d *dispatch) reconcile(flags ...string) gjson.Result {
	t := d.T
	t.Helper()
	script := `psql -X --csv "$DATABASE" -f export.sql | deliverystat reconcile - --repair --in-flight=0s --output=json --as-of=` +
		d.now.Format(time.RFC3339) + " " + strings.Join(flags, " ")
	result := d.shell(t, script, "DELIVERYSTAT_PROFILE="+d.profile, "DELIVERYSTAT_SOURCES="+d.source)
	require.Contains(t, []int{0, 1}, result.ExitCode, result.Stdout+result.Stderr)
	require.NotContains(t, result.Stdout+result.Stderr, "Rider ", "the job logs no values")
	report := gjson.Parse(result.Stdout)
	t.Log(report.Get("attributes").Raw)
	return report
}

// couriers returns the courier of each live parcel: in the database, and according to the lists of the couriers.
func (d *dispatch) couriers() (want, got map[string]string) {
	want, got = map[string]string{}, map[string]string{}
	for _, line := range harness.Lines(d.sql(d.T, "SELECT delivery_id || ',' || coalesce(rider, '') FROM deliveries WHERE closed_at IS NULL;")) {
		id, rider, _ := strings.Cut(line, ",")
		want[id] = rider
	}
	riders := []string{""}
	for n := range 12 {
		riders = append(riders, "Rider "+strconv.Itoa(n))
	}
	for _, rider := range riders {
		for _, delivery := range d.List(d.served, "limit=500&attr.courier="+strings.ReplaceAll(rider, " ", "+")).Deliveries {
			got[delivery.ID] = rider
		}
	}
	return want, got
}

func (d *dispatch) wrongCouriers() (n int) {
	want, got := d.couriers()
	for id, rider := range want {
		if got[id] != rider {
			n++
		}
	}
	d.T.Logf("%d of %d live parcels have a wrong courier", n, len(want))
	return n
}

func (d *dispatch) requireEqualLists() {
	d.T.Helper()
	harness.Eventually(d.T, "each courier's list equals the database", func() (string, bool) {
		want, got := d.couriers()
		require.Len(d.T, slices.Compact(slices.Sorted(maps.Values(want))), 13, "all couriers work, and some parcels have none")
		return fmt.Sprintf("%v, but the database has %v", got, want), maps.Equal(want, got)
	})
}
