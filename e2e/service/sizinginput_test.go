//go:build e2e

package service_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/model"
)

const (
	historyKept = 35 * 24 * time.Hour // five weeks, as the manual says

	trafficRegions = 17
	trafficBatch   = 20_000 // records that are produced at once
	trafficProfile = `name: traffic
event: {delivery_id: id, status: state, occurred_at: at, order_id: order, store_id: store, region: region, promised_by: promise}
attributes: {courier: courier, location: location, tracking_number: tracking}
`
)

// traffic is a source with a steady flow of deliveries, which lasts until the creation of its deployment. The deliveries
// have UUIDs, promises and three attributes, of which one is unique.
type traffic struct {
	d        *harness.Deployment
	topic    string
	perDay   int
	days     int
	statuses []string      // of the events of each delivery
	gap      time.Duration // between those events
}

// parcelSample returns five days of 1,000 parcels a day, each with 30 scans in four days.
func parcelSample() *traffic {
	scans := slices.Concat(
		[]string{"CREATED", "ASSIGNED", "PICKUP_REQUESTED"}, slices.Repeat([]string{"PICKED_UP"}, 3),
		slices.Repeat([]string{"IN_TRANSIT"}, 23), []string{"DELIVERED"},
	)
	return &traffic{perDay: 1000, days: 5, statuses: scans, gap: 4 * 24 * time.Hour / time.Duration(len(scans)-1)}
}

// install creates a deployment that reads the traffic, and produces the events and five weeks of history.
func (f *traffic) install(d *harness.Deployment) {
	f.d, f.topic = d, d.Topic("traffic")
	source := kafka.Topic{Name: f.topic, Partitions: harness.Partitions, Configs: map[string]string{"retention.ms": "-1"}}
	require.NoError(d.T, d.Client.CreateTopics(d.T.Context(), source))
	d.Flags = []string{"--sources=" + f.topic + "=" + d.WriteFile("traffic.yaml", trafficProfile)}
	d.CreateTopics("--notify")

	// An installation evicts nothing on its first day, and dates that day by the first record of each input partition.
	for p := range int32(harness.Partitions) {
		d.Produce(kafka.Record{Topic: d.Events(), Partition: p, Key: []byte("first"), Timestamp: d.Created.Add(-25 * time.Hour)})
	}
	var events []kafka.Record
	for n := range f.deliveries() {
		for step := range f.steps(n) {
			events = append(events, f.event(n, step, f.timeOf(n, step)))
		}
	}
	slices.SortStableFunc(events, func(a, b kafka.Record) int { return a.Timestamp.Compare(b.Timestamp) })
	f.produce(events)
	f.produceHistory()
}

func (f *traffic) deliveries() int { return f.perDay * f.days }

// timeOf returns the time of an event. A delivery with a number beyond the last one is a copy, with the times of its original.
func (f *traffic) timeOf(n, step int) time.Time {
	n %= f.deliveries()
	began := f.d.Created.Add(-time.Duration(f.deliveries()-n) * (24 * time.Hour / time.Duration(f.perDay)))
	jitter := time.Duration(n*step*7919%60_000) * time.Millisecond // equal durations would compress too well
	return began.Add(time.Duration(step)*f.gap + jitter)
}

// steps returns how many events a delivery has had.
func (f *traffic) steps(n int) (steps int) {
	for steps < len(f.statuses) && f.timeOf(n, steps).Before(f.d.Created) {
		steps++
	}
	return steps
}

// live returns the number of live deliveries, without copies.
func (f *traffic) live() (live int) {
	for n := range f.deliveries() {
		if f.steps(n) < len(f.statuses) {
			live++
		}
	}
	return live
}

func trafficID(n int) string {
	b := sha256.Sum256([]byte(trackingNumber(n)))
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

func trackingNumber(n int) string { return fmt.Sprintf("0034043416%010d", n) }

func (f *traffic) event(n, step int, at time.Time) kafka.Record {
	id, original := []byte(trafficID(n)), n%f.deliveries()
	value := fmt.Appendf(nil, `{"id":%q,"state":%q,"at":%q,"promise":%q,"order":"O-%s","tracking":%[5]q,`+
		`"store":"store-%d","region":"region-%d","courier":"courier-%d","location":"depot-%d"}`,
		id, f.statuses[step], at.Format(time.RFC3339Nano), f.timeOf(n, len(f.statuses)).Format(time.RFC3339), trackingNumber(n),
		original%1000, original%trafficRegions, original%5000, (original+step)%300)
	return kafka.Record{Topic: f.topic, Partition: kafka.JavaPartition(id, harness.Partitions), Timestamp: at, Key: id, Value: value}
}

func (f *traffic) produce(records []kafka.Record) {
	for batch := range slices.Chunk(records, trafficBatch) {
		f.d.Produce(batch...)
	}
}

// produceHistory writes a record for each minute of five weeks. The numbers are random, so they compress worse than real ones.
func (f *traffic) produceHistory() {
	d, topic := f.d, f.d.Topic("counts-history")
	random := rand.New(rand.NewPCG(1, 2))
	var records []kafka.Record
	for at := d.Created.Add(-historyKept); at.Before(d.Created); at = at.Add(time.Minute) {
		past := &model.PastCounts{EventTime: at.UnixNano(), Complete: "region"}
		past.Position = model.Position{TopicID: "6f1e0c5e9a3b4c1d8e7f001122334455", Next: slices.Repeat([]int64{at.Unix()}, harness.Partitions)}
		for region := -1; region < trafficRegions; region++ {
			counts, stays := model.ScopeCounts{}, model.ScopeStays{}
			if region >= 0 {
				counts.Scope = fmt.Sprint("region=region-", region)
			}
			for _, status := range []string{"ASSIGNED", "CREATED", "DELIVERING", "PICKED_UP", "PICKUP_REQUESTED"} {
				live := 1 + random.Int32N(100)
				counts.Counts = append(counts.Counts, model.StatusCount{Status: status, Live: int64(live)})
				stay := model.Stays{Live: live, Stuck: live / 10, Median: random.Int32N(600), P90: 600 + random.Int32N(1800)}
				stays.Statuses = append(stays.Statuses, model.StatusStays{Status: status, Stays: stay})
			}
			past.Scopes, past.Stays = append(past.Scopes, counts), append(past.Stays, stays)
			past.Promises = append(past.Promises, model.PromiseCounts{WithPromise: random.Int32N(500), Closed: 1000, OnTime: random.Int32N(1000)})
		}
		records = append(records, kafka.Record{Topic: topic, Timestamp: at, Value: stored.AppendPastCounts(nil, past)})
	}
	// The broker would stamp all records with the present time.
	require.NoError(d.T, d.Client.Configure(d.T.Context(), topic, map[string]string{"message.timestamp.type": "CreateTime"}))
	// The controller confirms a setting before the broker applies it.
	harness.Eventually(d.T, "the broker keeps the timestamp of a record", func() (string, bool) {
		d.Produce(records[0])
		stored, err := d.Client.ReadAll(d.T.Context(), topic)
		require.NoError(d.T, err)
		stamped := stored[0][len(stored[0])-1].Timestamp
		return stamped.String(), stamped.Unix() == records[0].Timestamp.Unix()
	})
	f.produce(records[1:])
	require.NoError(d.T, d.Client.Configure(d.T.Context(), topic, map[string]string{"message.timestamp.type": "LogAppendTime"}))
}

// multiplyRows adds copies of the table's rows under new IDs, until the table has factor times its rows. That takes
// seconds, and counting the events of a million parcels would take many minutes. No replica may be running.
func (f *traffic) multiplyRows(factor int) {
	d, topic := f.d, f.d.Topic("latest-delivery-table")
	log, err := d.Client.ReadAll(d.T.Context(), topic)
	require.NoError(d.T, err)
	rows, checkpoints := map[string][]byte{}, make([]*model.CheckpointRow, len(log))
	for _, r := range slices.Concat(log...) {
		rows[string(r.Key)] = r.Value
		if string(r.Key) == model.CheckpointRowKey {
			checkpoints[r.Partition], err = stored.ReadCheckpointRow(r.Value)
			require.NoError(d.T, err)
		}
	}
	var copies []kafka.Record
	for n := f.deliveries(); n < factor*f.deliveries(); n++ {
		original := n % f.deliveries()
		row := rows[trafficID(original)]
		if row == nil { // evicted
			continue
		}
		id := []byte(trafficID(n))
		p := kafka.JavaPartition(id, harness.Partitions)
		value := bytes.ReplaceAll(row, []byte(trackingNumber(original)), []byte(trackingNumber(n)))
		checkpoints[p].Rows++
		if copies = append(copies, kafka.Record{Topic: topic, Partition: p, Key: id, Value: value}); len(copies) == trafficBatch {
			f.produce(copies)
			copies = nil
		}
	}
	f.produce(copies)
	for p, checkpoint := range checkpoints {
		d.Produce(kafka.Record{Topic: topic, Partition: int32(p), Key: []byte(model.CheckpointRowKey), Value: stored.AppendCheckpointRow(nil, checkpoint)})
	}
}

// scanAgain produces an event that repeats the status, for each live delivery with a number from first up to end.
func (f *traffic) scanAgain(first, end int) {
	var events []kafka.Record
	for n := first; n < end; n++ {
		if steps := f.steps(n); steps < len(f.statuses) {
			events = append(events, f.event(n, steps-1, time.Now()))
		}
	}
	f.produce(events)
}
