//go:build e2e

package service_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

const rolloutPartitions = 4

// rollout is three replicas under load, and a client that polls those that are ready, as through a load balancer.
type rollout struct {
	*harness.Deployment
	replicas []*replica.Replica
	load     *shopLoad
	table    *kafka.Table
	files    int

	mu        sync.Mutex // held during each request and each write
	serving   []*replica.Replica
	paused    bool // the load
	responses []polledCounts
	failures  []string
}

// polledCounts is a response of /v1/counts for a scope.
type polledCounts struct {
	replica.Counts
	ClosedSince time.Time `json:"closed_since"`
	scope       string
}

func newRollout(t *testing.T) *rollout {
	t.Helper()
	r := &rollout{Deployment: harness.NewDeployment(t)}
	require.NoError(t, r.Client.CreateTopics(t.Context(), kafka.Topic{Name: r.Events(), Partitions: rolloutPartitions, Configs: map[string]string{"retention.ms": "-1"}}))
	r.CreateTopics()
	for i := range 3 {
		r.replicas = append(r.replicas, r.NewReplica(fmt.Sprint("replica-", i)))
	}
	r.load = &shopLoad{topic: r.Events(), began: harness.BaseTime.Add(-100 * scenario.Day).Truncate(time.Hour), random: rand.New(rand.NewPCG(1, 1))}
	return r
}

// shopLoad writes deliveries whose event time advances by three minutes with each step. Some deliveries fall silent,
// and some events come late or twice.
type shopLoad struct {
	topic  string
	began  time.Time
	steps  int
	random *rand.Rand
	due    map[int][]kafka.Record // by step
}

func (l *shopLoad) now() time.Time { return l.began.Add(time.Duration(l.steps) * 3 * time.Minute) }

func (l *shopLoad) record(id, status string, sequence int, at time.Time) kafka.Record {
	return kafka.Record{
		Topic: l.topic, Partition: kafka.JavaPartition([]byte(id), rolloutPartitions), Timestamp: at, Key: []byte(id),
		Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q,"sequence":%d,"region":%q,"service":"bike"}`,
			id, status, at.Format(time.RFC3339), sequence, []string{"seoul", "busan"}[id[len(id)-1]%2]),
	}
}

// step begins a delivery, and returns the records that are due.
func (l *shopLoad) step() []kafka.Record {
	if l.due == nil {
		l.due = map[int][]kafka.Record{}
	}
	trips := [][]string{
		{"CREATED", "PICKED_UP", "DELIVERED"},
		{"CREATED", "PICKED_UP", "HANDED_OVER"},
		{"CREATED", "PICKED_UP"},
		{"CREATED", "in-locker"},
		{"CREATED", "IN_LOCKER", "수령"},
	}
	for i, status := range trips[l.steps%len(trips)] {
		record := l.record(fmt.Sprint("D-", l.steps), status, i+1, l.now().Add(time.Duration(i)*30*time.Minute))
		for range 1 + l.random.IntN(10)/9 {
			at := l.steps + 10*i + 15*(l.random.IntN(10)/9)
			l.due[at] = append(l.due[at], record)
		}
	}
	records := l.due[l.steps]
	delete(l.due, l.steps)
	l.steps++
	return records
}

// begin writes two days, starts the replicas, and then the load and the client.
func (r *rollout) begin(flags []string) {
	r.T.Helper()
	var records []kafka.Record
	for range 2 * 24 * 20 {
		records = append(records, r.load.step()...)
	}
	r.Produce(records...)
	for _, one := range r.replicas {
		one.SetFlags(append([]string{"--session-timeout=20s", "--allow-unsafe"}, flags...)...)
		require.NoError(r.T, one.Start())
	}
	harness.AwaitReady(r.T, r.replicas...)
	harness.Eventually(r.T, "each replica owns a partition", func() (string, bool) {
		return "", !slices.ContainsFunc(r.replicas, func(one *replica.Replica) bool {
			n, _ := one.Owned(r.T.Context(), r.Topic("latest-delivery"))
			return n == 0
		})
	})
	r.serving = slices.Clone(r.replicas)
	var err error
	r.table, err = r.Client.Follow(r.Topic("count-per-status-table"))
	require.NoError(r.T, err)

	var done sync.WaitGroup
	ctx, stop := context.WithCancel(context.WithoutCancel(r.T.Context()))
	r.T.Cleanup(func() { stop(); done.Wait(); r.table.Close() })
	done.Go(func() {
		pace := time.NewTicker(50 * time.Millisecond)
		defer pace.Stop()
		for n := 0; ctx.Err() == nil; n++ {
			<-pace.C
			r.tick(ctx, n)
		}
	})
}

// tick writes a step of the load, and makes two requests.
func (r *rollout) tick(ctx context.Context, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.paused {
		if _, err := r.Client.Produce(ctx, r.load.step()...); err != nil {
			r.failures = append(r.failures, err.Error())
		}
	}
	one := r.serving[n%len(r.serving)]
	get := func(path string) []byte {
		response, err := one.Get(ctx, path)
		if err != nil || response.Status != http.StatusOK {
			r.failures = append(r.failures, fmt.Sprintf("%s of %s: %v %d %s", path, one.Name, err, response.Status, response.Body))
			return nil
		}
		return response.Body
	}
	others := []string{"/v1/counts?by=region&closed_since=" + harness.BaseTime.UTC().Truncate(time.Hour).Format(time.RFC3339), "/v1/deliveries?limit=5", "/v1/counts?stuck=true", "/v1/statuses", "/v1/deliveries?closed=true"}
	get(others[n%len(others)])
	counts := polledCounts{scope: []string{"", "region=seoul"}[n/6%2]}
	if json.Unmarshal(get("/v1/counts?"+counts.scope), &counts) == nil {
		r.responses = append(r.responses, counts)
	}
}

func (r *rollout) withdraw(one *replica.Replica) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.serving = slices.DeleteFunc(r.serving, func(other *replica.Replica) bool { return other == one })
}

func (r *rollout) stop(one *replica.Replica) {
	r.T.Helper()
	r.withdraw(one)
	code, err := one.Stop()
	require.NoError(r.T, err)
	require.Zero(r.T, code)
}

func (r *rollout) kill(one *replica.Replica) {
	r.T.Helper()
	r.withdraw(one)
	require.NoError(r.T, one.Kill())
}

func (r *rollout) launch(one *replica.Replica, flags []string) {
	r.T.Helper()
	one.SetFlags(append([]string{"--session-timeout=20s", "--allow-unsafe"}, flags...)...)
	require.NoError(r.T, one.Start())
}

// admit sends requests to replicas once they are ready.
func (r *rollout) admit(replicas ...*replica.Replica) {
	r.T.Helper()
	harness.AwaitReady(r.T, replicas...)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.serving = append(r.serving, replicas...)
}

func (r *rollout) start(one *replica.Replica, flags []string) {
	r.T.Helper()
	r.launch(one, flags)
	r.admit(one)
}

func (r *rollout) restart(one *replica.Replica, flags []string) {
	r.T.Helper()
	r.stop(one)
	r.start(one, flags)
}

// roll restarts the replicas one at a time. The settings must be in effect when the last is ready.
func (r *rollout) roll(flags []string) {
	r.T.Helper()
	for _, one := range slices.Backward(r.replicas) {
		r.restart(one, flags)
	}
	counts, err := r.replicas[0].Counts(r.T.Context(), "")
	require.NoError(r.T, err)
	require.False(r.T, slices.ContainsFunc(counts.Warnings, func(w replica.Warning) bool { return w.Type == "settings_differ" }), "%+v", counts.Warnings)
}

// rollWithKills is a rollout during which a replica with the earlier settings is killed, and another one
// as soon as the first partition has changed.
func (r *rollout) rollWithKills(flags, earlier []string) {
	r.T.Helper()
	before := r.numbers()[0]
	r.restart(r.replicas[2], flags)
	r.kill(r.replicas[0])
	r.start(r.replicas[0], earlier)
	r.restart(r.replicas[1], flags)
	r.requireNumber(before)

	r.stop(r.replicas[0])
	r.launch(r.replicas[0], flags)
	harness.Eventually(r.T, "the first partition has changed", func() (string, bool) { return fmt.Sprint(r.numbers()), r.numbers()[0] > before })
	r.kill(r.replicas[1])
	r.T.Logf("killed a replica at the settings %v", r.numbers())
	r.launch(r.replicas[1], flags)
	r.admit(r.replicas[0], r.replicas[1])
}

// numbers returns the number of the settings of each partition, as count-per-status has them.
func (r *rollout) numbers() (numbers []int64) {
	r.T.Helper()
	harness.Eventually(r.T, "the counts have a checkpoint row", func() (string, bool) {
		value, err := r.table.Get(model.CheckpointRowKey)
		require.NoError(r.T, err)
		if value == nil {
			return "none", false
		}
		row, err := stored.ReadCountsCheckpointRow(value)
		require.NoError(r.T, err)
		for _, p := range row.Partitions {
			numbers = append(numbers, p.Settings.Number)
		}
		return "", true
	})
	return numbers
}

// requireNumber requires that all partitions have these settings after the processors have read further records.
func (r *rollout) requireNumber(number int64) {
	r.T.Helper()
	r.mu.Lock()
	until := r.load.steps + 20
	r.mu.Unlock()
	harness.Eventually(r.T, "the load advances", func() (string, bool) {
		r.mu.Lock()
		defer r.mu.Unlock()
		return strconv.Itoa(r.load.steps), r.load.steps >= until
	})
	_, err := r.replicas[1].Counts(r.T.Context(), "wait=30s&min_position="+r.End())
	require.NoError(r.T, err)
	require.Equal(r.T, slices.Repeat([]int64{number}, rolloutPartitions), r.numbers())
}

// recorded returns the numbered settings in the last checkpoint row of each partition.
func (r *rollout) recorded() (all [][]model.NumberedSettings) {
	r.T.Helper()
	table, err := r.Client.ReadAll(r.T.Context(), r.Topic("latest-delivery-table"))
	require.NoError(r.T, err)
	for _, records := range table {
		for _, record := range slices.Backward(records) {
			if string(record.Key) != model.CheckpointRowKey {
				continue
			}
			row, err := stored.ReadCheckpointRow(record.Value)
			require.NoError(r.T, err)
			entries, err := row.NumberedSettings()
			require.NoError(r.T, err)
			all = append(all, entries)
			break
		}
	}
	return all
}

func (r *rollout) pause(paused bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.paused = paused
}

// requireExact pauses the load, and requires that verify and explain agree with the table. It returns the counts,
// which requireResponses compares with the model.
func (r *rollout) requireExact(flags []string, number int64) (counts replica.Counts) {
	r.T.Helper()
	r.requireNumber(number)
	r.pause(true)
	defer r.pause(false)
	for _, one := range r.replicas {
		counts = r.CountsAtEnd(one)
	}
	shared := slices.DeleteFunc(slices.Clone(flags), func(f string) bool { return !strings.HasPrefix(f, "--profile") && !strings.HasPrefix(f, "--sources") })
	for _, more := range [][]string{nil, {"--url=http://" + r.replicas[0].HTTP}} {
		verified := r.Run([]string{"verify", "--from=events"}, slices.Concat(shared, more)...)
		require.Zero(r.T, verified.ExitCode, "%s%s", verified.Stdout, verified.Stderr)
		require.NotContains(r.T, verified.Stdout, "partly compared")
	}
	for step := r.load.steps - 130; step < r.load.steps-80; step += 11 { // one of each trip, which began before the change
		explained := r.Run([]string{"explain", fmt.Sprint("D-", step)}, shared[0])
		require.Zero(r.T, explained.ExitCode, "%s%s", explained.Stdout, explained.Stderr)
		require.Contains(r.T, explained.Stdout, "the table agrees")
	}
	return counts
}

// modelState is what the model has in a partition at one offset, under one number of settings.
type modelState struct {
	partition      int
	offset, number int64
}

// requireResponses requires that no request has failed, and that each response has the counts of the model at
// its position, with all partitions under the same settings.
func (r *rollout) requireResponses() {
	r.T.Helper()
	r.mu.Lock()
	r.paused = true
	responses, failures := slices.Clone(r.responses), slices.Clone(r.failures)
	r.mu.Unlock()
	require.Empty(r.T, failures)
	recorded := r.recorded()
	states, warned := r.modelStates(recorded, responses), 0
	var stalest float64
	for i := range responses {
		response := &responses[i]
		position, err := response.AsOf.Positions(rolloutPartitions)
		require.NoError(r.T, err)
		var expected []string
		for _, settings := range recorded[0] {
			if counts, possible := response.expected(states, position, settings.Number); possible {
				expected = append(expected, counts)
			}
		}
		require.Contains(r.T, expected, fmt.Sprint(harness.NonZero(response.Counts.Counts), harness.NonZero(response.Closed)), "%+v", response)
		for _, w := range scenario.ApartFromSilence(response.Warnings) {
			// The time of these records runs faster than the wall clock, so a partition that is seconds ahead looks like a gap.
			require.Contains(r.T, []string{"settings_differ", "unknown_statuses", scenario.ProfileChanged, sourceGap}, w.Type, w.Detail)
			if w.Type == "settings_differ" {
				warned++
			}
		}
		stalest = max(stalest, response.AsOf.StalenessSeconds)
	}
	r.T.Logf("%d responses agree with the model, %d of them with settings_differ; the stalest is %.1f s old", len(responses), warned, stalest)
}

// expected returns the counts of the model under one number of settings, if every partition can have had them at position.
func (c *polledCounts) expected(states map[modelState][]modelDelivery, position []int64, number int64) (counts string, possible bool) {
	live, closed := map[string]int64{}, map[string]int64{}
	for p, offset := range position {
		deliveries, ok := states[modelState{p, offset, number}]
		if !ok {
			return "", false
		}
		for _, d := range deliveries {
			switch {
			case c.scope != "" && c.scope != "region="+d.region:
			case d.closedAt == model.None:
				live[d.status]++
			case d.closedAt >= c.ClosedSince.UnixNano():
				closed[d.status]++
			}
		}
	}
	return fmt.Sprint(live, closed), true
}

type modelDelivery struct {
	status, region string
	closedAt       int64
}

// modelStates runs the reference model over the input, and switches it at the recorded offsets. Deriving
// the rows is slow, so it returns only the states at the offsets that a response names.
func (r *rollout) modelStates(recorded [][]model.NumberedSettings, responses []polledCounts) map[modelState][]modelDelivery {
	r.T.Helper()
	named := map[[2]int64]bool{} // by partition and offset
	for i := range responses {
		position, err := responses[i].AsOf.Positions(rolloutPartitions)
		require.NoError(r.T, err)
		for p, offset := range position {
			named[[2]int64{int64(p), offset}] = true
		}
	}
	input, err := r.Client.ReadAll(r.T.Context(), r.Events())
	require.NoError(r.T, err)
	ends, err := r.Client.Ends(r.T.Context(), r.Events(), kafka.Uncommitted)
	require.NoError(r.T, err)
	states := map[modelState][]modelDelivery{}
	for p, records := range input {
		var reference *referencemodel.Model
		for i := range recorded[p] {
			settings, end := &recorded[p][i], ends[p]
			if i+1 < len(recorded[p]) {
				end = recorded[p][i+1].From
			}
			s, decoder, err := counting.SettingsOf(settings)
			require.NoError(r.T, err)
			rules := referencemodel.Rules{
				Lifecycle: s.Lifecycle, BySequence: s.OrderBy == counting.BySequence, Lateness: s.Lateness, AbandonAfter: s.AbandonAfter,
				MaxFuture: s.MaxFuture, RememberEndings: s.RememberEndings, KeepClosed: s.KeepClosed,
			}
			if i == 0 {
				reference = referencemodel.New(rules)
			} else {
				reference.Switch(rules)
			}
			for offset := settings.From; offset <= end; offset++ {
				if named[[2]int64{int64(p), offset}] {
					state := modelState{p, offset, settings.Number}
					states[state] = nil
					for d := range maps.Values(reference.Rows()) {
						states[state] = append(states[state], modelDelivery{s.Lifecycle.Name(d.Status), d.Dimensions[model.Region], d.ClosedAt})
					}
				}
				if offset < end && len(records) > 0 && records[0].Offset == offset {
					record := processorstest.Record{Key: string(records[0].Key), Value: records[0].Value, Timestamp: records[0].Timestamp}
					reference.Apply(processorstest.Entry(decoder, &processorstest.LogRecord{Record: record}, false))
					records = records[1:]
				}
			}
		}
	}
	return states
}
