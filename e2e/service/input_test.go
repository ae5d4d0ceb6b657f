//go:build e2e

package service_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Kafka ends a transaction with a marker that takes an offset but is no record.
// An input that ends in one is at its end all the same, also for a replica that
// comes back.
func TestAnInputThatEndsInATransactionMarker(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	id := idIn(3, 0)
	_, err := d.Client.ProduceTransaction(t.Context(), d.Prefix+"outbox", true, d.Record(id, "CREATED", 0), d.Record(id, "ASSIGNED", 1))
	require.NoError(t, err)
	_, err = d.Client.ProduceTransaction(t.Context(), d.Prefix+"outbox", false, d.Record(id, "DELIVERED", 2))
	require.NoError(t, err)
	want := harness.Truth{Counts: map[string]int64{"ASSIGNED": 1}, Live: 1}

	r := d.Serve("one")
	harness.AwaitReady(t, r)
	d.RequireExact(want, r)

	require.NoError(t, r.Kill())
	require.NoError(t, r.Start())
	harness.AwaitReady(t, r)
	d.RequireExact(want, r)
}

// Nothing was ever produced: the response is zeros for every live status, not an
// error, from the first minute on.
func TestAnEmptyInputServesZeros(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)

	r := d.Serve("one")
	harness.AwaitReady(t, r)

	counts := d.CountsAtEnd(r)
	require.Equal(t, map[string]int64{
		"UNKNOWN": 0, "CREATED": 0, "ASSIGNED": 0, "PICKUP_REQUESTED": 0, "PICKED_UP": 0, "DELIVERING": 0, "RETURNING": 0,
	}, counts.Counts)
	require.Zero(t, counts.Live)
	harness.AwaitNotStale(t, r)
	m, err := r.Metrics(t.Context())
	require.NoError(t, err)
	require.Contains(t, m, `deliverystat_deliveries{status="CREATED"}`)
	require.Zero(t, m[`deliverystat_deliveries{status="CREATED"}`])
	d.MustRun([]string{"verify"})
}

// Seven of eight partitions never get an event. The eighth is counted.
func TestIdlePartitionsDoNotHoldBackTheCounts(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	d.Produce(d.Record(idIn(5, 0), "CREATED", 0))

	r := d.Serve("one")
	harness.AwaitReady(t, r)

	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, r)
}

// A second replica joins and takes over partitions that get no event any more. The tallies of their former
// owner remain valid.
func TestCountsOfAnIdlePartitionSurviveItsOwner(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	for p := range int32(harness.Partitions) {
		d.Produce(d.Record(idIn(p, 0), "CREATED", 0), d.Record(idIn(p, 1), "ASSIGNED", 1))
	}
	one := d.Serve("one")
	harness.AwaitReady(t, one)
	want := harness.Truth{Counts: map[string]int64{"CREATED": harness.Partitions, "ASSIGNED": harness.Partitions}, Live: 2 * harness.Partitions}
	d.RequireExact(want, one)

	two := d.Serve("two")
	harness.AwaitReady(t, two)
	d.AwaitOwns(two, harness.Partitions/2)
	d.RequireExact(want, one, two)

	d.Produce(d.Record(idIn(0, 0), "DELIVERED", 2))
	want.Counts["CREATED"]--
	want.Live--
	want.Closed = map[string]int64{"DELIVERED": 1}
	d.RequireExact(want, one, two)
}

// A record that a producer with another partitioner put into the wrong
// partition would split a delivery in two. In the user's own topic, it is rejected, and named.
func TestAStrayRecordIsADeadLetter(t *testing.T) {
	t.Parallel()
	d := harness.InstallWithUsersInput(t)
	good, stray := d.Record(idIn(2, 0), "CREATED", 0), d.Record(idIn(2, 1), "CREATED", 0)
	stray.Partition = 6
	d.Produce(good, stray)

	r := d.Serve("one")
	harness.AwaitReady(t, r)

	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, r)
	require.Equal(t, map[string]int64{"wrong_partition": 1}, d.DeadLetters())
	m, err := r.Metrics(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 1, m[`deliverystat_dead_letters_total{reason="wrong_partition"}`])
}

// The producers of the whole input hash keys as librdkafka does. The service refuses to start, and says which
// hash they use. With that setting, it counts.
func TestAnInputOfAnotherPartitionerIsNamed(t *testing.T) {
	t.Parallel()
	d := harness.InstallWithUsersInput(t)
	records := make([]kafka.Record, 0, 200)
	for p := range int32(harness.Partitions) {
		for n := range 25 {
			r := d.Record(idIn(p, n), "CREATED", 0)
			r.Partition = kafka.CRC32Partition(r.Key, harness.Partitions)
			records = append(records, r)
		}
	}
	d.Produce(records...)

	rejected := d.Serve("one")
	message := requireStartupError(d, rejected)
	require.Contains(t, message, "crc32")
	require.Contains(t, message, d.Events())

	r := d.Serve("two", "--key-partitioner=crc32")
	harness.AwaitReady(t, r)
	d.Flags = append(d.Flags, "--key-partitioner=crc32")
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 200}, Live: 200}, r)
}

// The input, or a source of it, is deleted and recreated under running replicas, and
// filled beyond where the former one ended: what is at the old offset is another event.
// The rows of the former topic stay, and every event of the new one is counted.
func TestAnInputThatIsCreatedAnewIsReadFromItsBeginning(t *testing.T) {
	t.Parallel()
	for _, which := range []string{"input", "source"} {
		t.Run(which, func(t *testing.T) {
			d := harness.Install(t)
			topic, flags := d.Events(), []string{}
			if which == "source" {
				topic = d.Topic("source")
				flags = append(flags, "--sources="+topic)
				require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: harness.Partitions}))
			}
			one, two := d.Serve("one", flags...), d.Serve("two", flags...)
			harness.AwaitReady(t, one, two)
			fill := func(prefix, status string, n int) {
				var records []kafka.Record
				for i := range n {
					r := d.Record(fmt.Sprintf("%s-%d", prefix, i), status, i)
					r.Topic = topic
					records = append(records, r)
				}
				d.Produce(records...)
			}
			counted := func(want harness.Truth) {
				t.Helper()
				for _, r := range []*replica.Replica{one, two} {
					harness.Eventually(t, "replica "+r.Name+" has counted all", func() (string, bool) {
						counts, err := r.Counts(t.Context(), "")
						if err != nil {
							return err.Error(), false
						}
						return fmt.Sprintf("%+v", counts), counts.Live == want.Live
					})
				}
				d.RequireExact(want, one, two)
			}
			fill("before", "CREATED", 800)
			counted(harness.Truth{Counts: map[string]int64{"CREATED": 800}, Live: 800})

			require.NoError(t, d.Client.DeleteTopic(t.Context(), topic))
			require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: harness.Partitions}))
			d.Client = harness.Connect(t, d.Cluster) // the former one knows the former topic
			fill("after", "ASSIGNED", 3000)

			counted(harness.Truth{Counts: map[string]int64{"CREATED": 800, "ASSIGNED": 3000}, Live: 3800})
		})
	}
}
