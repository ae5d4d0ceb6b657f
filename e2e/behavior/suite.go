// Package behavior is a suite that treats the service as a black box behind [Harness]. [Start] implements that, on
// an embedded and on a real broker.
package behavior

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting/referencemodel"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// Features lists the failures that a harness can inject. Tests that need a missing one are skipped.
type Features struct {
	Crash         bool // kill a replica without warning and start it again
	Rebalance     bool // make partitions change their owners
	BrokerRestart bool // stop the broker and start it again with its data
}

// Reading is a replica's response for one scope.
type Reading struct {
	Next   []int64 // the next input offset per partition that the response reflects; -1: nothing known
	Live   map[string]int
	Closed map[string]int
}

// Harness is a running service with its own, initially empty input. Its methods fail the test if
// the harness itself fails.
type Harness interface {
	Features() Features
	Partitions() int
	Replicas() int

	// Produce appends records to the input, each where its key belongs by
	// [processorstest.Partition], and returns once all are acknowledged.
	Produce(t testing.TB, records []processorstest.Record)
	// Log reads the entire input, by partition.
	Log(t testing.TB) [][]processorstest.LogRecord
	// Settle waits until every replica reflects all of the input.
	Settle(t testing.TB)

	// Counts queries a replica for a scope, such as "" or "region=seoul". ok is false if the
	// replica is unavailable.
	Counts(t testing.TB, replica int, scope string) (r Reading, ok bool)
	// Delivery queries a replica that has responded before. found is false if the delivery is
	// neither live nor closed within the window.
	Delivery(t testing.TB, replica int, id string) (d model.Delivery, found bool)
	// DeadLetters counts the dead letters by reason, those of committed
	// transactions only.
	DeadLetters(t testing.TB) map[model.Reason]int

	// Crash kills a replica and starts it again, with an empty disk if wipe. It need not wait until
	// the replica responds.
	Crash(t testing.TB, replica int, wipe bool)
	Rebalance(t testing.TB)
	RestartBroker(t testing.TB)
}

// Launch starts a service with an empty input and the given settings, and stops it when t ends.
type Launch func(t *testing.T, rules referencemodel.Rules) Harness

// Run checks the behaviours that the service promises wherever it runs.
func Run(t *testing.T, launch Launch) {
	longWindows := referencemodel.DefaultRules()
	longWindows.Dimensions = []model.Dimension{model.Region}
	shortWindows := longWindows
	shortWindows.Lateness, shortWindows.AbandonAfter, shortWindows.MaxFuture = 30*time.Second, 90*time.Second, time.Hour

	behaviours := []struct {
		name  string
		needs Features
		rules referencemodel.Rules
		check func(t *testing.T, s *suite)
	}{
		{"EmptyInputCountsZero", Features{}, longWindows, emptyInput},
		{"LatestWins", Features{}, longWindows, latestWins},
		{"Idempotence", Features{}, longWindows, idempotence},
		{"EveryResponseIsExactAtItsPosition", Features{}, shortWindows, exactPositions},
		{"EvictedDeliveriesStayEvicted", Features{}, shortWindows, evicted},
		{"CrashOnTheSameDisk", Features{Crash: true}, shortWindows, crashes(false)},
		{"CrashOnAnEmptyDisk", Features{Crash: true}, shortWindows, crashes(true)},
		{"Rebalance", Features{Rebalance: true}, shortWindows, rebalances},
		{"BrokerRestart", Features{BrokerRestart: true}, shortWindows, brokerRestarts},
	}
	for _, b := range behaviours {
		t.Run(b.name, func(t *testing.T) {
			h := launch(t, b.rules)
			if missing := b.needs.without(h.Features()); missing != "" {
				t.Skipf("the harness can not make a %s", missing)
			}
			decoder, err := input.NewDecoder(input.FormatAuto, b.rules.Lifecycle)
			require.NoError(t, err)
			b.check(t, &suite{Harness: h, rules: b.rules, decoder: decoder})
		})
	}
}

// without names a feature of f that have lacks, or "".
func (f Features) without(have Features) string {
	switch {
	case f.Crash && !have.Crash:
		return "crash"
	case f.Rebalance && !have.Rebalance:
		return "rebalance"
	case f.BrokerRestart && !have.BrokerRestart:
		return "broker restart"
	}
	return ""
}

type suite struct {
	Harness
	rules   referencemodel.Rules
	decoder *input.Decoder
}

func (s *suite) truth(t testing.TB) *referencemodel.History {
	t.Helper()
	return processorstest.Truth(s.rules, s.decoder, s.Log(t))
}

// checkEnd waits until the input is consumed, and compares every replica with the model.
func (s *suite) checkEnd(t testing.TB) {
	t.Helper()
	s.Settle(t)
	w := s.truth(t)
	models := s.models(t)
	rows := map[string]model.Delivery{}
	for _, m := range models {
		maps.Copy(rows, m.Rows())
	}
	for replica := range s.Replicas() {
		for _, scope := range w.Scopes() {
			r, ok := s.Counts(t, replica, scope)
			require.True(t, ok, "replica %d is unavailable at the end of the input", replica)
			s.checkReading(t, w, replica, scope, r)
			require.Equal(t, w.End(), r.Next, "position of replica %d", replica)
		}
		for _, id := range s.sample(t) {
			got, found := s.Delivery(t, replica, id)
			got = referencemodel.Modelled(got)
			want, exists := rows[id]
			require.Equal(t, exists, found, "delivery %s on replica %d", id, replica)
			if diff := cmp.Diff(want, got); found && diff != "" {
				t.Fatalf("delivery %s on replica %d (-want +got):\n%s", id, replica, diff)
			}
		}
	}
	if diff := cmp.Diff(w.DeadLetters(), s.DeadLetters(t)); diff != "" {
		t.Fatalf("dead letters (-want +got):\n%s", diff)
	}
}

// checkReading compares one response with the model at its position.
func (s *suite) checkReading(t testing.TB, w *referencemodel.History, replica int, scope string, r Reading) {
	t.Helper()
	live, closed := w.Counts(scope, r.Next)
	if diff := cmp.Diff(Reading{r.Next, live, closed}, r); diff != "" {
		t.Fatalf("counts of %q on replica %d (-want +got):\n%s", scope, replica, diff)
	}
}

// models returns the reference model of each partition at the end of the input.
func (s *suite) models(t testing.TB) (models []*referencemodel.Model) {
	t.Helper()
	for p, records := range s.Log(t) {
		m := referencemodel.New(s.rules)
		for _, r := range records {
			misplaced := processorstest.Partition([]byte(r.Key), int32(s.Partitions())) != int32(p)
			m.Apply(processorstest.Entry(s.decoder, &r, misplaced))
		}
		models = append(models, m)
	}
	return models
}

// sample returns a deterministic subset of the input's keys.
func (s *suite) sample(t testing.TB) []string {
	t.Helper()
	keys := map[string]bool{}
	for _, records := range s.Log(t) {
		for _, r := range records {
			keys[r.Key] = true
		}
	}
	sorted := slices.Sorted(maps.Keys(keys))
	step := max(1, len(sorted)/40)
	var sample []string
	for i := 0; i < len(sorted); i += step {
		sample = append(sample, sorted[i])
	}
	return sample
}

// batches draws a market of n events and gives it to f in k batches.
func (s *suite) batches(t testing.TB, seed uint64, n, k int, f func(batch []processorstest.Record)) {
	t.Helper()
	records := processorstest.Market(t, seed, n)
	for i := range k {
		f(records[i*n/k : (i+1)*n/k])
	}
}
