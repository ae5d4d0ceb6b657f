//go:build e2e

package service_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// restoredShop is a deployment whose broker returns to an older copy of its data.
type restoredShop struct {
	*harness.Deployment

	brokers *broker.Cluster
	topic   string
	rows    map[string]string // of the database
}

func (s *restoredShop) send(from, to int, status string, minutes int) {
	var records []kafka.Record
	for i := from; i < to; i++ {
		id := fmt.Sprint("D-", i)
		r := s.RecordWith(id, status, minutes)
		r.Topic = s.topic
		records = append(records, r)
		s.rows[id] = fmt.Sprintf("%s,%s,%s\n", id, status, s.MinutesOn(minutes).Format(time.RFC3339))
	}
	s.Produce(records...)
}

func (s *restoredShop) copyData(from, to string, writer *replica.Replica) {
	s.StopBroker(s.brokers, writer)
	require.NoError(s.T, os.RemoveAll(to))
	require.NoError(s.T, os.CopyFS(to, os.DirFS(from)))
	harness.RestartBroker(s.T, s.brokers)
	s.Client = harness.Connect(s.T, s.brokers)
}

// followStatus runs the commands that status prints for the warning.
func (s *restoredShop) followStatus(flags []string) {
	status := s.Run([]string{"status", "--allow-unsafe"}, flags...)
	require.Equal(s.T, 1, status.ExitCode)
	printed := regexp.MustCompile(`back in time.*, then deliverystat (.*)\n +run: deliverystat (.*)`).FindStringSubmatch(status.Stdout)
	require.NotNil(s.T, printed, status.Stdout)
	export := s.WriteFile("export.csv", "delivery_id,status,occurred_at\n"+strings.Join(slices.Collect(maps.Values(s.rows)), ""))
	repair, err := harness.Binary.Run(s.T.Context(), nil, strings.Fields(strings.Replace(printed[2], "export.csv", export, 1))...)
	require.NoError(s.T, err)
	require.Zero(s.T, repair.ExitCode, repair.Stdout+repair.Stderr)
	s.MustRun(strings.Fields(printed[1]))
}

func TestKafkaThatGoesBackInTimeNeverLooksHealthy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ source, stopped bool }{
		"input": {}, "source": {source: true}, "stopped replica": {stopped: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.AllowLongWaits(t) // the broker starts three times
			dir, backup := t.TempDir(), t.TempDir()
			brokers, err := broker.Start(t.Context(), dir, 1)
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, brokers.Close()) })
			s := &restoredShop{Deployment: harness.NewDeploymentOn(t, brokers), brokers: brokers, rows: map[string]string{}}
			s.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
			s.topic = s.Events()
			flags := []string{"--stale-after=30m"} // so that the outage alone makes no response stale
			if c.source {
				s.topic = s.Topic("orders")
				require.NoError(t, s.Client.CreateTopics(t.Context(), kafka.Topic{Name: s.topic, Partitions: harness.Partitions}))
				flags = append(flags, "--sources="+s.topic)
			}
			one, reader := s.Serve("one", flags...), s.Serve("reader", append(flags, "--roles=api")...)
			await := func(want string) {
				for _, r := range []*replica.Replica{one, reader} {
					harness.AwaitReady(t, r)
					harness.AwaitValue(t, r, "/v1/counts", "[live,as_of.stale,warnings.#.reason]", want)
				}
			}
			s.send(0, 100, "CREATED", -9)
			await("[100,false]")
			s.copyData(broker.DataDir(dir), backup, one)
			s.send(100, 300, "CREATED", -6)
			await("[300,false]")

			if c.stopped {
				_, err := one.Stop() // a killed replica lacks the last 20 seconds on its disk, which are all of this test
				require.NoError(t, err)
			}
			s.copyData(backup, broker.DataDir(dir), one)
			s.send(0, 20, "DELIVERED", -3)
			s.send(300, 400, "CREATED", -2)
			if c.stopped {
				harness.AwaitValue(t, reader, "/v1/counts", "[live,as_of.stale]", "[300,true]")
				require.NoError(t, one.Start())
			}

			harness.Eventually(t, "the loss is recorded", func() (string, bool) {
				if !one.Process().Running() { // the restored group has an older member with its instance ID
					require.Contains(t, harness.FullLog(t, one), "same instance ID")
					require.NoError(t, one.Start())
				}
				counts, err := one.Counts(t.Context(), "")
				return fmt.Sprint(counts, err), counts.Live == 180 && !counts.AsOf.Stale
			})
			await(`[180,false,["rolled_back"]]`)
			s.AwaitStatus(reader, "D-399", "CREATED")
			s.followStatus(flags)
			await("[380,false]")
			s.MustRun([]string{"verify"})
		})
	}
}
