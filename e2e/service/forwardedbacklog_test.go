//go:build e2e

package service_test

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

var forwardedPerDay = flag.Int("forwarded-per-day", 0, "measure the memory of a forwarded backlog with so many deliveries a day")

// shop has two producers. Its order service sends CREATED, with the order ID, the region and the promise. Its courier
// service sends the later events, with the Java client's partitioner.
type shop struct {
	*harness.Deployment
	// misplace gives a record of the order service its key and its partition. n counts those records.
	misplace func(r *kafka.Record, n int)
	want     map[string]orderSummary
}

// orderSummary is the part of a summary that needs all events of a delivery.
type orderSummary struct {
	Outcome    string            `json:"outcome"`
	OrderID    string            `json:"order_id"`
	Region     string            `json:"region"`
	PromisedBy time.Time         `json:"promised_by"`
	Duration   float64           `json:"duration_seconds"`
	Attributes map[string]string `json:"attributes"`
}

var orderServices = map[string]func(r *kafka.Record, n int){
	"another partitioner": func(r *kafka.Record, n int) { r.Partition = int32(n % harness.Partitions) },
	// A producer without keys stays with one partition, so the others never forward an event themselves.
	"no keys": func(r *kafka.Record, _ int) { r.Key, r.Partition = nil, harness.Partitions-1 },
}

func newShop(t *testing.T, misplace func(*kafka.Record, int)) *shop {
	d := harness.NewDeployment(t)
	d.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
	return &shop{Deployment: d, misplace: misplace, want: map[string]orderSummary{}}
}

func numbered(prefix string, n int) (ids []string) {
	for i := range n {
		ids = append(ids, prefix+strconv.Itoa(i))
	}
	return ids
}

// deliver sends deliveries of an hour each, which begin evenly between two times ago. The first one is rightly placed.
func (s *shop) deliver(ids []string, from, to time.Duration) {
	var records []kafka.Record
	for n, id := range ids {
		opened := s.Created.Add(-from + (from-to)/time.Duration(len(ids))*time.Duration(n)).UTC().Truncate(time.Second)
		event := func(status string, minutes int, members string) kafka.Record {
			at := opened.Add(time.Duration(minutes) * time.Minute)
			return kafka.Record{
				Topic: s.Events(), Key: []byte(id), Partition: kafka.JavaPartition([]byte(id), harness.Partitions), Timestamp: at,
				Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q%s}`, id, status, at.Format(time.RFC3339), members),
			}
		}
		promised := opened.Add(50 * time.Minute)
		created := event("CREATED", 0, fmt.Sprintf(`,"order_id":"O-%s","region":"seoul","promised_by":%q,"deliverystat_attr_store":"Mapo"`,
			id, promised.Format(time.RFC3339)))
		if n > 0 {
			s.misplace(&created, n)
		}
		records = append(records, created, event("PICKED_UP", 15, `,"deliverystat_attr_courier":"Kim"`), event("DELIVERED", 60, ""))
		s.want[id] = orderSummary{"DELIVERED", "O-" + id, "seoul", promised, 3600, map[string]string{"store": "Mapo", "courier": "Kim"}}
	}
	slices.SortStableFunc(records, func(a, b kafka.Record) int { return a.Timestamp.Compare(b.Timestamp) })
	for part := range slices.Chunk(records, 50_000) {
		s.Produce(part...)
	}
}

// wrongSummaries returns the deliveries whose last summary lacks something.
func (s *shop) wrongSummaries() (wrong []string) {
	log, err := s.Client.ReadAll(s.T.Context(), s.Topic("delivery-summaries"))
	require.NoError(s.T, err)
	last := map[string][]byte{}
	for _, r := range slices.Concat(log...) {
		last[string(r.Key)] = r.Value
	}
	require.Len(s.T, last, len(s.want))
	for id, want := range s.want {
		var got orderSummary
		require.NoError(s.T, json.Unmarshal(last[id], &got))
		if fmt.Sprint(want) != fmt.Sprint(got) {
			wrong = append(wrong, string(last[id]))
		}
	}
	return wrong
}

func (s *shop) requireCompleteSummaries() {
	wrong := s.wrongSummaries()
	require.Empty(s.T, wrong[:min(len(wrong), 3)], "%d of %d summaries are wrong", len(wrong), len(s.want))
}

func (s *shop) awaitEviction(r *replica.Replica, id string) {
	harness.Eventually(s.T, id+" is evicted", func() (string, bool) {
		response, err := r.Get(s.T.Context(), "/v1/deliveries/"+id)
		require.NoError(s.T, err)
		return string(response.Body), response.Status == 404
	})
}

// requireExact takes the first two deliveries. The second can keep its row for some hours, because an old event has just changed it.
func (s *shop) requireExact(r *replica.Replica, first, second string) {
	require.Empty(s.T, s.CountsAtEnd(r).Warnings)
	s.requireCompleteSummaries()
	s.awaitEviction(r, first)
	require.NotContains(s.T, diagnose(s.Deployment, "verify --from=events", 0, "no difference"), "partly")
	diagnose(s.Deployment, "explain "+first, 0, "evicted", "the table agrees")
	diagnose(s.Deployment, "explain "+second, 0, "the table agrees")
	diagnose(s.Deployment, "reread", 0, "published 0 events")
}

func TestAForwardedBacklogAtTheFirstStartHasCompleteSummaries(t *testing.T) {
	t.Parallel()
	for name, misplace := range orderServices {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, misplace)
			s.deliver(numbered("D-", 3000), 5*24*time.Hour, time.Hour)

			replicas := []*replica.Replica{s.Serve("one"), s.Serve("two")}
			harness.AwaitReady(t, replicas...)

			s.requireExact(replicas[0], "D-0", "D-1")
		})
	}
}

func TestAForwardedBacklogAfterAnOutageHasCompleteSummaries(t *testing.T) {
	t.Parallel()
	for name, misplace := range orderServices {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, misplace)
			r := s.Serve("one")
			harness.AwaitReady(t, r)
			s.deliver(numbered("before-", 100), 70*time.Hour, 62*time.Hour)
			s.CountsAtEnd(r)
			require.NoError(t, r.Kill())
			s.deliver(numbered("D-", 1000), 60*time.Hour, time.Hour)

			require.NoError(t, r.Start())
			harness.AwaitReady(t, r)

			s.requireExact(r, "D-0", "D-1")
		})
	}
}

// The order service sends five days of its events after the courier service has sent all of its own. Nothing is forwarded.
func TestALateProducerCompletesTheSummariesWithoutAReread(t *testing.T) {
	t.Parallel()
	var delayed []kafka.Record
	s := newShop(t, func(r *kafka.Record, _ int) {
		delayed = append(delayed, *r)
		r.Value = nil // the processors ignore a tombstone
	})
	s.deliver(numbered("D-", 600), 5*24*time.Hour, time.Hour)
	s.Produce(delayed...)
	r := s.Serve("one")
	harness.AwaitReady(t, r)

	s.requireExact(r, "D-0", "D-1")
	diagnose(s.Deployment, "reread --output=json", 0, `"corrected": ?0\b`)
}

func TestTheMemoryOfAForwardedBacklog(t *testing.T) {
	if *forwardedPerDay == 0 {
		t.Skip("make bench-forwarding runs it")
	}
	harness.AllowLongWaits(t)
	for _, name := range []string{"rightly placed", "another partitioner"} {
		t.Run(name, func(t *testing.T) {
			misplace := orderServices[name]
			if misplace == nil {
				misplace = func(*kafka.Record, int) {}
			}
			s := newShop(t, misplace)
			s.deliver(numbered("D-", 5**forwardedPerDay), 5*24*time.Hour, time.Hour)
			r := s.Serve("one")
			harness.AwaitReady(t, r)
			warnings := harness.WarningTypes(s.CountsAtEnd(r).Warnings)
			s.awaitEviction(r, "D-0")
			usage, err := r.Process().Usage()
			require.NoError(t, err)
			t.Logf("peak %d MiB, CPU time %v, %d incomplete summaries, warning: %s",
				usage.PeakRSS>>20, usage.CPU, len(s.wrongSummaries()), cmp.Or(append(warnings, "none")...))
		})
	}
}
