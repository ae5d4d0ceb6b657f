package correct_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func closeByAPI(t *testing.T, s *clitest.Served, id string) {
	t.Helper()
	began := time.Now().Add(-time.Second)
	code, body := s.AsCloser(t, "PUT", "deliveries/"+id+"/closed", `{"status":"CANCELLED","reason":"duplicate"}`)
	require.Equal(t, http.StatusOK, code, body)
	var closed struct {
		Correction struct {
			AsOf time.Time `json:"as_of"`
		}
	}
	require.NoError(t, json.Unmarshal([]byte(body), &closed))
	require.WithinRange(t, closed.Correction.AsOf, began, time.Now())
}

func TestClosingChangesNoOtherDelivery(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeWithCloser(t, "4")
	var events []clitest.Record
	for i := range 1000 {
		status := "PICKED_UP"
		if i >= 800 {
			status = "DELIVERED"
		}
		events = append(events, clitest.Event(fmt.Sprint("D-", i), status, 10*clitest.Day))
	}
	clitest.Send(t, s.Address, events...)
	before := s.AwaitTally(t, clitest.Tally{Live: 800, Delivered: 200})

	closeByAPI(t, s, "D-7")
	require.Equal(t, before, s.AwaitTally(t, clitest.Tally{Live: 799, Delivered: 200, Cancelled: 1}))

	s.CloseByCommand(t, "D-8")
	require.Equal(t, before, s.AwaitTally(t, clitest.Tally{Live: 798, Delivered: 200, Cancelled: 2}))
}

// The event that closes it has the same time as the last one, and that may have sequence 0.
func TestTheNewestDeliveryCanBeClosedInSequenceOrder(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeWithCloser(t, "1", "--order-by=sequence")
	at := time.Now().Add(-3 * clitest.Day).UTC().Format(time.RFC3339)
	for i, sequence := range []int{0, 0, 7, 7} {
		id := fmt.Sprint("D-", i)
		clitest.Send(t, s.Address, clitest.Record{Key: id, Value: fmt.Sprintf(`{"delivery_id":%q,"status":"PICKED_UP","occurred_at":%q,"sequence":%d}`, id, at, sequence)})
	}
	before := s.AwaitTally(t, clitest.Tally{Live: 4})

	closeByAPI(t, s, "D-0")
	s.CloseByCommand(t, "D-1")
	closeByAPI(t, s, "D-2")
	s.CloseByCommand(t, "D-3")

	require.Equal(t, before, s.AwaitTally(t, clitest.Tally{Cancelled: 4}))
}

func TestAnAbandonedDeliveryCanBeClosedWhileTheFeedIsBehind(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeWithCloser(t, "1")
	clitest.Send(t, s.Address, clitest.OldEvent("a", "PICKED_UP", 17*clitest.Day+time.Hour), clitest.OldEvent("b", "PICKED_UP", 17*clitest.Day+time.Hour), clitest.OldEvent("c", "CREATED", 10*clitest.Day))
	s.AwaitTally(t, clitest.Tally{Live: 1, Abandoned: 2})
	preview := clitest.Invoke(t, "close", s.Broker, "a", "c", "--status=CANCELLED", "--reason=duplicate", "--dry-run")
	require.Equal(t, "a: would be closed as CANCELLED; it is ABANDONED\nc: would be closed as CANCELLED; it is CREATED\n", preview.Stdout)

	closeByAPI(t, s, "a")
	s.CloseByCommand(t, "b")

	s.AwaitTally(t, clitest.Tally{Live: 1, Cancelled: 2})
}

func TestClosingDuringAnOutageDoesNotMakeTheBacklogLate(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeWithCloser(t, "1")
	clitest.Send(t, s.Address, clitest.OldEvent("first", "DELIVERED", 5*clitest.Day), clitest.OldEvent("stuck", "PICKED_UP", 61*time.Hour), clitest.OldEvent("open", "PICKED_UP", 60*time.Hour))
	s.AwaitTally(t, clitest.Tally{Live: 2})

	s.CloseByCommand(t, "stuck")
	clitest.Send(t, s.Address, clitest.Event("open", "DELIVERED", 58*time.Hour), clitest.Event("new", "CREATED", 59*time.Hour))

	s.AwaitTally(t, clitest.Tally{Live: 1, Delivered: 1, Cancelled: 1})
}

// While the timestamps of its records span less than the allowed lateness, a partition may be
// receiving a snapshot in random order, and evicts nothing.
func TestClosingDoesNotStartEviction(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, closeIt := range map[string]func(*testing.T, *clitest.Served){
		"command": func(t *testing.T, s *clitest.Served) { s.CloseByCommand(t, "stuck") },
		"API":     func(t *testing.T, s *clitest.Served) { closeByAPI(t, s, "stuck") },
		"missing in an export": func(t *testing.T, s *clitest.Served) {
			got := s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("open", "CREATED", 3*clitest.Day), "--as-of=now", "--apply", "--close-missing=CANCELLED")
			require.Zero(t, got.Code, got.Stdout+got.Stderr)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := clitest.ServeWithCloser(t, "1")
			ended := clitest.Event("ended", "DELIVERED", 5*clitest.Day)
			ended.Ago = 3 * clitest.Day
			clitest.Send(t, s.Address, ended, clitest.OldEvent("open", "CREATED", 3*clitest.Day), clitest.OldEvent("stuck", "PICKED_UP", 3*clitest.Day))
			s.AwaitTally(t, clitest.Tally{Live: 2})

			closeIt(t, s)

			s.AwaitTally(t, clitest.Tally{Live: 1, Cancelled: 1})
			code, body := s.AsCloser(t, "GET", "deliveries/ended", "")
			require.Equal(t, http.StatusOK, code, body)
		})
	}
}

func TestClosingOnATopicThatRejectsOldTimestamps(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := kafkatest.Start(t)
	s := clitest.ServeAt(t, broker.ListenAddrs()[0], "1")
	clitest.Send(t, s.Address, clitest.OldEvent("a", "PICKED_UP", 10*clitest.Day), clitest.OldEvent("b", "PICKED_UP", 10*clitest.Day), clitest.OldEvent("c", "DELIVERED", 10*clitest.Day))
	s.AwaitTally(t, clitest.Tally{Live: 2, Delivered: 1})
	rejected := make(chan struct{}, 1)
	broker.ControlKey(int16(kmsg.Produce), func(r kmsg.Request) (kmsg.Response, error, bool) {
		request := r.(*kmsg.ProduceRequest)
		var batch kmsg.RecordBatch
		topic := request.Topics[0]
		readable := batch.ReadFrom(topic.Partitions[0].Records) == nil
		if !readable || time.Since(time.UnixMilli(batch.FirstTimestamp)) < clitest.Day {
			return nil, nil, false
		}
		rejected <- struct{}{}
		response := request.ResponseKind().(*kmsg.ProduceResponse)
		response.Topics = []kmsg.ProduceResponseTopic{{Topic: topic.Topic, Partitions: []kmsg.ProduceResponseTopicPartition{
			{ErrorCode: int16(sarama.ErrInvalidTimestamp)},
		}}}
		return response, nil, true
	})

	s.CloseByCommand(t, "a")

	require.Len(t, rejected, 1)
	s.AwaitTally(t, clitest.Tally{Live: 1, Delivered: 1, Cancelled: 1})
}

// docs/reference/personal-data.md promises that delivery IDs are not logged at the default level.
func TestAClosingIsLoggedByItsPosition(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens")
	clitest.WriteFile(t, tokens, "closer night desk write,close\n")
	s := &clitest.Served{Address: kafkatest.StartBroker(t), HTTP: clitest.FreeAddress(t), Admin: clitest.FreeAddress(t)}
	s.Broker = "--kafka-brokers=" + s.Address
	require.Zero(t, clitest.Invoke(t, "topics", "create", s.Broker, "--partitions=1", "--replication-factor=1").Code)
	_, log, _ := clitest.Logged(t, "serve", s.Broker, "--allow-unsafe", "--instance-id=one", "--log-format=json", "--api-token-file="+tokens,
		"--state-dir="+t.TempDir(), "--http-address="+s.HTTP, "--admin-address="+s.Admin)
	clitest.AwaitReady(t, s.Admin)
	clitest.Send(t, s.Address, clitest.Event("D-1", "CREATED", time.Hour))
	s.AwaitTally(t, clitest.Tally{Live: 1})

	closeByAPI(t, s, "D-1")

	var entry map[string]any
	for line := range strings.Lines(log.String()) {
		if strings.Contains(line, "closed a delivery by hand") {
			require.NoError(t, json.Unmarshal([]byte(line), &entry))
		}
	}
	delete(entry, "time")
	require.Equal(t, map[string]any{"level": "INFO", "msg": "closed a delivery by hand", "position": "0:2", "status": "CANCELLED", "by": "night desk"}, entry)
}

// A connector is down for 60 hours while another producer keeps sending, and somebody closes what looks stuck.
func TestClosingDuringAnOutageKeepsTheBacklogExact(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.OldEvent("stuck", "PICKED_UP", 61*time.Hour), clitest.OldEvent("open", "PICKED_UP", 60*time.Hour), clitest.OldEvent("other", "DELIVERED", 30*time.Hour))
	s.EvictUntilToday(t, "other")

	s.CloseByCommand(t, "stuck")
	clitest.Send(t, s.Address, clitest.Event("new", "CREATED", 59*time.Hour), clitest.Event("open", "DELIVERED", 58*time.Hour), clitest.Event("other", "PICKED_UP", 31*time.Hour))

	s.AwaitCounts(t, map[string]int{"CREATED": 2, "CANCELLED": 1})
	require.Empty(t, s.DeadLetters(t))
	got := clitest.Invoke(t, "close", s.Broker, "other", "nobody", "--status=CANCELLED", "--reason=x")
	require.Equal(t, 1, got.Code)
	require.Equal(t, "other: not changed; it is already closed as DELIVERED\nnobody: not found; it was never seen, or ended so long ago that the table has forgotten it\n", got.Stdout)
	require.Equal(t, clitest.Outcome{Stdout: "other: already DELIVERED\n"}, clitest.Invoke(t, "close", s.Broker, "other", "--status=DELIVERED", "--reason=x"))
}

func TestCloseByCommand(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "2")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", time.Hour), clitest.Event("b,c", "PICKED_UP", time.Hour), clitest.Event("d", "ASSIGNED", time.Hour),
		clitest.Event("done", "DELIVERED", time.Hour))
	closing := []string{"close", s.Broker, "--status=cancelled", "--reason=duplicate order", "--by=night desk"}

	got := clitest.Invoke(t, append(closing, "a", "--dry-run")...)
	require.Equal(t, clitest.Outcome{Stdout: "a: would be closed as CANCELLED; it is CREATED\n"}, got)
	got = clitest.InvokeWithInput(t, "\ufeffdelivery_id\r\n\"b,c\"\r\n\r\n a \r\n", closing...)
	require.Equal(t, clitest.Outcome{Stdout: "b,c: closed as CANCELLED\na: closed as CANCELLED\n"}, got)
	s.AwaitCounts(t, map[string]int{"ASSIGNED": 1, "DELIVERED": 1, "CANCELLED": 2})

	require.Equal(t, 0, clitest.InvokeWithInput(t, "", closing...).Code)
	got = clitest.Invoke(t, append(closing, "b,c", "done", "nobody")...)
	require.Equal(t, 1, got.Code)
	require.Equal(t, "b,c: already CANCELLED\ndone: not changed; it is already closed as DELIVERED\n"+
		"nobody: not found; it was never seen, or ended so long ago that the table has forgotten it\n", got.Stdout)
	got = clitest.Invoke(t, "close", "d", s.Broker, "--status=ABANDONED", "--reason=x")
	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "DELIVERED, CANCELLED, RETURNED, FAILED")

	clitest.Send(t, s.Address, clitest.Event("a", "DELIVERING", 0))
	s.AwaitCounts(t, map[string]int{"ASSIGNED": 1, "DELIVERING": 1, "DELIVERED": 1, "CANCELLED": 1})
}

func TestCloseByAPINeedsItsOwnPermission(t *testing.T) {
	testtier.Slow(t)
	tokens := filepath.Join(t.TempDir(), "tokens")
	clitest.WriteFile(t, tokens, "writer day desk write\ncloser night desk write,close\n")
	s := clitest.ServeFor(t, "2", "--api-token-file="+tokens)
	clitest.Send(t, s.Address, clitest.Event("a/1", "CREATED", time.Hour), clitest.Event("done", "DELIVERED", time.Hour))
	request := func(method, path, token, body string) (int, map[string]any) {
		r, err := http.NewRequestWithContext(t.Context(), method, "http://"+s.HTTP+"/v1/"+path, strings.NewReader(body))
		require.NoError(t, err)
		r.Header.Set("Authorization", "Bearer "+token)
		r.Close = true
		response, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		defer func() { require.NoError(t, response.Body.Close()) }()
		var object map[string]any
		require.NoError(t, json.NewDecoder(response.Body).Decode(&object))
		return response.StatusCode, object
	}
	clitest.Eventually(t, "the events are counted", func() (string, bool) {
		_, counts := request("GET", "counts", "writer", "")
		text := fmt.Sprint(counts)
		return text, strings.Contains(text, "CREATED:1") && strings.Contains(text, "DELIVERED:1") && strings.Contains(text, "stale:false")
	})
	const body = `{"status":"CANCELLED","reason":"<b>duplicate</b>"}`

	code, _ := request("PUT", "deliveries/a%2F1/closed", "writer", body)
	require.Equal(t, http.StatusForbidden, code)
	code, _ = request("PUT", "deliveries/done/closed", "closer", body)
	require.Equal(t, http.StatusConflict, code)
	for range 2 {
		code, closed := request("PUT", "deliveries/a%2F1/closed", "closer", body)
		require.Equal(t, http.StatusOK, code, closed)
		require.Subset(t, closed["correction"], map[string]any{"kind": "close", "by": "night desk", "reason": "<b>duplicate</b>"})
	}
	_, counts := request("GET", "counts", "writer", "")
	require.Equal(t, 0.0, counts["live"])
}
