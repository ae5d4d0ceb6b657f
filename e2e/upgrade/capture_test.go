//go:build e2e

package upgrade_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

var captureAs = flag.String("capture", "", "keep what the binary of E2E_BINARY stores and answers under this name of a release")

// released is the folder of what releases have stored, one folder each.
const released = "../testdata/released"

// installation is one installation of a release: its settings, and its responses at the capture and after more
// events.
type installation struct {
	Prefix     string   `json:"prefix"`
	Partitions int32    `json:"partitions"`
	Flags      []string `json:"flags"` // of every command that knows them
	Serve      []string `json:"serve"` // of serve only
	// Sources are topics that are republished, with their numbers of partitions.
	Sources map[string]int32 `json:"sources"`
	// Profile is the text of the profile, unless that is built in.
	Profile string `json:"profile,omitempty"`

	Paths []string `json:"paths"`      // below /v1/
	IDs   []string `json:"deliveries"` // that are asked for and explained

	// History has the history responses, by path. Release 0.1.0 was captured without them.
	History map[string]json.RawMessage `json:"history,omitempty"`

	// Acknowledged are the types of the recorded warnings that were acknowledged.
	Acknowledged []string `json:"acknowledged,omitempty"`

	// Replaced is true if reread has written replacements to the input.
	Replaced bool `json:"replaced,omitempty"`

	// The notifications at the capture, and those that the next records add; see notificationLine.
	Notified     []string `json:"notified,omitempty"`
	NotifiedNext []string `json:"notified_next,omitempty"`

	Stored responses `json:"stored"`
	Next   []record  `json:"next"`
	Then   responses `json:"then"`

	start time.Time // of its events; set only during the capture
}

// responses are what an installation serves at one position.
type responses struct {
	HTTP        map[string]json.RawMessage `json:"http"`    // by path
	Explain     map[string][]string        `json:"explain"` // lines, by delivery
	DeadLetters []json.RawMessage          `json:"dead_letters"`
}

// record is one that goes on with the history of an installation.
type record struct {
	Topic     string    `json:"topic"`
	Partition int32     `json:"partition"`
	Timestamp time.Time `json:"timestamp"`
	Key       string    `json:"key"`
	Value     string    `json:"value"`
}

// frozen disables everything that depends on the age of a broker's data: retention, compaction, and the expiry
// of groups and transactional IDs.
var frozen = []string{
	"log.initial.task.delay.ms=86400000", "log.retention.check.interval.ms=86400000", "log.cleaner.backoff.ms=86400000",
	"offsets.retention.minutes=2147483647", "transactional.id.expiration.ms=2147483647",
}

// day is the first day of the installations without corrections. Only the times in events and
// records decide what events mean, so it may lie in the past for ever.
var day = time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)

// TestCapture saves what a release stores, namely the broker's data and the state stores, together with its
// responses. `make capture` runs it.
func TestCapture(t *testing.T) {
	harness.AllowLongWaits(t) // the history has one record a minute
	if *captureAs == "" {
		t.Skip("make capture runs it, once for each release")
	}
	require.NotEmpty(t, os.Getenv("E2E_BINARY"), "the binary of the release")
	dir := t.TempDir()
	cluster, err := broker.Start(t.Context(), dir, 1, frozen...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })

	all := []*installation{
		{
			Prefix: "shop-", Partitions: 3, Serve: []string{"--dimensions=region,service", "--sources=shop-orders"}, Sources: map[string]int32{"shop-orders": 2},
			Paths: []string{
				"counts", "counts?by=region", "counts?by=service", "counts?region=seoul", "counts/ASSIGNED", "statuses",
				"deliveries?status=ASSIGNED", "deliveries?region=seoul", "deliveries?order_id=O-3", "deliveries?older_than=1s",
				"rules", "deliveries?taken_by=kim", "deliveries?stuck=true&status=ASSIGNED",
			},
			IDs: []string{"live-1", "closed-1", "reopened-1", "abandoned-1", "unknown-1", "ordered-1", "odd-1", "reassigned-1"},

			start: day,
		},
		{
			Prefix: "uber-", Partitions: 2, Flags: []string{"--profile=uber-direct"},
			Paths: []string{"counts", "statuses", "deliveries?limit=500"}, IDs: []string{"del_0", "del_4"},

			start: day,
		},
		{
			Prefix: "office-", Partitions: 2, Serve: []string{"--dimensions=region", "--sources=office-orders"}, Sources: map[string]int32{"office-orders": 1},
			// No path asks for ages or stuck deliveries, which change with the wall clock.
			Paths: []string{"counts", "counts?by=region", "deliveries?limit=500"},
			IDs:   []string{"by-hand", "missed", "lost", "deleted", "imported", "untouched"},

			// close dates its event by the wall clock, so the other events have to be near it. Their
			// times are stored, and nothing compares them with the clock of a later run.
			start: time.Now().UTC().Truncate(time.Hour).Add(-6 * time.Hour),
		},
		{
			Prefix: "depot-", Partitions: 2, Serve: []string{"--dimensions=region"},
			// All promises have passed at the capture, so no later wall clock judges them differently.
			Paths: []string{"counts", "counts?by=region&promises=true", "deliveries?overdue=true", "rules"},
			IDs:   []string{"promised-1", "reused-1", "reopened-1"},

			start: time.Now().UTC().Truncate(time.Hour).Add(-80 * time.Hour), // remove reads the wall clock too
		},
		{
			Prefix: "fleet-", Partitions: 2, Serve: []string{"--sources=fleet-orders"}, Sources: map[string]int32{"fleet-orders": 1},
			Paths: []string{"counts", "deliveries?status=CREATED&order=id"},
			IDs:   []string{"wrong-id", "wrong-status", "stays-stuck"},

			start: day,
		},
		{
			Prefix: "market-", Partitions: 2, Profile: reportingProfile,
			Paths: []string{"counts", "deliveries?limit=500", "deliveries?owner=park"},
			IDs:   []string{"reported", "restored", "handed-over"},

			start: time.Now().UTC().Truncate(time.Hour).Add(-6 * time.Hour), // reconcile reads the wall clock
		},
		{
			Prefix: "courier-", Partitions: 2, Serve: []string{"--notify", "--notify-delay=1s", "--stuck-after=876000h"},
			Paths: []string{"counts", "deliveries?limit=500", "counts?by=attr.courier", "deliveries?attr.tracking_number=0034"},
			IDs:   []string{"repaired", "doubted", "contradicted"},

			start: time.Now().UTC().Truncate(time.Hour).Add(-6 * time.Hour),
		},
		{
			Prefix: "rider-", Partitions: 2,
			Paths: []string{"counts", "deliveries?limit=500", "deliveries?attr.courier=Lee", "deliveries?closed=true&attr.courier=Kim"},
			IDs:   []string{"cleared", "filled", "replaced", "emptied"},

			start: time.Now().UTC().Truncate(time.Hour).Add(-6 * time.Hour),
		},
		{
			Prefix: "relay-", Partitions: 2, Profile: protectingProfile,
			Paths: []string{"counts", "deliveries?order_id=O-3", "deliveries?taken_by=kim"},
			IDs:   []string{"keyless", "foreign", "elsewhere", "failed"},

			start: time.Now().UTC().Truncate(time.Hour).Add(-30 * time.Hour),
		},
		{
			Prefix: "locker-", Partitions: 2, Profile: arrivingProfile, Serve: []string{"--dimensions=region"},
			// All promises have passed at the capture.
			Paths: []string{"counts", "counts?region=seoul&promises=true", "statuses", "deliveries?order_id=O-failed", "deliveries?attr.courier=Kim"},
			IDs:   []string{"waiting-1", "collected-1", "expired-1"},

			start: time.Now().UTC().Truncate(time.Hour).Add(-(9*24 + 8) * time.Hour),
		},
	}
	folders := []string{broker.DataDir(dir)}
	var replicas []*replica.Replica
	var logs []map[string][][]logged
	for i, work := range []func(*harness.Deployment, *installation, *replica.Replica){
		workOfAShop, workOfUber, applyCorrections, leaveEndings, rereadAndNotify, reportAndCompare, repairAndDoubt,
		clearAndRepairAttributes, forwardAndNote, arriveAndEvict,
	} {
		in := all[i]
		d := in.deployment(t, cluster, dir)
		d.CreateTopics("--partitions=" + strconv.Itoa(int(in.Partitions)))
		for source, n := range in.Sources {
			require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: n}))
		}
		r := d.Serve(in.replica(), in.Serve...)
		harness.AwaitReady(t, r)
		work(d, in, r)
		in.Stored = in.ask(d, r)
		in.requireNotifications(d, in.Notified)
		in.requireReplacementsApply(d, r)
		in.keepHistory(d, r)
		logs = append(logs, in.logs(d))
		code, err := r.Stop()
		require.NoError(t, err)
		require.Zero(t, code)
		folders, replicas = append(folders, r.StateDir()), append(replicas, r)
	}
	require.NoError(t, cluster.StopNode(1))
	kept := filepath.Join(released, *captureAs)
	require.NoError(t, os.MkdirAll(kept, 0o750))
	pack(t, filepath.Join(kept, "data.zip"), dir, folders)
	keepJSON(t, filepath.Join(kept, "logs.json.gz"), logs)

	harness.RestartBroker(t, cluster)
	for i, in := range all {
		require.NoError(t, replicas[i].Start())
		harness.AwaitReady(t, replicas[i])
		d := in.deployment(t, cluster, dir)
		in.Then = in.goOn(d, replicas[i])
		in.requireNotifications(d, in.Notified, in.NotifiedNext)
	}
	keepJSON(t, filepath.Join(kept, "answers.json.gz"), all)
}

func keepJSON(t *testing.T, path string, value any) {
	t.Helper()
	var compressed bytes.Buffer
	text := gzip.NewWriter(&compressed)
	require.NoError(t, json.NewEncoder(text).Encode(value))
	require.NoError(t, text.Close())
	require.NoError(t, os.WriteFile(path, compressed.Bytes(), 0o600))
}

// logged is a record of the input or of a table, for tests that have no Kafka.
type logged struct {
	Key     string      `json:"key"`
	Value   []byte      `json:"value"` // null is a tombstone
	Time    time.Time   `json:"time"`
	Headers [][2]string `json:"headers,omitempty"`
}

// logs returns the input and the tables by partition.
func (in *installation) logs(d *harness.Deployment) map[string][][]logged {
	d.T.Helper()
	logs := map[string][][]logged{}
	for _, topic := range []string{"delivery-events", "latest-delivery-table", "count-per-status-table"} {
		read, err := d.Client.ReadAll(d.T.Context(), d.Topic(topic))
		require.NoError(d.T, err)
		partitions := make([][]logged, len(read))
		for p, records := range read {
			for _, r := range records {
				one := logged{Key: string(r.Key), Value: r.Value, Time: r.Timestamp.UTC()}
				for _, h := range r.Headers {
					one.Headers = append(one.Headers, [2]string{h.Key, string(h.Value)})
				}
				partitions[p] = append(partitions[p], one)
			}
		}
		logs[topic] = partitions
	}
	return logs
}

// deployment is the installation on cluster. dir has the folders of its replicas.
func (in *installation) deployment(t *testing.T, cluster harness.Cluster, dir string) *harness.Deployment {
	t.Helper()
	d := &harness.Deployment{T: t, Cluster: cluster, Client: harness.Connect(t, cluster), Dir: dir, Prefix: in.Prefix, Flags: in.Flags}
	if in.Profile != "" {
		d.Flags = append(slices.Clone(in.Flags), "--profile="+d.WriteFile(in.Prefix+"profile.yaml", in.Profile))
	}
	return d
}

func (in *installation) replica() string { return in.Prefix + "one" }

// goOn sends the records that come next, and asks again once they are counted.
func (in *installation) goOn(d *harness.Deployment, r *replica.Replica) responses {
	d.T.Helper()
	in.sendNext(d)
	return in.ask(d, r)
}

func (in *installation) sendNext(d *harness.Deployment) {
	d.T.Helper()
	for _, n := range in.Next {
		d.Produce(kafka.Record{Topic: n.Topic, Partition: n.Partition, Timestamp: n.Timestamp, Key: []byte(n.Key), Value: []byte(n.Value)})
	}
}

// ask asks r everything once it reflects all that was sent, and requires that the
// tables are what the events say.
func (in *installation) ask(d *harness.Deployment, r *replica.Replica) responses {
	d.T.Helper()
	if len(in.Sources) > 0 {
		d.AwaitSources(in.Sources)
	}
	d.CountsAtEnd(r)
	a := responses{HTTP: map[string]json.RawMessage{}, Explain: map[string][]string{}}
	for _, path := range in.Paths {
		a.HTTP[path] = ask(d.T, r, path)
	}
	for _, id := range in.IDs {
		a.HTTP["deliveries/"+id] = ask(d.T, r, "deliveries/"+id)
		explained := d.Run([]string{"explain", id, "--output=json"})
		require.Zero(d.T, explained.ExitCode, "%s%s", explained.Stdout, explained.Stderr)
		require.True(d.T, gjson.Get(explained.Stdout, "table.agrees").Bool(), explained.Stdout)
		a.Explain[id] = explainedLines(gjson.Parse(explained.Stdout))
	}
	letters := d.Run([]string{"dead-letters", "list"}, "--output=json")
	require.Zero(d.T, letters.ExitCode, letters.Stderr)
	for line := range strings.Lines(letters.Stdout) {
		a.DeadLetters = append(a.DeadLetters, json.RawMessage(strings.TrimSpace(line)))
	}
	d.MustRun([]string{"verify"})
	d.VerifyMalformed()
	return a
}

// ask returns the body of a successful response.
func ask(t *testing.T, r *replica.Replica, path string) json.RawMessage {
	t.Helper()
	response, err := r.Get(t.Context(), "/v1/"+path)
	require.NoError(t, err)
	require.Equal(t, 200, response.Status, "%s: %s", path, response.Body)
	return response.Body
}

// happened is a native event, so many hours after the start of the installation.
func (in *installation) happened(id, status string, hours float64, more ...string) kafka.Record {
	at := in.start.Add(time.Duration(hours * float64(time.Hour))).Truncate(time.Second)
	fields := map[string]string{
		"event_id": fmt.Sprintf("%s/%s/%.2f", id, status, hours), "delivery_id": id, "status": status, "occurred_at": at.Format(time.RFC3339),
	}
	for i := 0; i < len(more); i += 2 {
		fields[more[i]] = more[i+1]
	}
	value, err := json.Marshal(fields)
	if err != nil {
		panic(err) // they are texts
	}
	return in.received(id, string(value), hours)
}

// received is a record of the input.
func (in *installation) received(key, value string, hours float64) kafka.Record {
	return kafka.Record{
		Topic: in.Prefix + "delivery-events", Partition: kafka.JavaPartition([]byte(key), in.Partitions),
		Timestamp: in.start.Add(time.Duration(hours*float64(time.Hour)) + time.Second), Key: []byte(key), Value: []byte(value),
	}
}

func (in *installation) next(records ...kafka.Record) {
	for _, r := range records {
		in.Next = append(in.Next, record{r.Topic, r.Partition, r.Timestamp, string(r.Key), string(r.Value)})
	}
}

// workOfAShop lets the deliveries of ten days happen: live, closed, changed after their end, abandoned and
// evicted ones, events that are rejected, and odd ones, which releases have read differently.
func workOfAShop(d *harness.Deployment, in *installation, r *replica.Replica) {
	const each, last = 12, 9 * 24 // deliveries of a kind; hours until the last day
	regions, services := []string{"seoul", "busan", "제주", ""}, []string{"courier-a", "courier-b"}
	attributes := func(i int) []string {
		return []string{"region", regions[i%len(regions)], "service", services[i%len(services)], "order_id", fmt.Sprintf("O-%d", i)}
	}
	happen := func(kind string, hours float64, statuses ...string) {
		var records []kafka.Record
		for i := range each {
			for n, status := range statuses {
				records = append(records, in.happened(fmt.Sprintf("%s-%d", kind, i), status, hours+float64(i)/60+float64(n)/4, attributes(i)...))
			}
		}
		d.Produce(records...)
		d.CountsAtEnd(r)
	}
	happen("forgotten", 0, "CREATED", "DELIVERED")
	happen("abandoned", 2*24, "CREATED", "ASSIGNED")
	happen("closed", last, "CREATED", "ASSIGNED", "PICKED_UP", "DELIVERED")
	happen("reopened", last+1, "CREATED", "CANCELLED", "DELIVERING")
	for _, status := range []string{"PICKUP_REQUESTED", "PICKED_UP", "IN_TRANSIT", "RETURNING"} {
		happen(strings.ToLower(status), last+2, "CREATED", status)
	}
	happen("live", last+3, "CREATED", "ASSIGNED")
	happen("reassigned", last+3, "ASSIGNED", "CREATED", "ASSIGNED")
	happen("unknown", last+3, "TELEPORTED")

	again := in.happened("live-1", "ASSIGNED", last+3+1./60+1./4, attributes(1)...)
	stale := in.happened("live-1", "PICKED_UP", last+2)
	rejected := func(value string) kafka.Record { return in.received("refused", value, last+4) }
	wrongPartition, future := in.happened("misplaced", "CREATED", last+4), in.happened("early", "CREATED", last+24)
	wrongPartition.Partition = (wrongPartition.Partition + 1) % in.Partitions
	future.Timestamp = day.Add(last * time.Hour)
	d.Produce(again, stale, wrongPartition, future,
		rejected("no event"), rejected(`{"delivery_id":"refused","occurred_at":"2026-12-10T09:00:00Z"}`),
		rejected(`{"delivery_id":"refused","status":"CREATED","occurred_at":"yesterday"}`),
		rejected(`{"delivery_id":{},"status":"CREATED","occurred_at":"2026-12-10T09:00:00Z"}`),
		rejected(`{"delivery_id":"another","status":"CREATED","occurred_at":"2026-12-10T09:00:00Z"}`),
		in.happened("forgotten-1", "RETURNED", 1),
		in.happened("refused", "CREATED", last+4, "region", strings.Repeat("r", 300)))
	d.Produce(in.odd("odd", last+4)...)

	source := d.Topic("orders")
	ordered := func(i int, status string, hours float64) kafka.Record {
		record := in.happened(fmt.Sprintf("ordered-%d", i), status, hours, attributes(i)...)
		record.Topic, record.Partition, record.Key = source, int32(i%2), fmt.Appendf(nil, "O-%d", i)
		return record
	}
	records := []kafka.Record{{Topic: source, Key: []byte("O-1"), Value: []byte("no event"), Timestamp: day.Add(last * time.Hour)}}
	for i := range each {
		records = append(records, ordered(i, "CREATED", last+4), ordered(i, "PICKED_UP", last+4.5))
	}
	d.Produce(records...)
	in.workOfTheDesk(d, r)

	in.next(again, in.happened("live-1", "DELIVERED", last+5), in.happened("closed-1", "RETURNING", last+5), in.happened("new-1", "CREATED", last+5),
		in.happened("forgotten-2", "RETURNED", 1), rejected("no event either"), ordered(1, "DELIVERED", last+5), ordered(each, "CREATED", last+5))
	in.next(in.odd("odder", last+5)...)
}

// workOfTheDesk sets thresholds and claims deliveries. Nothing has an end time, which the
// wall clock would reach. A replica of its own takes the requests, so that r needs no tokens.
func (in *installation) workOfTheDesk(d *harness.Deployment, r *replica.Replica) {
	desk := d.Serve(in.Prefix+"desk", slices.Concat(in.Serve, harness.DeskFlags(d.T)[:1], []string{"--roles=api"})...)
	harness.AwaitReady(d.T, desk)
	harness.AwaitClaimable(d.T, desk, "reassigned-1")
	for _, change := range [][2]string{
		{"deliveries/live-1/taken", `{"note":"ends with the next status"}`},
		{"deliveries/reassigned-1/taken", `{"note":"기사에게 전화함"}`},
		{"rules/stuck-after/ASSIGNED", `{"after":"25m"}`},
		{"rules/stuck-after/ASSIGNED?region=seoul", `{"after":"never"}`},
	} {
		code, body := harness.RequestAs(d.T, desk, "kim", http.MethodPut, "/v1/"+change[0], change[1])
		require.Equal(d.T, http.StatusOK, code, body)
	}
	harness.AwaitThresholds(d.T, 2, r)
	require.NoError(d.T, desk.Kill())
}

// keepHistory waits for the record of the next minute, and keeps the responses about it.
func (in *installation) keepHistory(d *harness.Deployment, r *replica.Replica) {
	minute := time.Now().UTC().Truncate(time.Minute).Add(time.Minute)
	at := "counts?at=" + minute.Format(time.RFC3339)
	paths := []string{at, "counts/history?step=1m&to=" + minute.Add(time.Minute).Format(time.RFC3339)}
	if slices.Contains(in.Paths, "counts?by=region") {
		paths = append(paths, at+"&by=region")
	}
	if in.History == nil {
		in.History = map[string]json.RawMessage{}
	}
	for _, path := range paths {
		in.History[path] = harness.AwaitResponse(d.T, r, path)
	}
}

// odd are records whose reading, or order, differs between the semantics versions.
func (in *installation) odd(kind string, hours float64) []kafka.Record {
	at := day.Add(time.Duration(hours * float64(time.Hour)))
	var records []kafka.Record
	for i, format := range []string{
		`{"delivery_id":%q,"status":"CREATED","occurred_at":"` + at.Format("2006-01-02T15:04") + `Z"}`,
		`{"delivery_id":%q,"status":"CREATED","occurred_at":"` + at.Format("2006-01-02T15:04:05.000-0700") + `"}`,
		fmt.Sprintf(`{"delivery_id":%%q,"status":"CREATED","occurred_at":"%d"}`, at.UnixMilli()),
		`{"delivery_id":%q,"status":"Delivered","occurred_at":"` + at.Format(time.RFC3339) + `"}`,
		`{"delivery_id":%q,"status":"CANCELED","occurred_at":"` + at.Format(time.RFC3339) + `"}`,
		`{"op":"c","source":{"connector":"oracle","table":"T"},"after":{"DELIVERY_ID":%q,"STATUS":"CREATED","OCCURRED_AT":"` + at.Format(time.RFC3339) + `"}}`,
		`{"op":"c","source":{"connector":"postgresql","table":"t"},"after":{"delivery_id":%q,"status":"CREATED","region":"__debezium_unavailable_value","occurred_at":"` +
			at.Format(time.RFC3339) + `"}}`,
		`{"op":"c","source":{"connector":"postgresql","table":"t"},"after":{"delivery_id":%q,"status":"CREATED","order_id":{"scale":0,"value":"MDk="},"occurred_at":"` +
			at.Format(time.RFC3339) + `"}}`,
	} {
		id := fmt.Sprintf("%s-%d", kind, i)
		records = append(records, in.received(id, fmt.Sprintf(format, id), hours))
	}
	// Two changes in one second.
	id := kind + "-1"
	for _, event := range []string{`"status":"ASSIGNED","sequence":2`, `"status":"CREATED","sequence":3`} {
		records = append(records, in.received(id, fmt.Sprintf(`{"delivery_id":%q,"occurred_at":%q,%s}`, id, at.Format(time.RFC3339), event), hours))
	}
	return records
}

// workOfUber sends webhooks of Uber Direct as they are.
func workOfUber(d *harness.Deployment, in *installation, _ *replica.Replica) {
	webhook := func(kind, id, status string, hours float64) kafka.Record {
		at := day.Add(time.Duration(hours * float64(time.Hour))).Format(time.RFC3339)
		return in.received(id, fmt.Sprintf(`{"kind":%q,"id":"evt_%s_%s","delivery_id":%q,"status":%q,"created":%q}`, kind, id, status, id, status, at), hours)
	}
	const status, back = "event.delivery_status", "event.delivery_return"
	var records []kafka.Record
	for i, name := range []string{"pending", "pickup", "pickup_complete", "dropoff", "delivered", "canceled", "returned"} {
		id := fmt.Sprintf("del_%d", i)
		records = append(records, webhook(status, id, "pending", 0), webhook(status, id, name, 1))
	}
	d.Produce(append(records, webhook(back, "del_1", "returned", 2), webhook("event.courier_update", "del_2", "dropoff", 2))...)
	in.next(webhook(status, "del_0", "delivered", 3), webhook(status, "del_9", "pending", 3), webhook(back, "del_2", "returned", 3))
}

// applyCorrections loses records of a source, which leaves a recorded warning, and acknowledges
// another warning. Then it publishes corrections with import, reconcile and close.
func applyCorrections(d *harness.Deployment, in *installation, r *replica.Replica) {
	source := d.Topic("orders")
	order := func(id, status string, hours float64) kafka.Record {
		record := in.happened(id, status, hours, "region", "seoul")
		record.Topic, record.Partition = source, 0
		return record
	}
	var counted []kafka.Record
	for _, id := range []string{"by-hand", "missed", "deleted", "untouched"} {
		counted = append(counted, order(id, "CREATED", 0), order(id, "ASSIGNED", 1))
	}
	d.Produce(counted...)
	misplaced := in.happened("misplaced", "CREATED", 1)
	misplaced.Partition = (misplaced.Partition + 1) % in.Partitions
	misplaced.Headers = []kafka.Header{{Key: "deliverystat.forwarded"}} // a copy is rejected instead of forwarded again
	d.Produce(misplaced)
	d.AwaitSources(in.Sources)
	d.CountsAtEnd(r)

	code, err := r.Stop()
	require.NoError(d.T, err)
	require.Zero(d.T, code)
	lost := []kafka.Record{order("missed", "PICKED_UP", 2), order("lost", "CREATED", 2)}
	d.Produce(append(lost, order("untouched", "PICKED_UP", 2))...)
	require.NoError(d.T, d.Client.DeleteRecords(d.T.Context(), source, 0, int64(len(counted)+len(lost))))
	require.NoError(d.T, r.Start())
	harness.AwaitReady(d.T, r)
	harness.AwaitWarningTypes(d.T, r, "events_lost", "events_misplaced")
	in.Acknowledged = []string{"events_misplaced"}
	d.MustRun([]string{"warnings", "acknowledge"}, "events_misplaced", "--by=kim", "--note=producer fixed")
	harness.AwaitWarningTypes(d.T, r, "events_lost")

	row := func(id, status string, hours int) string {
		return fmt.Sprintf("%s,%s,%s,busan\n", id, status, in.start.Add(time.Duration(hours)*time.Hour).Format(time.RFC3339))
	}
	file := func(name string, rows ...string) string {
		path := filepath.Join(d.T.TempDir(), name)
		require.NoError(d.T, os.WriteFile(path, []byte("delivery_id,status,occurred_at,region\n"+strings.Join(rows, "")), 0o600))
		return path
	}
	d.MustRun([]string{"import"}, file("history.csv", row("imported", "CREATED", 0), row("imported", "ASSIGNED", 1)), "--by=kim", "--reason=backfill")
	export := file("export.csv", row("by-hand", "ASSIGNED", 1), row("missed", "PICKED_UP", 2), row("lost", "CREATED", 2),
		row("imported", "ASSIGNED", 1), row("untouched", "PICKED_UP", 2))
	d.MustRun([]string{"reconcile"}, export, "--as-of="+in.start.Add(3*time.Hour).Format(time.RFC3339), "--in-flight=1s",
		"--apply", "--close-missing=FAILED", "--by=cron", "--reason=nightly")
	d.MustRun([]string{"close"}, "by-hand", "--status=CANCELLED", "--by=night desk", "--reason=중복 주문")

	// Real events that are newer than a correction, and one that is older than the closing by hand.
	in.next(order("missed", "DELIVERED", 4), order("deleted", "DELIVERED", 4), order("imported", "PICKED_UP", 4), order("by-hand", "PICKED_UP", 4))
}

// pack keeps folders below dir in an archive.
func pack(t *testing.T, path, dir string, folders []string) {
	t.Helper()
	chosen := t.TempDir()
	for _, folder := range folders {
		name, err := filepath.Rel(dir, folder)
		require.NoError(t, err)
		require.NoError(t, os.CopyFS(filepath.Join(chosen, name), os.DirFS(folder)))
	}
	file, err := os.Create(filepath.Clean(path))
	require.NoError(t, err)
	archive := zip.NewWriter(file)
	require.NoError(t, archive.AddFS(os.DirFS(chosen)))
	require.NoError(t, archive.Close())
	require.NoError(t, file.Close())
}

// unpack puts what pack has kept below dir.
func unpack(t *testing.T, path, dir string) {
	t.Helper()
	archive, err := zip.OpenReader(path)
	require.NoError(t, err)
	require.NoError(t, os.CopyFS(dir, archive))
	require.NoError(t, archive.Close())
}
