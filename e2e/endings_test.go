//go:build e2e

package e2e_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/processors/referencemodel"
	"deliverystat/processors/simulator"
)

// The tests in this file simulate weeks with timestamps, at the default durations. They compare the
// responses with the model that never evicts, which gets the events as their producers wrote them.

const (
	oneDay          = 24 * time.Hour
	agedPartitions  = 2
	endingsTopic    = "delivery-endings"
	firstDayBegan   = 25 * oneDay // ago
	deliveryTakes   = 30 * time.Minute
	pickupFollowsBy = 10 * time.Minute
)

// aged is a deployment with one replica whose records are backdated.
type aged struct {
	*deployment
	model   *referencemodel.Unbounded
	replica *replica.Replica
	sources map[string]int32 // that the replica reads, with their numbers of partitions
	serving []string         // flags of the replica
}

// happening is an event, some time before the start of the tests.
type happening struct {
	id, status, region string
	ago                time.Duration
}

// newAged creates the topics. The input retains records of any age.
func newAged(t *testing.T) *aged {
	t.Helper()
	return agedOf(newDeployment(t))
}

func agedOf(d *deployment) *aged {
	d.t.Helper()
	a := &aged{deployment: d, sources: map[string]int32{}, serving: []string{"--dimensions=region"}}
	rules := referencemodel.DefaultRules()
	rules.Dimensions = []codecs.Attribute{codecs.Region}
	a.model = referencemodel.NewUnbounded(rules)
	a.createRetaining(a.events(), agedPartitions)
	a.createTopics()
	a.replica = a.deployment.replica("one")
	return a
}

func (a *aged) createRetaining(topic string, partitions int32) {
	a.t.Helper()
	require.NoError(a.t, a.client.CreateTopics(a.t.Context(), kafka.Topic{
		Name: topic, Partitions: partitions, Configs: map[string]string{"retention.ms": "-1"},
	}))
}

// source creates a source, which the replica reads from its next start.
func (a *aged) source(name string, partitions int32) string {
	a.t.Helper()
	a.createRetaining(a.topic(name), partitions)
	a.sources[a.topic(name)] = partitions
	return a.topic(name)
}

func (a *aged) start(flags ...string) {
	a.t.Helper()
	flags = slices.Concat(flags, a.serving, []string{"--session-timeout=6s", "--allow-unsafe"})
	if len(a.sources) > 0 {
		flags = append(flags, "--sources="+strings.Join(slices.Sorted(maps.Keys(a.sources)), ","))
	}
	a.replica.SetFlags(flags...)
	require.NoError(a.t, a.replica.Start())
	waitReady(a.t, a.replica)
}

func (a *aged) stop() {
	a.t.Helper()
	code, err := a.replica.Stop()
	require.NoError(a.t, err)
	require.Zero(a.t, code)
}

// records returns the records of events in order of time, keyed by delivery and stamped with their event
// times, and adds the events to the model.
func (a *aged) records(topic string, events ...happening) []kafka.Record {
	lifecycle := a.model.Rules.Lifecycle
	var records []kafka.Record
	for _, h := range slices.SortedStableFunc(slices.Values(events), func(a, b happening) int { return cmp.Compare(b.ago, a.ago) }) {
		status, ok := lifecycle.Lookup(h.status)
		require.True(a.t, ok, h.status)
		at, key := start.Add(-h.ago), []byte(h.id)
		e := &codecs.Event{DeliveryID: h.id, Status: status, OccurredAt: at.UnixNano()}
		e.Attributes[codecs.Region] = h.region
		a.model.Add(kafka.JavaPartition(key, agedPartitions), referencemodel.Entry{Timestamp: e.OccurredAt, Event: e})
		records = append(records, kafka.Record{
			Topic: topic, Partition: kafka.JavaPartition(key, cmp.Or(a.sources[topic], agedPartitions)),
			Timestamp: at, Key: key, Value: simulator.Encode(e, lifecycle),
		})
	}
	return records
}

func (a *aged) write(topic string, events ...happening) {
	a.t.Helper()
	a.produce(a.records(topic, events...)...)
}

// writeNow is write with current record timestamps, as a connector publishes its backlog.
func (a *aged) writeNow(topic string, events ...happening) {
	a.t.Helper()
	records := a.records(topic, events...)
	for i := range records {
		records[i].Timestamp = time.Now()
	}
	a.produce(records...)
}

// trips returns the events of n deliveries that are created at equal intervals, from one time before the start
// until another. Only the first event has the region.
func trips(prefix string, n int, from, until time.Duration, statuses ...string) (events []happening) {
	after := map[string]time.Duration{"PICKED_UP": pickupFollowsBy, "DELIVERED": deliveryTakes}
	for i := range n {
		created := (from - (from-until)*time.Duration(i)/time.Duration(n)).Truncate(time.Second)
		for _, status := range statuses {
			h := happening{id: fmt.Sprint(prefix, "-", i), status: status, ago: created - after[status]}
			if status == "CREATED" {
				h.region = []string{"seoul", "busan", "jeju"}[i%3]
			}
			events = append(events, h)
		}
	}
	return events
}

func wholeTrips(prefix string, n int, from, until time.Duration) []happening {
	return trips(prefix, n, from, until, "CREATED", "PICKED_UP", "DELIVERED")
}

// passFirstDay writes deliveries up to some time ago, starts the replica, and waits for an eviction. They go
// to the input, because the events of a source get current record timestamps there.
func (a *aged) passFirstDay(until time.Duration) {
	a.t.Helper()
	a.write(a.events(), wholeTrips("early", 60, firstDayBegan, until+deliveryTakes)...)
	a.start()
	a.requireModel(0)
	a.awaitEnding("early-0")
}

// awaitEnding waits until a delivery is evicted with an ending.
func (a *aged) awaitEnding(id string) {
	a.t.Helper()
	eventually(a.t, "delivery "+id+" has an ending", func() (string, bool) {
		log, err := a.client.ReadAll(a.t.Context(), a.topic(endingsTopic))
		require.NoError(a.t, err)
		records := slices.Concat(log...)
		return fmt.Sprint(len(records), " records"), slices.ContainsFunc(records, func(r kafka.Record) bool { return string(r.Key) == codecs.EndingKey(id) })
	})
}

// requireCounts requires the counts of the model in all scopes, and that so many deliveries are live.
func (a *aged) requireCounts(live int64) replica.Counts {
	a.t.Helper()
	a.awaitSources(a.sources)
	all := a.countsAtEnd(a.replica)
	for _, scope := range a.model.Scopes() {
		got, err := a.replica.Counts(a.t.Context(), scope)
		require.NoError(a.t, err)
		wantLive, wantClosed := a.model.Counts(scope)
		require.Equal(a.t, nonZero(wide(wantLive)), nonZero(got.Counts), "live counts of %q", scope)
		require.Equal(a.t, nonZero(wide(wantClosed)), nonZero(got.Closed), "closed counts of %q", scope)
	}
	require.Equal(a.t, live, all.Live)
	return all
}

// requireModel is requireCounts without any rejected event, and without a warning other than that the events have ended.
func (a *aged) requireModel(live int64) replica.Counts {
	a.t.Helper()
	counts := a.requireCounts(live)
	require.Empty(a.t, apartFromSilence(counts.Warnings))
	require.Empty(a.t, a.deadLetters())
	return counts
}

// summaryOfTrip is what these tests read of a summary.
type summaryOfTrip struct {
	Outcome  string    `json:"outcome"`
	Region   string    `json:"region"`
	OpenedAt time.Time `json:"opened_at"`
	ClosedAt time.Time `json:"closed_at"`
}

func (a *aged) summaries() map[string][]summaryOfTrip {
	a.t.Helper()
	log, err := a.client.ReadAll(a.t.Context(), a.topic("delivery-summaries"))
	require.NoError(a.t, err)
	all := map[string][]summaryOfTrip{}
	for _, r := range slices.Concat(log...) {
		var s summaryOfTrip
		require.NoError(a.t, json.Unmarshal(r.Value, &s))
		all[string(r.Key)] = append(all[string(r.Key)], s)
	}
	return all
}

func TestASourceOfFirstEventsIsAddedAfterTheirDeliveriesEnded(t *testing.T) {
	t.Parallel()
	a := newAged(t)
	couriers := a.source("couriers", 1)
	a.passFirstDay(3 * oneDay)
	a.write(couriers, trips("D", 200, 2*oneDay, time.Hour, "DELIVERED")...)
	a.requireModel(0)
	a.awaitEnding("D-0")

	a.stop()
	a.write(a.source("orders", 3), slices.Concat(trips("D", 200, 2*oneDay, time.Hour, "CREATED"), trips("open", 70, 2*oneDay, 0, "CREATED"))...)
	a.start()

	a.requireModel(70)
	require.Len(t, a.summaries()["D-0"], 1, "an older event of an ended delivery emits no summary")
}

// After the outage, one partition of the source is read to its end before the next begins.
func TestTheServiceIsDownForSixtyHours(t *testing.T) {
	t.Parallel()
	for _, keys := range []string{"delivery IDs", "random"} {
		t.Run("keys are "+keys, func(t *testing.T) {
			t.Parallel()
			a := newAged(t)
			orders := a.source("orders", 6)
			a.passFirstDay(60 * time.Hour)

			a.stop()
			backlog := a.records(orders, slices.Concat(wholeTrips("D", 3000, 60*time.Hour, time.Hour), trips("open", 1200, 60*time.Hour, time.Hour, "CREATED"))...)
			for i := range backlog {
				if keys == "random" {
					backlog[i].Key = fmt.Append(nil, i)
					backlog[i].Partition = kafka.JavaPartition(backlog[i].Key, 6)
				}
			}
			a.produce(backlog...)
			a.start()

			a.requireModel(1200)
		})
	}
}

func TestAConnectorIsDownForSixtyHours(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name      string
		meanwhile func(a *aged, other string)
		live      int64
	}{
		{"nothing happens", func(*aged, string) {}, 300},
		{"a second source has events", func(a *aged, other string) {
			a.write(other, slices.Concat(wholeTrips("other", 100, 60*time.Hour, time.Hour), trips("other-open", 20, time.Hour, 0, "CREATED"))...)
			a.requireCounts(120)
		}, 320},
		{"ten stuck deliveries are closed", func(a *aged, _ string) {
			for _, h := range trips("stuck", 10, 0, 0, "CANCELLED") {
				a.mustRun([]string{"close"}, h.id, "--status=CANCELLED", "--reason=stuck", "--by=desk")
				h.ago = 60 * time.Hour // a closing has about the stream time, so it is outside the window in the end
				a.records(a.events(), h)
			}
		}, 290},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			a := newAged(t)
			orders, other := a.source("orders", 6), a.source("other", 1)
			a.passFirstDay(62 * time.Hour)
			a.write(orders, trips("stuck", 100, 62*time.Hour, 60*time.Hour, "CREATED")...)
			a.requireModel(100)

			tt.meanwhile(a, other)
			a.writeNow(orders, slices.Concat(wholeTrips("D", 1500, 60*time.Hour, time.Hour), trips("open", 200, 60*time.Hour, 0, "CREATED"))...)

			a.requireModel(tt.live)
		})
	}
}

func TestASettlementDoesNotCloseADeliveryAgain(t *testing.T) {
	t.Parallel()
	a := newAged(t)
	a.passFirstDay(7 * oneDay)
	a.write(a.events(), slices.Concat(wholeTrips("settled", 650, 6*oneDay, 5*oneDay), wholeTrips("today", 725, 20*time.Hour, time.Hour))...)
	a.requireModel(0)
	a.awaitEnding("settled-649")

	a.write(a.events(), slices.Concat(trips("settled", 650, time.Hour, deliveryTakes, "DELIVERED"), trips("today", 725, deliveryTakes, deliveryTakes, "DELIVERED"))...)

	require.EqualValues(t, 725, a.requireModel(0).Closed["DELIVERED"])
	require.Len(t, a.summaries()["settled-0"], 1)
}

func TestIDsAreUsedAgainAfterAFinalStatus(t *testing.T) {
	t.Parallel()
	for _, age := range []string{"on the first day", "after the first day"} {
		t.Run(age, func(t *testing.T) {
			t.Parallel()
			a, text := newAged(t), []byte("name: p\nfinal: [DELIVERED]\n")
			profile, err := codecs.ParseProfile(text)
			require.NoError(t, err)
			path := filepath.Join(a.dir, "profile.yaml")
			require.NoError(t, os.WriteFile(path, text, 0o600))
			a.model.Rules.Lifecycle, a.serving = profile.Lifecycle(), append(a.serving, "--profile="+path)
			write := a.writeNow
			if age == "on the first day" {
				a.start()
			} else {
				a.passFirstDay(6 * oneDay)
				write = a.write
			}

			write(a.events(), slices.Concat(
				wholeTrips("reused", 100, 5*oneDay, 4*oneDay), trips("reused", 100, 2*time.Hour, time.Hour, "CREATED", "PICKED_UP"),
				wholeTrips("scanned", 100, 5*oneDay, 4*oneDay), trips("scanned", 100, 2*time.Hour, time.Hour, "PICKED_UP"))...)

			a.requireModel(100)
		})
	}
}

func TestASourceIsAddedWithTwoWeeksOfHistory(t *testing.T) {
	t.Parallel()
	a := newAged(t)
	a.passFirstDay(0)
	// A changed row stays for 12 hours of stream time, so the history must not advance that further.
	a.write(a.events(), wholeTrips("today", 20, 2*time.Hour, time.Hour)...)
	a.requireModel(0)

	a.stop()
	parcels := a.source("parcels", 6)
	history := a.records(parcels, slices.Concat(wholeTrips("P", 1400, 14*oneDay, time.Hour),
		trips("open", 60, 6*oneDay, time.Hour, "CREATED", "PICKED_UP"), trips("lost", 40, 14*oneDay, 8*oneDay, "CREATED"))...)
	for i := range history {
		history[i].Partition = int32(i % 6) // so that the events of a delivery are read in any order
	}
	a.produce(history...)
	a.start()

	a.requireModel(60)
	want := map[string]summaryOfTrip{}
	for id, d := range a.model.Deliveries() {
		if s, closed := a.model.LastSummary(id); closed {
			want[id] = summaryOfTrip{s.Outcome, d.Attributes[codecs.Region], time.Unix(0, d.Timeline[0].First).UTC(), time.Unix(0, s.ClosedAt).UTC()}
		}
	}
	require.Len(t, want, 60+20+1400+40)
	got := map[string]summaryOfTrip{}
	for id, all := range a.summaries() {
		if last := all[len(all)-1]; last.Outcome != codecs.ReopenedName {
			got[id] = last
		}
	}
	require.Equal(t, want, got)
}

// Each day evicts the deliveries of the day before, more than one transaction deletes. Their first events
// arrive only at the end, when a missing ending would make a delivery live.
func TestEndingsSurviveKillsAndAnEmptyDisk(t *testing.T) {
	t.Parallel()
	const each = 12_000
	a := newAged(t)
	a.passFirstDay(7 * oneDay)
	var delayed []happening
	for day := range 3 {
		from := time.Duration(6-2*day) * oneDay
		a.write(a.events(), trips(fmt.Sprint("D", day), each, from, from-time.Hour, "DELIVERED")...)
		delayed = append(delayed, trips(fmt.Sprint("D", day), each, from, from-time.Hour, "CREATED")...)
		a.countsAtEnd(a.replica)
		a.write(a.events(), trips(fmt.Sprint("open", day), 10, from-30*time.Hour, from-30*time.Hour, "CREATED")...)
		if day > 0 { // else the kill precedes the evictions, or coincides with them
			a.countsAtEnd(a.replica)
		}
		require.NoError(t, a.replica.Kill())
		a.start()
	}
	a.write(a.events(), delayed[:len(delayed)/2]...)
	a.requireModel(30)

	require.NoError(t, a.replica.Kill())
	require.NoError(t, a.replica.WipeDisk())
	a.write(a.events(), delayed...)
	a.start()

	a.requireModel(30)
	for id, all := range a.summaries() {
		require.Len(t, all, 1, "summaries of %s", id)
	}
	a.mustRun([]string{"verify"})
	a.mustRun([]string{"verify"}, "--from=events")
}

func (d *deployment) recreateEndings() {
	d.t.Helper()
	eventually(d.t, "the endings topic is created", func() (string, bool) {
		result := d.run([]string{"topics", "create"}, "--replication-factor=1", "--allow-unsafe")
		return result.Stdout + result.Stderr, result.ExitCode == 0
	})
}

func TestADeletedEndingsTopicRaisesAWarning(t *testing.T) {
	t.Parallel()
	a := newAged(t)
	a.write(a.events(), trips("D", 50, 4*oneDay, 3*oneDay, "DELIVERED")...)
	a.write(a.events(), wholeTrips("today", 10, 2*time.Hour, time.Hour)...)
	a.start()
	a.requireModel(0)
	a.awaitEnding("D-49")

	a.stop()
	require.NoError(t, a.client.DeleteTopic(t.Context(), a.topic(endingsTopic)))
	a.recreateEndings()
	a.start()
	a.write(a.events(), trips("D", 50, 4*oneDay, 3*oneDay, "CREATED")...)

	warnings := a.requireCounts(0).Warnings
	require.True(t, slices.ContainsFunc(warnings, func(w replica.Warning) bool { return w.Reason == string(codecs.CauseEndingsMissing) }), "%+v", warnings)
	require.Equal(t, map[string]int64{"late": 50}, a.deadLetters(), "without their endings, the events must not start deliveries")
}

func TestATableWithoutEndingsIsUpgraded(t *testing.T) {
	t.Parallel()
	a := newAged(t)
	require.NoError(t, a.client.DeleteTopic(t.Context(), a.topic(endingsTopic)))
	a.write(a.events(), slices.Concat(trips("before", 50, 8*oneDay, 7*oneDay, "DELIVERED"), trips("across", 50, 5*oneDay, 5*oneDay-time.Hour, "DELIVERED"))...)
	a.start()
	a.requireModel(0)
	require.Equal(t, "3", a.semanticsVersion())

	a.stop()
	a.recreateEndings()
	a.start()
	a.write(a.events(), trips("open", 10, 5*oneDay-2*time.Hour, 5*oneDay-2*time.Hour, "CREATED")...)
	a.requireModel(10)
	require.Equal(t, "3", a.semanticsVersion(), "the topic alone changes no meaning")

	a.stop()
	a.start("--accept-new-meaning")
	a.mustRun(a.prescribed())
	a.write(a.events(), wholeTrips("after", 50, 4*oneDay, time.Hour)...)
	a.requireModel(10)
	require.Equal(t, "4", a.semanticsVersion())
	a.awaitEnding("across-0")

	a.write(a.events(), slices.Concat(trips("across", 50, 5*oneDay, 5*oneDay-time.Hour, "CREATED"), trips("delayed", 20, 4*oneDay, 3*oneDay, "CREATED"))...)
	a.requireModel(30)
	a.write(a.events(), trips("before", 50, 8*oneDay, 7*oneDay, "CREATED")...)
	a.requireCounts(30)
	require.Equal(t, map[string]int64{"late": 50}, a.deadLetters(), "the endings begin at the upgrade")
}

// semanticsVersion returns the version in the last checkpoint row of the table's first partition.
func (a *aged) semanticsVersion() string {
	a.t.Helper()
	table, err := a.client.ReadAll(a.t.Context(), a.topic("latest-delivery-table"))
	require.NoError(a.t, err)
	last := table[0][len(table[0])-1]
	require.Equal(a.t, codecs.ProgressKey, string(last.Key))
	checkpointRow, err := codecs.ReadProgress(last.Value)
	require.NoError(a.t, err)
	i := slices.IndexFunc(checkpointRow.Settings, func(s codecs.Setting) bool { return s.Name == "rules" })
	require.GreaterOrEqual(a.t, i, 0, "%v", checkpointRow.Settings)
	return checkpointRow.Settings[i].Value
}
