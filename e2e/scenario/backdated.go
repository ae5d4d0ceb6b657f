package scenario

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/model"
	"deliverystat/processors/simulator"
)

// Times and topics of a [Backdated] deployment.
const (
	Day             = 24 * time.Hour
	Partitions      = 2
	EndingsTopic    = "delivery-endings"
	FirstDayBegan   = 25 * Day // ago
	DeliveryTakes   = 30 * time.Minute
	pickupFollowsBy = 10 * time.Minute
)

// Week is seven days.
const Week = 7 * Day

// Backdated is a deployment with one replica whose records are backdated.
type Backdated struct {
	*harness.Deployment
	Model      *referencemodel.Unbounded
	Replica    *replica.Replica
	sources    map[string]int32 // that the replica reads, with their numbers of partitions
	ServeFlags []string         // flags of the replica
}

// BackdatedEvent is an event some time before [harness.BaseTime].
type BackdatedEvent struct {
	ID, Status, Region string
	Ago                time.Duration
}

// NewBackdated creates the topics. The input retains records of any age.
func NewBackdated(t *testing.T) *Backdated {
	t.Helper()
	return backdatedOf(harness.NewDeployment(t))
}

// NewBackdatedOn is [NewBackdated] on a cluster of the test.
func NewBackdatedOn(t *testing.T, cluster harness.Cluster) *Backdated {
	t.Helper()
	return backdatedOf(harness.NewDeploymentOn(t, cluster))
}

func backdatedOf(d *harness.Deployment) *Backdated {
	d.T.Helper()
	a := &Backdated{Deployment: d, sources: map[string]int32{}, ServeFlags: []string{"--dimensions=region"}}
	rules := referencemodel.DefaultRules()
	rules.Dimensions = []model.Dimension{model.Region}
	a.Model = referencemodel.NewUnbounded(rules)
	a.createRetaining(a.Events(), Partitions)
	a.CreateTopics()
	a.Replica = a.Deployment.NewReplica("one")
	return a
}

// createRetaining creates a topic that retains records of any age.
func (a *Backdated) createRetaining(topic string, partitions int32) {
	a.T.Helper()
	require.NoError(a.T, a.Client.CreateTopics(a.T.Context(), kafka.Topic{
		Name: topic, Partitions: partitions, Configs: map[string]string{"retention.ms": "-1"},
	}))
}

// CreateSource creates a source, which the replica reads from its next start.
func (a *Backdated) CreateSource(name string, partitions int32) string {
	a.T.Helper()
	a.createRetaining(a.Topic(name), partitions)
	a.sources[a.Topic(name)] = partitions
	return a.Topic(name)
}

// Start starts the replica with its sources and further flags, and waits until it is ready.
func (a *Backdated) Start(flags ...string) {
	a.T.Helper()
	flags = slices.Concat(flags, a.ServeFlags, []string{"--session-timeout=6s", "--allow-unsafe"})
	if len(a.sources) > 0 {
		flags = append(flags, "--sources="+strings.Join(slices.Sorted(maps.Keys(a.sources)), ","))
	}
	a.Replica.SetFlags(flags...)
	require.NoError(a.T, a.Replica.Start())
	harness.AwaitReady(a.T, a.Replica)
}

// Stop stops the replica, and requires the exit code 0.
func (a *Backdated) Stop() {
	a.T.Helper()
	code, err := a.Replica.Stop()
	require.NoError(a.T, err)
	require.Zero(a.T, code)
}

// Records returns the records of events in order of time, keyed by delivery and stamped with their event
// times, and adds the events to the model.
func (a *Backdated) Records(topic string, events ...BackdatedEvent) []kafka.Record {
	lifecycle := a.Model.Rules.Lifecycle
	var records []kafka.Record
	for _, h := range slices.SortedStableFunc(slices.Values(events), func(a, b BackdatedEvent) int { return cmp.Compare(b.Ago, a.Ago) }) {
		status, ok := lifecycle.Lookup(h.Status)
		require.True(a.T, ok, h.Status)
		at, key := harness.BaseTime.Add(-h.Ago), []byte(h.ID)
		e := &model.Event{DeliveryID: h.ID, Status: status, OccurredAt: at.UnixNano()}
		e.Dimensions[model.Region] = h.Region
		a.Model.Add(kafka.JavaPartition(key, Partitions), referencemodel.Entry{Timestamp: e.OccurredAt, Event: e})
		records = append(records, kafka.Record{
			Topic: topic, Partition: kafka.JavaPartition(key, cmp.Or(a.sources[topic], Partitions)),
			Timestamp: at, Key: key, Value: simulator.Encode(e, lifecycle),
		})
	}
	return records
}

// Write produces events with their event times as record timestamps.
func (a *Backdated) Write(topic string, events ...BackdatedEvent) {
	a.T.Helper()
	a.Produce(a.Records(topic, events...)...)
}

// WriteNow is Write with current record timestamps, as a connector publishes its backlog.
func (a *Backdated) WriteNow(topic string, events ...BackdatedEvent) {
	a.T.Helper()
	records := a.Records(topic, events...)
	for i := range records {
		records[i].Timestamp = time.Now()
	}
	a.Produce(records...)
}

// Trips returns the events of n deliveries that are created at equal intervals, from one time before the start
// until another. Only the first event has the region.
func Trips(prefix string, n int, from, until time.Duration, statuses ...string) (events []BackdatedEvent) {
	after := map[string]time.Duration{"PICKED_UP": pickupFollowsBy, "DELIVERED": DeliveryTakes}
	for i := range n {
		created := (from - (from-until)*time.Duration(i)/time.Duration(n)).Truncate(time.Second)
		for _, status := range statuses {
			h := BackdatedEvent{ID: fmt.Sprint(prefix, "-", i), Status: status, Ago: created - after[status]}
			if status == "CREATED" {
				h.Region = []string{"seoul", "busan", "jeju"}[i%3]
			}
			events = append(events, h)
		}
	}
	return events
}

// AwaitEnding waits until a delivery is evicted with an ending.
func (a *Backdated) AwaitEnding(id string) {
	a.T.Helper()
	harness.Eventually(a.T, "delivery "+id+" has an ending", func() (string, bool) {
		log, err := a.Client.ReadAll(a.T.Context(), a.Topic(EndingsTopic))
		require.NoError(a.T, err)
		records := slices.Concat(log...)
		return fmt.Sprint(len(records), " records"), slices.ContainsFunc(records, func(r kafka.Record) bool { return string(r.Key) == stored.EndingKey(id) })
	})
}

// RequireCounts requires the counts of the model in all scopes, and that so many deliveries are live.
func (a *Backdated) RequireCounts(live int64) replica.Counts {
	a.T.Helper()
	a.AwaitSources(a.sources)
	all := a.CountsAtEnd(a.Replica)
	for _, scope := range a.Model.Scopes() {
		got, err := a.Replica.Counts(a.T.Context(), scope)
		require.NoError(a.T, err)
		wantLive, wantClosed := a.Model.Counts(scope)
		require.Equal(a.T, harness.NonZero(harness.Int64Counts(wantLive)), harness.NonZero(got.Counts), "live counts of %q", scope)
		require.Equal(a.T, harness.NonZero(harness.Int64Counts(wantClosed)), harness.NonZero(got.Closed), "closed counts of %q", scope)
	}
	require.Equal(a.T, live, all.Live)
	return all
}

// RequireModel is RequireCounts without any rejected event, and without a warning other than source_silent.
func (a *Backdated) RequireModel(live int64) replica.Counts {
	a.T.Helper()
	counts := a.RequireCounts(live)
	require.Empty(a.T, ApartFromSilence(counts.Warnings))
	require.Empty(a.T, a.DeadLetters())
	return counts
}

// PrescribedReread returns the command of the warning profile_changed.
func (a *Backdated) PrescribedReread() []string {
	a.T.Helper()
	a.AwaitSources(a.sources)
	return a.PrintedReread(a.Replica, ProfileChanged)
}
