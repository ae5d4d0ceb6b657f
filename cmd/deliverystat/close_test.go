package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/codecs"
)

// serveVersion serves a table of a semantics version. The token "closer" may close deliveries.
func serveVersion(t *testing.T, version codecs.Rules, partitions int32, flags ...string) *served {
	t.Helper()
	tokens := filepath.Join(t.TempDir(), "tokens")
	write(t, tokens, "closer night desk write,close\n")
	return serveAt(t, tableOfVersion(t, version, partitions, flags...), fmt.Sprint(partitions), append(flags, "--api-token-file="+tokens)...)
}

// tableOfVersion returns the address of a broker with an empty table of a semantics version.
func tableOfVersion(t *testing.T, version codecs.Rules, partitions int32, flags ...string) string {
	t.Helper()
	s := serveFor(t, fmt.Sprint(partitions), flags...)
	require.Zero(t, s.stop().code)
	config := sarama.NewConfig()
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	client, err := sarama.NewClient([]string{s.address}, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	producer, err := sarama.NewSyncProducerFromClient(client)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	for p := range partitions {
		row := lastCheckpointRow(t, client, p)
		row.Settings = slices.DeleteFunc(row.Settings, func(s codecs.Setting) bool { return s.Name == "rules" })
		if version < codecs.Rules4 {
			row.Settings = slices.DeleteFunc(row.Settings, func(s codecs.Setting) bool { return s.Name == "remember-endings" })
			row.Endings = codecs.Endings{}
			// With the marker of its endings, the table would look as if a rollback had lost them.
			_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: "delivery-endings", Partition: p, Key: sarama.StringEncoder(codecs.ProgressKey)})
			require.NoError(t, err)
		}
		if version > codecs.Rules1 {
			row.Settings = append(row.Settings, codecs.Setting{Name: "rules", Value: strconv.Itoa(int(version))})
		}
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{
			Topic: "latest-delivery-table", Partition: p,
			Key: sarama.StringEncoder(codecs.ProgressKey), Value: sarama.ByteEncoder(codecs.AppendProgress(nil, row)),
		})
		require.NoError(t, err)
	}
	return s.address
}

func (s *served) asCloser(t *testing.T, method, path, body string) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, "http://"+s.http+"/v1/"+path, strings.NewReader(body))
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer closer")
	r.Close = true
	response, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer func() { require.NoError(t, response.Body.Close()) }()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, string(text)
}

// tally is the part of the counts that closing a delivery may or may not change.
type tally struct{ live, delivered, cancelled, abandoned int }

// awaitTally waits until the counts are current and as given, and returns their event time.
func (s *served) awaitTally(t *testing.T, want tally) (eventTime string) {
	t.Helper()
	eventually(t, fmt.Sprintf("the counts are %+v", want), func() (string, bool) {
		var counts struct {
			Live   int
			Closed map[string]int
			AsOf   struct {
				EventTime string `json:"event_time"`
				Lag       int    `json:"lag_records"`
				Stale     bool
			} `json:"as_of"`
		}
		_, body := s.asCloser(t, "GET", "counts", "")
		require.NoError(t, json.Unmarshal([]byte(body), &counts))
		got := tally{counts.Live, counts.Closed["DELIVERED"], counts.Closed["CANCELLED"], counts.Closed["ABANDONED"]}
		eventTime = counts.AsOf.EventTime
		return body, got == want && counts.AsOf.Lag == 0 && !counts.AsOf.Stale
	})
	return eventTime
}

func (s *served) closeByCommand(t *testing.T, id string) {
	t.Helper()
	got := invoke(t, "close", s.broker, id, "--status=CANCELLED", "--reason=duplicate")
	require.Equal(t, outcome{0, id + ": closed as CANCELLED\n", ""}, got)
}

func (s *served) closeByAPI(t *testing.T, id string) {
	t.Helper()
	began := time.Now().Add(-time.Second)
	code, body := s.asCloser(t, "PUT", "deliveries/"+id+"/closed", `{"status":"CANCELLED","reason":"duplicate"}`)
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
	t.Parallel()
	for version := codecs.Rules1; version <= codecs.LatestRules; version++ {
		t.Run(fmt.Sprint("semantics version ", version), func(t *testing.T) {
			t.Parallel()
			s := serveVersion(t, version, 4)
			var events []sent
			for i := range 1000 {
				status := "PICKED_UP"
				if i >= 800 {
					status = "DELIVERED"
				}
				events = append(events, event(fmt.Sprint("D-", i), status, 10*day))
			}
			send(t, s.address, events...)
			before := s.awaitTally(t, tally{live: 800, delivered: 200})

			s.closeByAPI(t, "D-7")
			require.Equal(t, before, s.awaitTally(t, tally{live: 799, delivered: 200, cancelled: 1}))

			s.closeByCommand(t, "D-8")
			require.Equal(t, before, s.awaitTally(t, tally{live: 798, delivered: 200, cancelled: 2}))
		})
	}
}

// The event that closes it has the same time as the last one, and that may have sequence 0.
func TestTheNewestDeliveryCanBeClosedInSequenceOrder(t *testing.T) {
	t.Parallel()
	for version := codecs.Rules1; version <= codecs.LatestRules; version++ {
		t.Run(fmt.Sprint("semantics version ", version), func(t *testing.T) {
			t.Parallel()
			s := serveVersion(t, version, 1, "--order-by=sequence")
			at := time.Now().Add(-3 * day).UTC().Format(time.RFC3339)
			for i, sequence := range []int{0, 0, 7, 7} {
				id := fmt.Sprint("D-", i)
				send(t, s.address, sent{key: id, value: fmt.Sprintf(`{"delivery_id":%q,"status":"PICKED_UP","occurred_at":%q,"sequence":%d}`, id, at, sequence)})
			}
			before := s.awaitTally(t, tally{live: 4})

			s.closeByAPI(t, "D-0")
			s.closeByCommand(t, "D-1")
			s.closeByAPI(t, "D-2")
			s.closeByCommand(t, "D-3")

			require.Equal(t, before, s.awaitTally(t, tally{cancelled: 4}))
		})
	}
}

func TestAnAbandonedDeliveryCanBeClosedWhileTheFeedIsBehind(t *testing.T) {
	t.Parallel()
	s := serveVersion(t, codecs.LatestRules, 1)
	send(t, s.address, old("a", "PICKED_UP", 17*day+time.Hour), old("b", "PICKED_UP", 17*day+time.Hour), old("c", "CREATED", 10*day))
	s.awaitTally(t, tally{live: 1, abandoned: 2})

	s.closeByAPI(t, "a")
	s.closeByCommand(t, "b")

	s.awaitTally(t, tally{live: 1, cancelled: 2})
}

func TestClosingDuringAnOutageDoesNotMakeTheBacklogLate(t *testing.T) {
	t.Parallel()
	s := serveVersion(t, codecs.LatestRules, 1)
	send(t, s.address, old("first", "DELIVERED", 5*day), old("stuck", "PICKED_UP", 61*time.Hour), old("open", "PICKED_UP", 60*time.Hour))
	s.awaitTally(t, tally{live: 2})

	s.closeByCommand(t, "stuck")
	send(t, s.address, event("open", "DELIVERED", 58*time.Hour), event("new", "CREATED", 59*time.Hour))

	s.awaitTally(t, tally{live: 1, delivered: 1, cancelled: 1})
}

// While the timestamps of its records span less than the allowed lateness, a partition may be
// receiving a snapshot in random order, and evicts nothing.
func TestClosingDoesNotStartEviction(t *testing.T) {
	t.Parallel()
	for name, closeIt := range map[string]func(*testing.T, *served){
		"command": func(t *testing.T, s *served) { s.closeByCommand(t, "stuck") },
		"API":     func(t *testing.T, s *served) { s.closeByAPI(t, "stuck") },
		"missing in an export": func(t *testing.T, s *served) {
			got := s.reconcile(t, exportHeader+exported("open", "CREATED", 3*day), "--as-of=now", "--apply", "--close-missing=CANCELLED")
			require.Zero(t, got.code, got.stdout+got.stderr)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := serveVersion(t, codecs.LatestRules, 1)
			ended := event("ended", "DELIVERED", 5*day)
			ended.ago = 3 * day
			send(t, s.address, ended, old("open", "CREATED", 3*day), old("stuck", "PICKED_UP", 3*day))
			s.awaitTally(t, tally{live: 2})

			closeIt(t, s)

			s.awaitTally(t, tally{live: 1, cancelled: 1})
			code, body := s.asCloser(t, "GET", "deliveries/ended", "")
			require.Equal(t, http.StatusOK, code, body)
		})
	}
}

func TestClosingOnATopicThatRejectsOldTimestamps(t *testing.T) {
	t.Parallel()
	broker, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	s := serveAt(t, broker.ListenAddrs()[0], "1")
	send(t, s.address, old("a", "PICKED_UP", 10*day), old("b", "PICKED_UP", 10*day), old("c", "DELIVERED", 10*day))
	s.awaitTally(t, tally{live: 2, delivered: 1})
	rejected := make(chan struct{}, 1)
	broker.ControlKey(int16(kmsg.Produce), func(r kmsg.Request) (kmsg.Response, error, bool) {
		request := r.(*kmsg.ProduceRequest)
		var batch kmsg.RecordBatch
		topic := request.Topics[0]
		readable := batch.ReadFrom(topic.Partitions[0].Records) == nil
		if !readable || time.Since(time.UnixMilli(batch.FirstTimestamp)) < day {
			return nil, nil, false
		}
		rejected <- struct{}{}
		response := request.ResponseKind().(*kmsg.ProduceResponse)
		response.Topics = []kmsg.ProduceResponseTopic{{Topic: topic.Topic, Partitions: []kmsg.ProduceResponseTopicPartition{
			{ErrorCode: int16(sarama.ErrInvalidTimestamp)},
		}}}
		return response, nil, true
	})

	s.closeByCommand(t, "a")

	require.Len(t, rejected, 1)
	s.awaitTally(t, tally{live: 1, delivered: 1, cancelled: 1})
}

// SECURITY.md promises that delivery IDs are not logged at the default level.
func TestAClosingIsLoggedByItsPosition(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens")
	write(t, tokens, "closer night desk write,close\n")
	s := &served{address: startBroker(t), http: freeAddress(t), admin: freeAddress(t)}
	s.broker = "--kafka-brokers=" + s.address
	require.Zero(t, invoke(t, "topics", "create", s.broker, "--partitions=1", "--replication-factor=1").code)
	_, log, _ := logged(t, "serve", s.broker, "--allow-unsafe", "--instance-id=one", "--log-format=json", "--api-token-file="+tokens,
		"--state-dir="+t.TempDir(), "--http-address="+s.http, "--admin-address="+s.admin)
	awaitReady(t, s.admin)
	send(t, s.address, event("D-1", "CREATED", time.Hour))
	s.awaitTally(t, tally{live: 1})

	s.closeByAPI(t, "D-1")

	var entry map[string]any
	for line := range strings.Lines(log.String()) {
		if strings.Contains(line, "closed a delivery by hand") {
			require.NoError(t, json.Unmarshal([]byte(line), &entry))
		}
	}
	delete(entry, "time")
	require.Equal(t, map[string]any{"level": "INFO", "msg": "closed a delivery by hand", "position": "0:2", "status": "CANCELLED", "by": "night desk"}, entry)
}
