//go:build e2e

package integrations_test

import (
	"fmt"
	"maps"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// mistakenProducer is a client whose defaults misplace events. Its commands read lines of a key and a value.
type mistakenProducer struct {
	name, reason string
	mistake      string
	setting      string // matches the setting that the advice has for this client
	fixed        string // is followed by that setting
}

func mistakenProducers() []mistakenProducer {
	const (
		console = `kafka-console-producer.sh --bootstrap-server "$BROKER" --topic "$TOPIC"`
		kcat    = `kcat -P -b "$BROKER" -t "$TOPIC" -K '\t'`
	)
	return []mistakenProducer{
		{"console", "key_mismatch", "cut -f2 | " + console, `console producer: (\S+)\)`, console + " --property "},
		{"librdkafka", "wrong_partition", kcat, `librdkafka needs (\S+)\)`, kcat + " -X "},
	}
}

func TestADeploymentInUseFollowsTheAdviceAboutKeys(t *testing.T) {
	t.Parallel()
	for _, producer := range mistakenProducers() {
		t.Run(producer.name, func(t *testing.T) {
			t.Parallel()
			d := harness.InstallWithUsersInput(t)
			for i := range 25 {
				d.Produce(d.RecordWith(fmt.Sprint("OLD-", i), "PICKED_UP", -5))
			}
			r, shell, advice := producer.misplaceTenEvents(t, d)
			require.Regexp(t, "acknowledge events_misplaced$", advice, "the repair is all that is advised")

			shell.sendEvents(producer.fixed+advised(t, producer.setting, advice), "ASSIGNED", 4)
			d.MustRun(strings.Fields(advised(t, `then run deliverystat ([^.]+)\.`, advice)))

			awaitHealthyCounts(t, r, map[string]int64{"CREATED": 6, "ASSIGNED": 4, "PICKED_UP": 25})
		})
	}
}

func TestANewDeploymentFollowsTheAdviceAboutKeys(t *testing.T) {
	t.Parallel()
	for _, producer := range mistakenProducers() {
		t.Run(producer.name, func(t *testing.T) {
			t.Parallel()
			d := harness.InstallWithUsersInput(t)
			r, shell, advice := producer.misplaceTenEvents(t, d)
			flags := strings.Fields(advised(t, `run topics create and serve with (\S+ \S+) `, advice))

			_, err := r.Stop()
			require.NoError(t, err)
			d.Flags = nil // the advice is to omit --events-topic
			d.CreateTopics(flags...)
			r.SetFlags(append(flags, "--allow-unsafe")...)
			require.NoError(t, r.Start())
			shell.sendEvents(producer.mistake, "ASSIGNED", 4)

			awaitHealthyCounts(t, r, map[string]int64{"CREATED": 6, "ASSIGNED": 4})
		})
	}
}

// misplaceTenEvents starts a replica, makes the mistake, and returns the text of the only problem.
func (p *mistakenProducer) misplaceTenEvents(t *testing.T, d *harness.Deployment) (*replica.Replica, *userShell, string) {
	t.Helper()
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	shell := startUserShell(t, "BROKER="+d.Cluster.Addresses(), "TOPIC="+d.Events())
	shell.sendEvents(p.mistake, "CREATED", 10)

	warnings := d.CountsAtEnd(r).Warnings
	require.Equal(t, []string{"events_refused", "events_misplaced"}, harness.WarningTypes(warnings))
	require.Equal(t, p.reason, warnings[1].Reason)
	metrics, err := r.Metrics(t.Context())
	require.NoError(t, err)
	require.Equal(t, map[string]int64{"events_misplaced": 1, "events_refused": 1},
		harness.NonZero(metrics.By("deliverystat_warnings", "type")), "an alert on either type fires")
	status := d.Run([]string{"status"}, "--allow-unsafe").Stdout
	require.Equal(t, []string{"problem: " + warnings[1].Detail}, regexp.MustCompile(`(?m)^problem: .*`).FindAllString(status, -1))
	return r, shell, warnings[1].Detail
}

func (s *userShell) sendEvents(producer, status string, deliveries int) {
	s.t.Helper()
	var lines strings.Builder
	for i := range deliveries {
		event := fmt.Sprintf(`{"delivery_id":"D-%d","status":%q,"occurred_at":%q}`, i, status, time.Now().Format(time.RFC3339Nano))
		fmt.Fprintf(&lines, "D-%d\t%s\n", i, event)
	}
	s.run("printf %s '" + lines.String() + "' | " + producer)
}

// advised returns the part of the advice that the group of pattern matches.
func advised(t *testing.T, pattern, advice string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(advice)
	require.NotNil(t, match, advice)
	return match[1]
}

func awaitHealthyCounts(t *testing.T, r *replica.Replica, want map[string]int64) {
	t.Helper()
	harness.Eventually(t, fmt.Sprint(want, " without a warning"), func() (string, bool) {
		got, err := r.Counts(t.Context(), "")
		return fmt.Sprint(got, err), err == nil && len(got.Warnings) == 0 && maps.Equal(want, harness.NonZero(got.Counts))
	})
}
