package parceltest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Dimensions is the flag of serve for the dimensions that parcels have.
const Dimensions = "--dimensions=region,service"

// Shop is a deployment with the default periods, whose input and sources retain records of any age.
type Shop struct {
	*harness.Deployment
	Replica *replica.Replica // that the methods ask

	sources map[string]int32 // with their numbers of partitions
}

// NewShop creates the topics of a new deployment.
func NewShop(d *harness.Deployment) *Shop {
	d.T.Helper()
	s := &Shop{Deployment: d, sources: map[string]int32{}}
	s.createRetaining(s.Events(), harness.Partitions)
	s.CreateTopics()
	return s
}

func (s *Shop) createRetaining(topic string, partitions int32) {
	s.T.Helper()
	require.NoError(s.T, s.Client.CreateTopics(s.T.Context(), kafka.Topic{
		Name: topic, Partitions: partitions, Configs: map[string]string{"retention.ms": "-1"},
	}))
}

// CreateSource creates a topic with one partition, which the caller must pass to --sources.
func (s *Shop) CreateSource(name string) (topic string) {
	s.T.Helper()
	topic = s.Topic(name)
	s.createRetaining(topic, 1)
	s.sources[topic] = 1
	return topic
}

// Start starts a replica, and waits until it is ready.
func (s *Shop) Start(flags ...string) {
	s.T.Helper()
	s.Replica = s.Serve("one", append(flags, Dimensions)...)
	harness.AwaitReady(s.T, s.Replica)
}

// Records returns the records of events in order of their timestamps, and else of their event times.
func (s *Shop) Records(topic string, events ...Events) (records []kafka.Record) {
	s.T.Helper()
	all := slices.Concat(events...)
	sent := func(e Event) time.Time { return cmp.Or(e.Sent, e.At) }
	slices.SortStableFunc(all, func(a, b Event) int { return cmp.Or(sent(a).Compare(sent(b)), a.At.Compare(b.At)) })
	for _, e := range all {
		value, err := json.Marshal(e)
		require.NoError(s.T, err)
		key := []byte(e.ID)
		records = append(records, kafka.Record{
			Topic: topic, Partition: kafka.JavaPartition(key, cmp.Or(s.sources[topic], harness.Partitions)), Timestamp: sent(e), Key: key, Value: value,
		})
	}
	return records
}

// Send writes events to the input.
func (s *Shop) Send(events ...Events) {
	s.T.Helper()
	s.SendTo(s.Events(), events...)
}

// SendTo writes events to a topic.
func (s *Shop) SendTo(topic string, events ...Events) {
	s.T.Helper()
	s.Produce(s.Records(topic, events...)...)
}

// InEachPartition returns one parcel for each partition of the input, in their order.
func InEachPartition(prefix string, opened time.Time) (parcels Parcels) {
	for n := 0; len(parcels) < harness.Partitions; n++ {
		if id := fmt.Sprint(prefix, "-", n); int(kafka.JavaPartition([]byte(id), harness.Partitions)) == len(parcels) {
			parcels = append(parcels, New(id, opened))
		}
	}
	return parcels
}

// AdvanceTo moves the stream time of each partition to some time ago, with a parcel that is delivered then.
func (s *Shop) AdvanceTo(ago time.Duration) Parcels {
	s.T.Helper()
	parcels := InEachPartition(fmt.Sprint("at-", ago), Ago(ago+Takes))
	s.Send(parcels.All())
	s.Counts()
	return parcels
}

// PassFirstDay makes each partition evict a delivery, and leaves its stream time at some time ago.
func (s *Shop) PassFirstDay(until time.Duration) {
	s.T.Helper()
	first := s.AdvanceTo(until + 2*Day)
	s.AdvanceTo(until)
	s.AwaitEviction(first)
}

// AwaitEviction waits until the table has none of the parcels. Their events must be counted already.
func (s *Shop) AwaitEviction(parcels ...Parcels) {
	s.T.Helper()
	for _, p := range slices.Concat(parcels...) {
		harness.Eventually(s.T, p.ID+" is evicted", func() (string, bool) {
			response, err := s.Replica.Get(s.T.Context(), "/v1/deliveries/"+p.ID)
			require.NoError(s.T, err)
			return string(response.Body), response.Status == http.StatusNotFound
		})
	}
}

// Counts returns the counts at the end of the sources and the input.
func (s *Shop) Counts() replica.Counts {
	s.T.Helper()
	s.AwaitSources(s.sources)
	return s.CountsAtEnd(s.Replica)
}

// RequireDelivered requires that nothing is live, and that the window of closed deliveries has exactly these parcels.
func (s *Shop) RequireDelivered(parcels ...Parcels) {
	s.T.Helper()
	counts := s.Counts()
	require.Empty(s.T, harness.NonZero(counts.Counts), "live counts")
	require.Equal(s.T, map[string]int64{"DELIVERED": int64(len(slices.Concat(parcels...)))}, harness.NonZero(counts.Closed), "closed counts")
}

// Read returns the records of a topic of the deployment, once no transaction hides any.
func (s *Shop) Read(name string) []kafka.Record {
	s.T.Helper()
	s.AwaitDecided(s.Topic(name))
	log, err := s.Client.ReadAll(s.T.Context(), s.Topic(name))
	require.NoError(s.T, err)
	return slices.Concat(log...)
}
