package behavior

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// The input is produced in paced portions, at most 2,000 records per second, so that a test that queries
// between two batches finds the service busy.
const (
	portion = 25
	pace    = 12500 * time.Microsecond
)

// Config describes the service that [Start] runs.
type Config struct {
	Partitions int // of the input
	Replicas   int // that run all the time
	// ReplicationFactor is that of all topics; 0 means 1.
	ReplicationFactor int16
	// RestartBroker stops the broker and starts it again with its data; nil if
	// that can not be done.
	RestartBroker func(t testing.TB)
}

// service implements [Harness] with processes of the binary.
type service struct {
	*harness.Deployment
	config    Config
	rules     referencemodel.Rules
	replicas  []*replica.Replica
	passenger *replica.Replica // comes and goes to make partitions move
	moves     int              // calls of Rebalance
	pace      *time.Ticker
	log       [][]processorstest.LogRecord // nil: has grown since it was read
}

// Start creates the topics of a deployment, starts its replicas, and waits until they are ready.
func Start(deployment *harness.Deployment, config Config, rules referencemodel.Rules) Harness {
	t := deployment.T
	t.Helper()
	s := &service{Deployment: deployment, config: config, rules: rules, pace: time.NewTicker(pace)}
	t.Cleanup(s.pace.Stop)
	s.createTopics(t)
	for i := range config.Replicas {
		s.replicas = append(s.replicas, s.Serve(fmt.Sprint("resident-", i), flags(rules)...))
	}
	s.passenger = s.NewReplica("passenger", flags(rules)...)
	harness.AwaitReady(t, s.replicas...)
	return s
}

// createTopics makes the input itself: its records have the timestamps of a fixed day, which the default
// retention would delete.
func (s *service) createTopics(t *testing.T) {
	t.Helper()
	factor := max(1, s.config.ReplicationFactor)
	require.NoError(t, s.Client.CreateTopics(t.Context(), kafka.Topic{
		Name: s.Events(), Partitions: int32(s.config.Partitions), Replicas: factor,
		Configs: map[string]string{
			"cleanup.policy": "delete", "retention.ms": "-1", "min.insync.replicas": strconv.Itoa(max(1, int(factor)-1)),
		},
	}))
	s.MustRun([]string{"topics", "create"}, fmt.Sprint("--replication-factor=", factor))
}

// flags are the rules as flags of serve.
func flags(rules referencemodel.Rules) []string {
	order := "event-time"
	if rules.BySequence {
		order = "sequence"
	}
	flags := []string{
		"--order-by=" + order,
		"--allowed-lateness=" + rules.Lateness.String(),
		"--abandon-after=" + rules.AbandonAfter.String(),
		"--max-future=" + rules.MaxFuture.String(),
		"--terminal-skew=" + rules.TerminalSkew.String(),
		"--remember-endings=" + rules.RememberEndings.String(),
	}
	if len(rules.Dimensions) > 0 {
		names := make([]string, len(rules.Dimensions))
		for i, a := range rules.Dimensions {
			names[i] = a.String()
		}
		flags = append(flags, "--dimensions="+strings.Join(names, ","))
	}
	return flags
}

// Features implements [Harness].
func (s *service) Features() Features {
	return Features{Crash: true, Rebalance: true, BrokerRestart: s.config.RestartBroker != nil}
}

// Partitions implements [Harness].
func (s *service) Partitions() int { return s.config.Partitions }

// Replicas implements [Harness].
func (s *service) Replicas() int { return len(s.replicas) }

// Produce implements [Harness].
func (s *service) Produce(t testing.TB, records []processorstest.Record) {
	t.Helper()
	s.log = nil
	out := make([]kafka.Record, len(records))
	for i, r := range records {
		key := []byte(r.Key)
		out[i] = kafka.Record{
			Topic: s.Events(), Partition: processorstest.Partition(key, int32(s.config.Partitions)),
			Timestamp: r.Timestamp, Key: key, Value: r.Value,
		}
	}
	for records := range slices.Chunk(out, portion) {
		<-s.pace.C
		_, err := s.Client.Produce(t.Context(), records...)
		require.NoError(t, err)
	}
}

// Log implements [Harness].
func (s *service) Log(t testing.TB) [][]processorstest.LogRecord {
	t.Helper()
	if s.log != nil {
		return s.log
	}
	read, err := s.Client.ReadAll(t.Context(), s.Events())
	require.NoError(t, err)
	s.log = harness.LogRecords(read)
	return s.log
}

// end is the position after the last record of each partition.
func (s *service) end(t testing.TB) []int64 {
	t.Helper()
	log := s.Log(t)
	end := make([]int64, len(log))
	for p, records := range log {
		if n := len(records); n > 0 {
			end[p] = records[n-1].Offset + 1
		}
	}
	return end
}

// DeadLetters implements [Harness].
func (s *service) DeadLetters(t testing.TB) map[model.Reason]int {
	t.Helper()
	return s.DecidedDeadLetters()
}
