package counts_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// behindItsSource is a stopped deployment whose source has a record from ten minutes ago that is not counted.
func behindItsSource(t *testing.T) (cluster *kfake.Cluster, broker string) {
	t.Helper()
	cluster = kafkatest.Start(t, kfake.SeedTopics(1, "orders"))
	s := clitest.ServeAt(t, cluster.ListenAddrs()[0], "1", "--sources=orders")
	clitest.SendTo(t, s.Address, "orders", clitest.Event("a", "CREATED", time.Hour))
	s.Await(t, `"live":1`)
	require.Zero(t, s.Stop().Code)
	clitest.SendTo(t, s.Address, "orders", clitest.OldEvent("b", "CREATED", 10*time.Minute))
	return cluster, s.Broker
}

func TestTheBacklogOfASourceMakesTheCountsStale(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	_, broker := behindItsSource(t)

	require.Contains(t, clitest.Invoke(t, "counts", broker).Stdout, "\nThe counts are stale: a record from 10 min ago is not counted yet.")
}

func TestCountsDoesNotCallTheCountsCurrentIfItCannotReadABacklog(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, request := range []kmsg.Key{kmsg.ListOffsets, kmsg.Fetch} {
		t.Run(request.Name(), func(t *testing.T) {
			t.Parallel()
			cluster, broker := behindItsSource(t)
			cluster.Fault(kfake.Fault{Keys: []kmsg.Key{request}, Topic: "orders", Err: kerr.TopicAuthorizationFailed, Count: -1})

			got := clitest.Invoke(t, "counts", broker)
			asJSON := clitest.Invoke(t, "counts", broker, "-o", "json").Stdout

			require.Zero(t, got.Code, got.Stderr)
			require.Contains(t, got.Stdout, "\nIt is unknown whether the counts are current, because this command cannot read the backlog of orders.")
			require.Regexp(t, `\nnote: reading the backlog of orders: .*not authorized`, got.Stdout)
			require.Equal(t, `[true,["orders"]]`, gjson.Get(asJSON, "as_of.[stale,unverified_topics]").Raw)
		})
	}
}

func TestCountsShowsTheWarningsOfTheAPI(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	for range 40 {
		clitest.Send(t, s.Address, clitest.Record{Key: "a", Value: `{"delivery_id":"a"}`})
	}
	s.Await(t, `"rejected_events":40`)

	got := clitest.Invoke(t, "counts", s.Broker).Stdout

	require.Contains(t, got, "\nwarning events_refused: 40 events of the input were rejected (missing_field)")
	require.Contains(t, got, "\n    run: deliverystat status "+s.Broker+"\n")
	require.Equal(t, `["events_refused"]`, gjson.Get(clitest.Invoke(t, "counts", s.Broker, "-o", "json").Stdout, "warnings.#.type").Raw)
}

func TestWatchReportsThatTheCountsHaveBecomeStale(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := served(t)
	require.Zero(t, s.Stop().Code)
	out, _ := clitest.Background(t, "counts", s.Broker, "--watch", "--output=json")
	await := func(want string) {
		clitest.Eventually(t, "as_of.stale is "+want, func() (string, bool) {
			return out.String(), gjson.Get(out.String(), "..#.as_of.stale").Raw == want
		})
	}

	await("[false]")
	clitest.Send(t, s.Address, clitest.OldEvent("g", "CREATED", 10*time.Minute))
	await("[false,true]")
}
