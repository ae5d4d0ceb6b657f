package correct_test

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestACorrectedDeadLetterCountsOnce(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeUsersInput(t, "4")
	wrong := clitest.Event("D-2", "CREATED", time.Minute)
	wrong.Key, wrong.Headers = "D-1", map[string]string{"trace": "t1"}
	clitest.SendTo(t, s.Address, s.Input, wrong)
	s.AwaitDeadLetters(t, 1)
	clitest.SendTo(t, s.Address, s.Input, clitest.Record{Key: "D-3", Value: "\xff\x00"}, clitest.Event("D-4", "CREATED", time.Minute))
	s.Await(t, `"CREATED":1`)
	deadLetters := s.AwaitDeadLetters(t, 2)
	require.Contains(t, deadLetters[0], `"reason":"key_mismatch"`)
	require.Contains(t, deadLetters[0], `"headers":[{"key":"trace","value":"t1"}]`)
	require.Contains(t, deadLetters[1], `"value":{"base64":"/wA="}`)

	table := s.DeadLetters(t, "--reason=unreadable,late")
	require.Len(t, table, 2)
	require.Contains(t, table[0], "REJECTED")
	require.Contains(t, table[1], `"\xff\x00"`, "nothing reaches a terminal as it is")
	require.Len(t, s.DeadLetters(t, "--delivery-id=D-2", "--output=json"), 1)
	require.Len(t, s.DeadLetters(t, "--key=D-3", "--output=json"), 1)
	require.Equal(t, deadLetters[:1], s.DeadLetters(t, "--limit=1", "--output=json"))
	require.Empty(t, s.DeadLetters(t, "--since=2099-01-01T00:00:00Z", "--output=json"))
	require.Len(t, s.DeadLetters(t, "--since=1h", "--output=json"), 2)

	path := filepath.Join(t.TempDir(), "mended.jsonl")
	clitest.WriteFile(t, path, strings.Replace(deadLetters[0], `"key":"D-1"`, `"key":"D-2"`, 1)+"\n")
	dry := clitest.Invoke(t, "dead-letters", "replay", s.Broker, clitest.UsersInputFlag, "--from="+path, "--dry-run")
	require.Equal(t, 0, dry.Code, dry.Stderr)
	require.Contains(t, dry.Stdout, "\n1 would be sent to parcels\n")
	for range 2 {
		replayed := clitest.Invoke(t, "dead-letters", "replay", s.Broker, clitest.UsersInputFlag, "--from="+path)
		require.Equal(t, 0, replayed.Code, replayed.Stderr)
		require.Equal(t, "1 sent to parcels\n", replayed.Stdout)
	}
	clitest.SendTo(t, s.Address, s.Input, clitest.Event("D-5", "ASSIGNED", time.Minute))
	s.Await(t, `"ASSIGNED":1`)
	s.Await(t, `"CREATED":2`)
	require.Equal(t, 0, clitest.Invoke(t, "verify", s.Broker, clitest.UsersInputFlag, "--from=events").Code)
	explained := clitest.Invoke(t, "explain", s.Broker, clitest.UsersInputFlag, "D-2")
	require.Equal(t, 0, explained.Code, explained.Stdout)
	require.Contains(t, explained.Stdout, "it is a duplicate of the newest event")

	uncorrected := clitest.Invoke(t, "dead-letters", "replay", s.Broker, clitest.UsersInputFlag, "--reason=unreadable", "--limit=1")
	require.Equal(t, "1 sent to parcels\n", uncorrected.Stdout)
	s.AwaitDeadLetters(t, 3)
}

// The table has no endings. Delivery old is closed and evicted before its first event comes. Record times
// must span the lateness for that, so they are the event times here. All of delivery
// over is late and its end comes first, which must not leave it live.
func TestALateDeadLetterIsAppliedOnDemand(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", clitest.NoEndings, "--allowed-lateness=10m", "--abandon-after=2h", "--max-future=1h")
	old, end, other := clitest.Event("old", "CREATED", 50*time.Minute), clitest.Event("old", "DELIVERED", 40*time.Minute), clitest.Event("b", "CREATED", time.Minute)
	end.Ago, other.Ago = 40*time.Minute, time.Minute
	clitest.Send(t, s.Address, end, other, old, clitest.Event("over", "DELIVERED", 45*time.Minute), clitest.Event("over", "CANCELLED", 46*time.Minute),
		clitest.Event("over", "CREATED", 55*time.Minute), clitest.Event("over", "PICKED_UP", 50*time.Minute))
	s.Await(t, `"CREATED":1`)
	deadLetters := s.AwaitDeadLetters(t, 5)
	require.Contains(t, deadLetters[0], `"reason":"late"`)

	without := clitest.Invoke(t, "dead-letters", "replay", s.Broker)
	require.Equal(t, 0, without.Code, without.Stderr)
	require.Equal(t, "0 sent; skipped: 5 late (deliverystat reconcile --repair corrects their deliveries)\n", without.Stdout)
	for range 2 {
		with := clitest.Invoke(t, "dead-letters", "replay", s.Broker, "--accept-late")
		require.Equal(t, 0, with.Code, with.Stderr)
		require.Equal(t, "5 sent to delivery-events\n", with.Stdout)
	}

	s.Await(t, `"CREATED":2`)
	s.AwaitDeadLetters(t, 5)
	require.Contains(t, clitest.Invoke(t, "verify", s.Broker, "--from=events").Stdout, `(first: delivery "old") ended deliveries that are live again`)
	explained := clitest.Invoke(t, "explain", s.Broker, "old")
	require.Equal(t, 0, explained.Code, explained.Stdout)
	require.Contains(t, explained.Stdout, "the event is late, but has the accept-late header")
	require.Contains(t, explained.Stdout, "the table agrees at position 17")
	over := clitest.Invoke(t, "explain", s.Broker, "over")
	require.Equal(t, 0, over.Code, over.Stderr)
	require.Regexp(t, "^over closed as DELIVERED", over.Stdout)
}

func TestATruncatedDeadLetterIsNotReplayed(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Record{Key: "big", Value: strings.Repeat("x", 1_000_000)}, clitest.Event("a", "CREATED", time.Minute))
	s.Await(t, `"CREATED":1`)
	deadLetters := s.AwaitDeadLetters(t, 1)
	var deadLetter struct{ Incomplete, Value string }
	require.NoError(t, json.Unmarshal([]byte(deadLetters[0]), &deadLetter))
	require.Contains(t, deadLetter.Incomplete, "the value had 1000000 bytes, truncated to ")
	require.Greater(t, len(deadLetter.Value), 890_000)

	got := clitest.Invoke(t, "dead-letters", "replay", s.Broker)

	require.Equal(t, 1, got.Code)
	require.Equal(t, "0 sent; skipped: 1 truncated because of their size\n", got.Stdout)
	require.Equal(t, []string{"deliverystat: 1 dead letters cannot be replayed"}, got.Lines())
}

// What was rejected in a source goes back to the source, if that is named.
func TestADeadLetterOfASourceGoesBackThere(t *testing.T) {
	testtier.Slow(t)
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	s := clitest.ServeAt(t, address, "1", "--sources=orders")
	clitest.SendTo(t, address, "orders", clitest.Record{Key: "O-1", Value: "{"})
	s.AwaitDeadLetters(t, 1)

	without := clitest.Invoke(t, "dead-letters", "replay", s.Broker)
	require.Equal(t, 1, without.Code)
	require.Equal(t, "0 sent; skipped: 1 from other topics (list them in --sources)\n", without.Stdout)
	with := clitest.Invoke(t, "dead-letters", "replay", s.Broker, "--sources=orders=built-in", "--limit=1")

	require.Equal(t, 0, with.Code, with.Stderr)
	require.Equal(t, "1 sent to orders\n", with.Stdout)
	deadLetters := s.AwaitDeadLetters(t, 2)
	require.Contains(t, deadLetters[1], `"source":{"topic":"orders","partition":0,"offset":1,`)
}

// Nothing is sent if any line of --from is wrong.
func TestAnErrorInAFileOfDeadLettersIsNamed(t *testing.T) {
	broker := "--kafka-brokers=127.0.0.1:1"
	path := filepath.Join(t.TempDir(), "letters.jsonl")
	clitest.WriteFile(t, path, `{"key":"a","value":"{}"}`+"\n"+`{"key":1}`)
	got := clitest.Invoke(t, "dead-letters", "replay", broker, "--from="+path)
	require.Equal(t, 2, got.Code)
	require.Len(t, got.Lines(), 1)
	require.Contains(t, got.Stderr, "--from="+path+": reading dead letter 2: ")

	none := clitest.Invoke(t, "dead-letters", "replay", broker, "--from="+path+"x")
	require.Equal(t, 2, none.Code)
	require.Contains(t, none.Stderr, "no such file")

	all := clitest.Invoke(t, "dead-letters", "list", broker, "--reason=bad", "--since=noon", "--limit=-1", "--partition=-2")
	require.Equal(t, 2, all.Code)
	require.Len(t, all.Lines(), 4, all.Stderr)
}

func TestAReplayWithoutAProducerIsUnreachable(t *testing.T) {
	t.Parallel()
	cluster := kafkatest.Start(t)
	broker := "--kafka-brokers=" + cluster.ListenAddrs()[0]
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").Code)
	cluster.ControlKey(int16(kmsg.InitProducerID), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.InitProducerIDResponse)
		response.ErrorCode = kerr.ClusterAuthorizationFailed.Code // by itself, no sign of an unreachable broker
		return response, nil, true
	})

	got := clitest.Invoke(t, "dead-letters", "replay", broker)

	require.Equal(t, 3, got.Code, got.Stderr)
	require.Contains(t, got.Stderr, "connecting producer")
	require.Equal(t, 0, clitest.Invoke(t, "dead-letters", "replay", broker, "--dry-run").Code, "a dry run needs no producer")
}
