package counts_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs/stored"
	"deliverystat/e2e/guide"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

func inRegion(region string, e clitest.Record) clitest.Record {
	e.Value = strings.TrimSuffix(e.Value, "}") + `,"region":"` + region + `"}`
	return e
}

// served has three live deliveries, two that closed recently, and one that closed before the window.
func served(t *testing.T) *clitest.Served {
	t.Helper()
	s := clitest.ServeFor(t, "2", "--dimensions=region")
	clitest.Send(t, s.Address,
		inRegion("busan", clitest.Event("old", "DELIVERED", 24*time.Hour+30*time.Minute)),
		inRegion("서울", clitest.Event("a", "CREATED", time.Hour)), inRegion("서울", clitest.Event("a", "PICKED_UP", 5*time.Minute)),
		inRegion("서울", clitest.Event("b", "CREATED", time.Hour)),
		clitest.Event("c", "CREATED", time.Hour),
		inRegion("busan", clitest.Event("d", "DELIVERED", time.Hour)), inRegion("서울", clitest.Event("e", "CANCELLED", time.Hour)))
	s.Await(t, `"live":3,"closed":{"DELIVERED":1,"CANCELLED":1`)
	return s
}

func withoutTime(text string) string {
	return regexp.MustCompile(`20\S+ \S+ UTC\.`).ReplaceAllString(text, "…")
}

func TestCountsPrintsATableOfAllOrOfOneDimension(t *testing.T) {
	t.Parallel()
	s := served(t)

	page, err := guide.Examples("../../../../docs/reference/output.md", "counts")
	require.NoError(t, err)
	require.Equal(t, page[0], "$ deliverystat counts\n"+withoutTime(clitest.Invoke(t, "counts", s.Broker).Stdout))
	require.Contains(t, clitest.Invoke(t, "counts", s.Broker, "--by=region").Stdout, `
REGION  LIVE  CREATED  PICKED_UP
서울       2        1          1
(none)     1        1          0
busan      0        0          0

REGION  CLOSED  DELIVERED  CANCELLED
서울         1          0          1
(none)       0          0          0
busan        1          1          0
`)
	require.Regexp(t, `^2 live deliveries with region=서울, and 1 closed since`, clitest.Invoke(t, "counts", s.Broker, "--where=region=서울").Stdout)
	require.Contains(t, clitest.Invoke(t, "counts", s.Broker, "--where=region=Busan").Stdout, "no live or recently closed delivery has region=Busan; the case matters")
}

func TestTheJSONOfCountsEqualsThatOfTheAPI(t *testing.T) {
	t.Parallel()
	s := served(t)
	for _, c := range []struct{ flag, query, path string }{
		{"--where=", "", "[counts,live,closed,closed_since,as_of.event_time,as_of.stale,as_of.rejected_events]"},
		{"--where=region=busan", "region=busan", "[counts,live,closed]"},
		{"--by=region", "by=region&order=live", "groups"},
	} {
		got := clitest.Invoke(t, "counts", s.Broker, "-o", "json", c.flag)
		_, want := clitest.Get(t, "http://"+s.HTTP+"/v1/counts?"+c.query)

		require.Zero(t, got.Code, got.Stderr)
		require.JSONEq(t, gjson.Get(want, c.path).Raw, gjson.Get(got.Stdout, c.path).Raw, c.flag)
	}
}

func TestCountsNamesTheRequestForWhatItCannotDo(t *testing.T) {
	t.Parallel()
	s := served(t)
	for flags, request := range map[string]string{
		"--by=courier":                     "/v1/counts?by=attr.courier",
		"--by=attr.courier":                "/v1/counts?by=attr.courier",
		"--where=attr.courier=Kim":         "/v1/counts?attr.courier=Kim",
		"--by=region --where=region=busan": "/v1/counts?by=region&region=busan&stuck=true",
	} {
		got := clitest.Invoke(t, strings.Fields("counts "+s.Broker+" "+flags)...)

		require.Equal(t, 2, got.Code, flags)
		require.True(t, strings.HasSuffix(got.Stderr, " GET "+request+"\n"), got.Stderr)
		clitest.Eventually(t, "the API answers "+request, func() (string, bool) {
			code, body := clitest.Get(t, "http://"+s.HTTP+request)
			return body, code == 200
		})
	}
}

func TestCountsSaysThatItIsStaleOrLacksEvents(t *testing.T) {
	t.Parallel()
	s := served(t)
	clitest.Send(t, s.Address, clitest.Record{Key: "f", Value: "{"})
	s.Await(t, `"rejected_events":1`)
	require.Contains(t, clitest.Invoke(t, "counts", s.Broker).Stdout, " 1 rejected event\n    run: deliverystat dead-letters list "+s.Broker+"\n")
	require.Zero(t, s.Stop().Code)
	clitest.Send(t, s.Address, clitest.OldEvent("g", "CREATED", 10*time.Minute))

	got := clitest.Invoke(t, "counts", s.Broker)

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "\nThe counts are stale: a record from 10 min ago is not counted yet. Newest event: 5 min ago.\n")
	require.Contains(t, got.Stdout, "\nnote: the counts lack 1 rejected event\n    run: deliverystat status "+s.Broker+"\n")
}

func TestCountsPrintsNoZerosBeforeAnythingIsCounted(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Zero(t, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1").Code)

	got := clitest.Invoke(t, "counts", broker)

	require.Equal(t, 1, got.Code)
	require.Empty(t, got.Stdout)
	require.Contains(t, got.Stderr, "run: deliverystat status "+broker)
}

func TestCountsPrintsNothingWhileAPartitionIsMissing(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := served(t)
	require.Zero(t, s.Stop().Code)
	const topic = "count-per-status-table"
	checkpoint, err := table.CountsCheckpointRow(t.Context(), kafkatest.ClientOf(t, s.Address), topic)
	require.NoError(t, err)
	checkpoint.Partitions[1].Full = false
	clitest.SendTo(t, s.Address, topic, clitest.Record{Key: model.CheckpointRowKey, Value: string(stored.AppendCountsCheckpointRow(nil, checkpoint))})

	got := clitest.Invoke(t, "counts", s.Broker)

	require.Equal(t, 1, got.Code, got.Stdout)
	require.Empty(t, got.Stdout)
	require.Contains(t, got.Stderr, "does not have the counts of all partitions yet")
}

func TestATerminalShowsTheLargestGroups(t *testing.T) {
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--dimensions=region")
	var events []clitest.Record
	for i := range 30 {
		events = append(events, inRegion(fmt.Sprint("city-", min(i, 27)), clitest.Event(fmt.Sprint("D-", i), "CREATED", time.Minute)))
	}
	clitest.Send(t, s.Address, events...)
	s.Await(t, `"live":30`)

	cut := clitest.InvokeInTerminal(t, nil, "counts", s.Broker, "--by=region").Stdout
	all := clitest.InvokeInTerminal(t, nil, "counts", s.Broker, "--by=region", "--all").Stdout

	require.Contains(t, clitest.Columns(cut), "\nREGION|LIVE|CREATED\ncity-27|3|3\n")
	require.Contains(t, cut, "\nand 13 more, which --all shows\n")
	require.Equal(t, 28, strings.Count(all, "city-"))
}

func TestWatchPrintsEachChangeUntilItIsInterrupted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := served(t)
	out, stop := clitest.Background(t, "counts", s.Broker, "--watch", "--output=json")
	await := func(want string) {
		clitest.Eventually(t, "the live counts "+want, func() (string, bool) {
			return out.String(), gjson.Get(out.String(), "..#.live").Raw == want
		})
	}

	await("[3]")
	clitest.Send(t, s.Address, clitest.Event("b", "DELIVERED", time.Minute))
	await("[3,2]")

	require.Zero(t, stop().Code)
}
