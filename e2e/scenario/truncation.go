package scenario

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// The partitions of a [Truncation] that lose records.
const (
	Emptied   int32 = 0
	Shortened int32 = 1
)

// Truncation is a deployment whose input loses all records of one partition, and the newest ones of another.
type Truncation struct {
	*harness.Deployment

	Live int // deliveries that were sent

	brokers   *broker.Cluster
	keptBytes int64 // of Shortened
	number    int   // of the last delivery ID that was tried
}

// NewTruncation starts a broker, and fills the input. No replica runs yet.
func NewTruncation(t *testing.T) *Truncation {
	t.Helper()
	harness.AllowLongWaits(t) // the broker starts twice
	brokers := harness.StartBroker(t)
	s := &Truncation{Deployment: harness.NewDeploymentOn(t, brokers), brokers: brokers}
	s.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
	for p := range int32(harness.Partitions) {
		s.Send(p, 10+3*int(p))
	}
	var err error
	s.keptBytes, err = brokers.LogBytes(s.Events(), Shortened)
	require.NoError(t, err)
	s.Send(Emptied, 300)
	s.Send(Shortened, 200)
	return s
}

// Send creates n deliveries in a partition, and returns the min_position of the last one.
func (s *Truncation) Send(partition int32, n int) (position string) {
	s.T.Helper()
	var records []kafka.Record
	for len(records) < n {
		s.number++
		if r := s.RecordWith(fmt.Sprint("D-", s.number), "CREATED", -5); r.Partition == partition {
			records = append(records, r)
		}
	}
	offsets, err := s.Client.Produce(s.T.Context(), records...)
	require.NoError(s.T, err)
	s.Live += n
	return fmt.Sprint(partition, ":", offsets[n-1]+1)
}

// LoseRecords restarts the broker with the shorter partitions. writers are the replicas that may commit meanwhile.
func (s *Truncation) LoseRecords(writers ...*replica.Replica) {
	s.T.Helper()
	s.StopBroker(s.brokers, writers...)
	require.NoError(s.T, s.brokers.Truncate(s.Events(), Emptied, 0))
	require.NoError(s.T, s.brokers.Truncate(s.Events(), Shortened, s.keptBytes))
	harness.RestartBroker(s.T, s.brokers)
	s.Client = harness.Connect(s.T, s.brokers) // the sequence numbers of the former producer are lost too
}

// AwaitCurrent waits until the replicas count all deliveries and are not stale. Each must then accept its own position.
func (s *Truncation) AwaitCurrent(replicas ...*replica.Replica) {
	s.T.Helper()
	harness.AwaitReady(s.T, replicas...)
	for _, r := range replicas {
		harness.AwaitValue(s.T, r, "/v1/counts", "[live,as_of.stale,as_of.lag_records]", fmt.Sprintf("[%d,false,0]", s.Live))
		counts, err := r.Counts(s.T.Context(), "")
		require.NoError(s.T, err)
		_, err = r.Counts(s.T.Context(), "min_position="+counts.AsOf.Position)
		require.NoError(s.T, err)
	}
}

// RequireNotReached requires that a request with a min_position is refused.
func (s *Truncation) RequireNotReached(r *replica.Replica, path, position string) {
	s.T.Helper()
	response, err := r.Get(s.T.Context(), path+"?min_position="+position)
	require.NoError(s.T, err)
	require.Equal(s.T, http.StatusServiceUnavailable, response.Status, "%s", response.Body)
	require.Contains(s.T, string(response.Body), "/problems/position-not-reached")
}

// RequireStallIsSeen pauses the only processor while events arrive in a partition. The readers and status must say so.
// The readers need a short --stale-after.
func (s *Truncation) RequireStallIsSeen(partition int32, processor *replica.Replica, readers ...*replica.Replica) {
	s.T.Helper()
	counted := s.Live
	require.NoError(s.T, processor.Pause())
	position := s.Send(partition, 7)
	for _, r := range readers {
		s.RequireNotReached(r, "/v1/counts", position)
		harness.AwaitValue(s.T, r, "/v1/counts", "[live,as_of.stale,as_of.lag_records]", fmt.Sprintf("[%d,true,7]", counted))
	}
	s.RequireNotReached(readers[0], "/v1/deliveries", position)
	s.RequireUnprocessed(7)
	require.NoError(s.T, processor.Resume())
	s.AwaitCurrent(readers...)
	require.EqualValues(s.T, s.Live, s.List(readers[0], "wait=30s&min_position="+position).Total)
}

// RequireUnprocessed requires that status reports a backlog of the input.
func (s *Truncation) RequireUnprocessed(records int) {
	s.T.Helper()
	status := s.Run([]string{"status", "--allow-unsafe"})
	require.Equal(s.T, 1, status.ExitCode, status.Stdout)
	require.Contains(s.T, status.Stdout, fmt.Sprintf("has %d unprocessed records", records))
}
