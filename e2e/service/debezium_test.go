//go:build e2e

package service_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/codecstest"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// repeated is how many records of a capture say what an earlier one said: a
// connector that was killed wrote them twice.
var repeated = map[string]int64{
	"mariadb-k-kill9-duplicates":                     10,
	"mariadb-g2-kill9-exactly-once.read_uncommitted": 12,
}

// Every capture of outbox records whose key is the delivery ID, through a real
// broker, gives the final status of every delivery that is in it, and a record
// that is there twice counts once.
func TestDebeziumRecordsGiveTheFinalStatuses(t *testing.T) {
	t.Parallel()
	fixtures := codecstest.Fixtures()
	require.NotEmpty(t, fixtures)
	for _, f := range fixtures {
		if f.OtherKeys {
			continue // its events are strays here, see below
		}
		t.Run(f.Name, func(t *testing.T) {
			t.Parallel()
			replay(t, f, f.Want)
		})
		if f.WantBySequence != nil {
			t.Run(f.Name+" by sequence", func(t *testing.T) {
				t.Parallel()
				replay(t, f, f.WantBySequence, "--order-by=sequence")
			})
		}
	}
}

// Captures of change events, whose keys are those of rows, give the final
// statuses as sources.
func TestDebeziumChangeEventsGiveTheFinalStatusesAsSources(t *testing.T) {
	t.Parallel()
	for _, f := range codecstest.Fixtures() {
		if !f.OtherKeys {
			continue
		}
		t.Run(f.Name, func(t *testing.T) {
			t.Parallel()
			d := harness.Install(t)
			source := d.Topic("outbox-table")
			require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: harness.Partitions}))
			r := d.Serve("one", "--sources="+source)
			harness.AwaitReady(t, r)
			d.Produce(scenario.AsCaptured(f, source)...)
			d.AwaitSources(map[string]int32{source: harness.Partitions})
			want := scenario.FinalStatuses(&f)
			d.RequireExact(scenario.Tally(want), r)
			for id, status := range want {
				d.AwaitStatus(r, id, status)
			}
		})
	}
}

func replay(t *testing.T, f codecstest.Fixture, want map[string]string, flags ...string) {
	t.Helper()
	const partitions = 2 // divides the eight of the captures, so each key is still where Java's partitioner puts it
	d := harness.NewDeployment(t)
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{
		Name: d.Events(), Partitions: partitions,
		// Some connectors stamp records with the event time, which is older than
		// the default retention.
		Configs: map[string]string{"retention.ms": "-1"},
	}))
	d.CreateTopics()
	records := scenario.AsCaptured(f, d.Events())
	for i := range records {
		records[i].Partition %= partitions
	}
	d.Produce(records...)

	r := d.Serve("one", flags...)
	harness.AwaitReady(t, r)

	d.RequireExact(scenario.Tally(want), r)
	for id, status := range want {
		d.AwaitStatus(r, id, status)
	}
	m, err := r.Metrics(t.Context())
	require.NoError(t, err)
	results := m.By("deliverystat_events_total", "result")
	require.EqualValues(t, len(f.Records), harness.Sum(results), "%v", results)
	if n := repeated[f.Name]; n > 0 {
		// In these captures each event is newer than those before it, so that what is there again equals the
		// latest event or is older.
		require.EqualValues(t, len(f.Records)-int(n), results["applied"], "%v", results)
		require.Equal(t, n, results["duplicate"]+results["stale"], "%v", results)
	}
	require.Equal(t, results["dead_letter"], harness.Sum(d.DeadLetters()))
}
