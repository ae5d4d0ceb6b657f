package reread_test

import (
	"encoding/binary"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// shop is a deployment with the source orders, whose profile a test can change.
type shop struct {
	*clitest.Served
	t       *testing.T
	client  sarama.Client
	profile string
	flags   []string // of serve and reread

	serveFlags []string
}

func newShop(t *testing.T, partitions int32, event string, serveFlags ...string) *shop {
	t.Helper()
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "orders", partitions, nil)
	s := &shop{t: t, client: kafkatest.ClientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml"), serveFlags: serveFlags}
	s.flags = []string{"--sources=orders=" + s.profile}
	s.setProfile(event)
	s.Served = clitest.ServeAt(t, address, "2", slices.Concat(s.flags, serveFlags)...)
	return s
}

// newInputShop is a deployment without sources, which rejects events with the wrong key or partition.
func newInputShop(t *testing.T, partitions string) *shop {
	t.Helper()
	s := &shop{t: t, Served: clitest.ServeUsersInput(t, partitions), flags: []string{clitest.UsersInputFlag}}
	s.client = kafkatest.ClientOf(t, s.Address)
	return s
}

func (s *shop) setProfile(event string) {
	clitest.WriteFile(s.t, s.profile, "name: orders\nevent: "+event+"\n")
}

// restart stops the service, calls meanwhile, and starts it again.
func (s *shop) restart(meanwhile func()) {
	s.t.Helper()
	require.Zero(s.t, s.Stop().Code)
	left := clitest.Invoke(s.t, slices.Concat([]string{"leave", "--instance-id=one", s.Broker}, s.flags[:min(1, len(s.flags))])...)
	require.Zero(s.t, left.Code, left.Stderr)
	meanwhile()
	s.Served = clitest.ServeAt(s.t, s.Address, "2", slices.Concat(s.flags, s.serveFlags)...)
}

func (s *shop) reread(args ...string) clitest.Outcome {
	s.t.Helper()
	return clitest.Invoke(s.t, slices.Concat([]string{"reread", s.Broker}, s.flags, args)...)
}

// repair runs the reread that the first warning prints.
func (s *shop) repair(counts gjson.Result) clitest.Outcome {
	s.t.Helper()
	command := regexp.MustCompile(`deliverystat reread( orders)?[.,]?( |$)`).FindStringSubmatch(counts.Get("warnings.0.detail").String())
	require.NotNil(s.t, command, counts.Raw)
	return s.reread(strings.Fields(command[1])...)
}

// awaitState waits for a current response with those numbers, and the reasons of its warnings.
func (s *shop) awaitState(live, rejected int64, warnings ...string) (counts gjson.Result) {
	s.t.Helper()
	clitest.Eventually(s.t, fmt.Sprintf("%d live, %d rejected, warnings %v", live, rejected, warnings), func() (string, bool) {
		_, body := clitest.Get(s.t, "http://"+s.HTTP+"/v1/counts")
		counts = gjson.Parse(body)
		var got []string
		for _, w := range counts.Get("warnings").Array() {
			got = append(got, w.Get("type").String()+"/"+w.Get("reason").String())
		}
		return body, counts.Get("live").Int() == live && counts.Get("as_of.rejected_events").Int() == rejected && slices.Equal(got, warnings) &&
			counts.Get("as_of.lag_records").Raw == "0" && !counts.Get("as_of.stale").Bool()
	})
	return counts
}

func (s *shop) ends(topic string) (ends []int64) {
	s.t.Helper()
	partitions, err := s.client.Partitions(topic)
	require.NoError(s.t, err)
	for p := range int32(len(partitions)) {
		end, err := s.client.GetOffset(topic, p, sarama.OffsetNewest)
		require.NoError(s.t, err)
		ends = append(ends, end)
	}
	return ends
}

// skipAll resets a consumer group to the end of its topic.
func (s *shop) skipAll(group, topic string) {
	s.t.Helper()
	request := &sarama.OffsetCommitRequest{Version: 2, ConsumerGroup: group, ConsumerGroupGeneration: -1, RetentionTime: -1}
	for p, end := range s.ends(topic) {
		request.AddBlock(topic, int32(p), end, 0, "")
	}
	coordinator, err := s.client.Coordinator(group)
	require.NoError(s.t, err)
	response, err := coordinator.CommitOffset(request)
	require.NoError(s.t, err)
	for _, code := range response.Errors[topic] {
		require.Equal(s.t, sarama.ErrNoError, code)
	}
}

// deleteAll deletes the records of a topic, as retention would.
func (s *shop) deleteAll(topic string) {
	s.t.Helper()
	offsets := map[int32]int64{}
	for p, end := range s.ends(topic) {
		offsets[int32(p)] = end
	}
	admin, err := sarama.NewClusterAdminFromClient(s.client)
	require.NoError(s.t, err)
	require.NoError(s.t, admin.DeleteRecords(topic, offsets))
}

// created returns the first events of n deliveries, whose status is in the given field.
func created(prefix, field string, n int) (all []clitest.Record) {
	for i := range n {
		r := clitest.Event(fmt.Sprint(prefix, i), "CREATED", time.Minute)
		r.Value = strings.Replace(r.Value, `"status"`, `"`+field+`"`, 1)
		all = append(all, r)
	}
	return all
}

const (
	oldField   = "{delivery_id: delivery_id, occurred_at: occurred_at, status: status}"
	bothFields = "{delivery_id: delivery_id, occurred_at: occurred_at, status: [status, phase]}"
)

func TestRereadCountsTheEventsOfARenamedField(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 3, oldField)
	newest := aged("N", "phase", "CREATED", 0)
	clitest.SendTo(t, s.Address, "orders", slices.Concat(created("A", "status", 10), created("B", "phase", 19), []clitest.Record{newest})...)
	counts := s.awaitState(10, 20, "events_refused/missing_field")
	source, input, deadLetters := s.ends("orders"), s.ends("delivery-events"), s.ends("delivery-events-dead-letter")

	s.setProfile(bothFields)
	early := s.repair(counts)
	require.Equal(t, 2, early.Code)
	require.Contains(t, early.Stderr, "differ from those of the running processors (sources: orders)")
	dry := s.reread("--dry-run")
	require.Zero(t, dry.Code, dry.Stderr)
	require.Contains(t, dry.Stdout, "orders: read 30 records and 0 dead letters, would publish 20 events to delivery-events\n")
	require.Contains(t, dry.Stdout, "would correct 20 deliveries. First restart all processors with this profile.\n\nFor example:\n  B0: not counted -> CREATED\n")
	require.Contains(t, dry.Stdout, "would settle 20 rejected events, for which no warning remains\nnote: without --dry-run, this would be refused")
	require.Equal(t, input, s.ends("delivery-events"))

	s.restart(func() {})
	s.awaitState(10, 20, "events_refused/missing_field", profileChanged)
	for _, settled := range []int{20, 0} {
		got := s.repair(counts)
		require.Zero(t, got.Code, got.Stderr)
		require.Regexp(t, fmt.Sprintf("(?s)^This run has corrected %d deliveries.\n.*orders: read 30 records and 0 dead letters, published %[1]d events to delivery-events\n"+
			".*%s$", settled, settledLine(settled)), got.Stdout)
		after := s.awaitState(30, 0)
		require.WithinDuration(t, gjson.Get(newest.Value, "occurred_at").Time(), after.Get("as_of.sources.0.event_time").Time(), time.Millisecond)
	}
	_, metrics := clitest.Get(t, "http://"+s.Admin+"/metrics")
	for _, line := range []string{`events_total{result="reread"} 20`, `events_total{result="applied"} 0`, `event_delay_seconds_count 0`} {
		require.Contains(t, metrics, "deliverystat_"+line+"\n", "since the restart")
	}
	require.Equal(t, source, s.ends("orders"))
	require.Equal(t, deadLetters, s.ends("delivery-events-dead-letter"))

	clitest.SendTo(t, s.Address, "orders", created("C", "phase", 10)...)
	s.awaitState(40, 0) // the chain of source checkpoints is intact
	verified := clitest.Invoke(t, slices.Concat([]string{"verify", "--from=events", s.Broker}, s.flags)...)
	require.Zero(t, verified.Code, verified.Stdout+verified.Stderr)
}

func TestRereadLeavesInvalidEventsOutstandingOnce(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, oldField)
	list := clitest.Record{Value: "[" + created("L", "phase", 1)[0].Value + "," + created("M", "state", 1)[0].Value + "]"}
	clitest.SendTo(t, s.Address, "orders", slices.Concat(created("A", "phase", 5), created("B", "state", 3), []clitest.Record{list})...)
	s.awaitState(0, 10, "events_refused/missing_field")
	s.restart(func() { s.setProfile(bothFields) })

	var got clitest.Outcome
	for _, published := range []string{"6", "0"} {
		got = s.reread()
		require.Equal(t, 1, got.Code)
		require.Contains(t, got.Stdout, "published "+published+" events to delivery-events\n  4 still invalid (missing_field), first at partition 0 offset 5: ")
		require.Contains(t, got.Stderr, "4 events are still invalid, 4 rejected events stay outstanding")
		s.awaitState(6, 4, "events_refused/missing_field")
		require.Len(t, s.DeadLetters(t, "--output=json"), 10)
	}

	_, advice, found := strings.Cut(got.Stderr, "so then run deliverystat ")
	require.True(t, found, got.Stderr)
	got = clitest.Invoke(t, slices.Concat(strings.Fields(advice), []string{s.Broker}, s.flags)...)
	require.Zero(t, got.Code, got.Stderr)
	s.awaitState(6, 4)
}

func TestRereadNeedsEitherTheRecordOrItsDeadLetter(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for deleted, read := range map[string]string{"orders": "read 5 records and 20 dead letters", "delivery-events-dead-letter": "read 25 records and 0 dead letters"} {
		t.Run(deleted, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 2, oldField)
			clitest.SendTo(t, s.Address, "orders", created("A", "phase", 20)...)
			s.awaitState(0, 20, "events_refused/missing_field")
			s.deleteAll(deleted)
			clitest.SendTo(t, s.Address, "orders", created("B", "phase", 5)...)
			s.awaitState(0, 25, "events_refused/missing_field")
			s.restart(func() { s.setProfile(bothFields) })

			got := s.reread("orders")

			require.Zero(t, got.Code, got.Stderr)
			require.Contains(t, got.Stdout, read+", published 25 events")
			s.awaitState(25, 0)
		})
	}
}

func TestRereadSinceSettlesOnlyWhatItCovers(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, oldField)
	earlier := created("A", "phase", 4)
	for i := range earlier {
		earlier[i].Ago = 5 * time.Minute
	}
	clitest.SendTo(t, s.Address, "orders", slices.Concat(earlier, created("B", "phase", 6))...)
	s.awaitState(0, 10, "events_refused/missing_field")
	s.restart(func() { s.setProfile(bothFields) })

	got := s.reread("orders", "--since=3m")

	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "settled 6 rejected events")
	s.awaitState(6, 4, "events_refused/missing_field", profileChanged)
}

func TestRereadRepairsAnOffsetReset(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, oldField)
	clitest.SendTo(t, s.Address, "orders", created("A", "status", 5)...)
	s.awaitState(5, 0)
	s.restart(func() {
		clitest.SendTo(t, s.Address, "orders", slices.Concat(created("B", "status", 7), created("C", "phase", 1), created("D", "status", 2))...)
		s.skipAll("normalize-orders", "orders")
	})
	counts := s.awaitState(5, 0, "events_skipped/offset_reset")

	partly := s.repair(counts)
	require.Equal(t, 1, partly.Code)
	require.Contains(t, partly.Stdout, "settled up to 9 skipped records")
	counts = s.awaitState(14, 0, "events_skipped/offset_reset")
	require.EqualValues(t, 1, counts.Get("warnings.0.count").Int())

	s.restart(func() { s.setProfile(bothFields) })
	require.Zero(t, s.repair(counts).Code)
	s.awaitState(15, 0)
}

// The skipped records of the input carry the rejections and checkpoints of the source.
func TestRereadOfASkippedInputLosesNoBookkeeping(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, oldField)
	clitest.SendTo(t, s.Address, "orders", created("A", "status", 6)...)
	s.awaitState(6, 0)
	send := func(p int32, key, value []byte, headers ...kafka.Header) {
		config := sarama.NewConfig()
		config.Producer.Partitioner, config.Producer.Return.Successes = sarama.NewManualPartitioner, true
		producer, err := sarama.NewSyncProducer([]string{s.Address}, config)
		require.NoError(t, err)
		defer func() { require.NoError(t, producer.Close()) }()
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{
			Topic: "delivery-events", Partition: p, Key: sarama.ByteEncoder(key), Value: sarama.ByteEncoder(value), Headers: headers,
		})
		require.NoError(t, err)
	}
	orders, err := kafka.DescribeTopic(s.client, "orders")
	require.NoError(t, err)
	checkpoint := func(previous, next int64) kafka.Header {
		return kafka.Header{Key: []byte(records.HeaderSourceCheckpoint), Value: stored.AppendSourceCheckpoint(nil, &model.SourceCheckpoint{
			Source: "orders", TopicID: orders.ID, PartitionCount: 1, Previous: previous, Next: next,
		})}
	}
	now, p := time.Now().UnixMilli(), kafka.Murmur2.Partition([]byte("S"), 2)
	s.restart(func() {
		send(p, []byte("S"), []byte(clitest.Event("S", "CREATED", time.Minute).Value), kafka.Header{Key: []byte(records.HeaderSourceReport), Value: stored.AppendReport(nil, &model.Report{
			Series: []model.Series{{ID: 1, Source: "orders", Reason: model.Unreadable, Day: now / 86_400_000, At: now, Count: 2}},
		})}, checkpoint(0, 50))
		s.skipAll("latest-delivery", "delivery-events")
	})

	got := s.repair(s.awaitState(6, 0, "events_skipped/offset_reset"))

	require.Contains(t, got.Stdout, "delivery-events: read 1 records and 0 dead letters, published 1 events")
	require.Equal(t, 1, got.Code, "the rejected events of the skipped report")
	s.awaitState(7, 2)
	send(p, []byte("S"), []byte(clitest.Event("S", "CANCELLED", 0).Value), checkpoint(50, 51))
	s.awaitState(6, 2)
}

func TestRereadCountsIgnoredEvents(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, "{only: {status: [DELIVERED]}}")
	clitest.SendTo(t, s.Address, "orders", created("A", "status", 5)...)
	counts := s.awaitState(0, 0, "events_ignored/")
	s.restart(func() { s.setProfile(oldField) })

	require.Zero(t, s.repair(counts).Code)

	s.awaitState(5, 0)
}

// The record of a dead letter is gone, and another one has its offset.
func TestRereadTakesTheRecordsOfAFormerTopicFromTheDeadLetters(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, oldField)
	clitest.SendTo(t, s.Address, "orders", slices.Concat(created("A", "phase", 4), created("B", "status", 1))...)
	s.awaitState(1, 4, "events_refused/missing_field")
	s.restart(func() {
		admin, err := sarama.NewClusterAdminFromClient(s.client)
		require.NoError(t, err)
		require.NoError(t, admin.DeleteTopic("orders"))
		kafkatest.MakeTopic(t, s.Address, "orders", 1, nil)
		clitest.SendTo(t, s.Address, "orders", created("C", "phase", 6)...)
		s.setProfile(bothFields)
	})
	s.awaitState(7, 4, "events_refused/missing_field", profileChanged, "events_lost/topic_replaced")

	got := s.reread()

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "read 6 records and 4 dead letters, published 4 events")
	s.awaitState(11, 0, inDoubt, "events_lost/topic_replaced") // the record of B0 is gone
}

func TestRereadWithoutSourcesCorrectsKeysAndPartitions(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newInputShop(t, "2")
	misplaced := map[string]string{}
	for _, r := range created("A", "status", 20) {
		if key := []byte(r.Key); kafka.CRC32.Partition(key, 2) != kafka.Murmur2.Partition(key, 2) && len(misplaced) < 4 {
			misplaced[r.Key] = r.Value
		}
	}
	clitest.SendBy(t, s.Address, s.Input, kafka.CRC32, misplaced)
	byOrder := created("B", "status", 3)
	for i := range byOrder {
		byOrder[i].Key = fmt.Sprint("order-", i)
	}
	clitest.SendTo(t, s.Address, s.Input, slices.Concat(byOrder, created("C", "status", 10))...)
	counts := s.awaitState(10, 7, "events_refused/key_mismatch", "events_refused/wrong_partition", "events_misplaced/key_mismatch", "events_misplaced/wrong_partition")

	for _, n := range []int{7, 0} {
		got := s.repair(counts)
		require.Zero(t, got.Code, got.Stderr)
		require.Regexp(t, fmt.Sprintf("(?s)\nparcels: read 17 records and 0 dead letters, published %d events to parcels\n"+
			".*%s$", n, settledLine(n)), got.Stdout)
		s.awaitState(17, 0)
	}
	require.Contains(t, s.reread(s.Input).Stdout, "read 17 records and 0 dead letters, published 0 events")
	s.awaitState(17, 0)
	var reports int
	for p, end := range s.ends(s.Input) {
		for r, err := range kafka.Records(t.Context(), s.client, s.Input, int32(p), 0, end) {
			if require.NoError(t, err); r.Value == nil {
				reports++
				require.EqualValues(t, p, kafka.Murmur2.Partition(r.Key, 2), "serve checks the partitioner of the input")
			}
		}
	}
	require.Positive(t, reports)
	require.Equal(t, "0 sent; skipped: 7 already replayed\n", clitest.Invoke(t, "dead-letters", "replay", s.Broker, clitest.UsersInputFlag).Stdout)
}

func TestRereadUsesTheSchemaRegistry(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const row = `{"type":"record","name":"Row","fields":[{"name":"delivery_id","type":"string"},{"name":"phase","type":"string"},{"name":"occurred_at","type":"long"}]}`
	registry := srfake.New()
	t.Cleanup(registry.Close)
	registry.SeedSchema("orders-value", 1, 7, sr.Schema{Schema: row})
	s := newShop(t, 1, bothFields)
	for _, id := range []string{"A", "B", "C", "D"} {
		payload, err := avro.MustParse(row).Encode(map[string]any{"delivery_id": id, "phase": "CREATED", "occurred_at": time.Now().UnixMilli()})
		require.NoError(t, err)
		clitest.SendTo(t, s.Address, "orders", clitest.Record{Key: id, Value: string(append(binary.BigEndian.AppendUint32([]byte{0}, 7), payload...))})
		if id == "B" {
			s.awaitState(0, 2)
			s.deleteAll("orders")
		}
	}
	counts := s.awaitState(0, 4, "events_refused/unreadable")
	s.restart(func() { s.flags = append(s.flags, "--schema-registry-url="+registry.URL()) })

	got := s.repair(counts)

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "read 2 records and 2 dead letters, published 4 events")
	s.awaitState(4, 0)
}

// aged returns an event whose record is as old as the event.
func aged(id, field, status string, ago time.Duration) clitest.Record {
	r := clitest.Event(id, status, ago)
	r.Value, r.Ago = strings.Replace(r.Value, `"status"`, `"`+field+`"`, 1), ago
	return r
}

// The first event of "ended" was rejected, and the delivery has been evicted since. "lost" has no other event.
func TestRereadPublishesOnlyWhatTheTableCanCountExactly(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, remembered := range []string{"0", "720h"} {
		t.Run("endings of "+remembered, func(t *testing.T) {
			t.Parallel()
			s := newAgedShop(t, remembered, 1, 3, aged("lost", "phase", "CREATED", 80*time.Hour), aged("ended", "phase", "CREATED", 73*time.Hour),
				aged("ended", "status", "DELIVERED", 72*time.Hour), aged("recent", "phase", "CREATED", time.Hour), aged("live", "status", "CREATED", 0))

			since, all := s.reread("--since=90h"), s.reread()

			if remembered != "0" {
				require.Zero(t, since.Code, since.Stderr)
				require.Zero(t, all.Code, all.Stderr)
				s.awaitState(3, 0)
				return
			}
			require.Equal(t, 2, since.Code)
			earliest := regexp.MustCompile(`the earliest possible --since is (\S+), because the table has no endings`).FindStringSubmatch(since.Stderr)
			require.NotNil(t, earliest, since.Stderr)
			at, err := time.Parse(time.RFC3339, earliest[1])
			require.NoError(t, err)
			require.WithinDuration(t, time.Now().Add(-72*time.Hour), at, 5*time.Minute)
			require.Equal(t, 1, all.Code)
			require.Contains(t, all.Stdout, "published 2 events to delivery-events\n  2 left out: before "+earliest[1])
			require.Contains(t, all.Stderr, "run deliverystat reconcile FILE --as-of=now --repair")
			s.awaitState(3, 1) // the topic has all events of "lost", which prove that it is live
		})
	}
}

// The events of the run itself advance the eviction watermark beyond the last one.
func TestRereadCountsAnEventThatItsOwnRunWouldMakeLate(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newAgedShop(t, "0", 0, 3,
		aged("ended", "phase", "DELIVERED", 50*time.Hour), aged("live", "phase", "CREATED", 0), aged("late", "phase", "CREATED", 60*time.Hour))

	got := s.reread()

	require.Zero(t, got.Code, got.Stderr)
	s.awaitState(2, 0)
}

// newAgedShop returns a deployment whose first day is over. It has consumed the records, with those numbers of
// live deliveries and rejected events, and was then restarted with a profile that knows both fields.
// remembered is its --remember-endings.
func newAgedShop(t *testing.T, remembered string, live, rejected int64, records ...clitest.Record) *shop {
	t.Helper()
	address := clitest.Install(t)
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	s := &shop{t: t, profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.flags = []string{"--sources=orders=" + s.profile}
	clitest.Send(t, address, aged("first", "status", "CANCELLED", 100*time.Hour))
	clitest.SendTo(t, address, "orders", records...)
	for i, profile := range []string{oldField, bothFields} {
		if i > 0 {
			require.Zero(t, s.Stop().Code)
		}
		s.setProfile(profile)
		s.Served = clitest.ServeInstalled(t, address, s.flags[0], "--rejected-threshold=100", "--remember-endings="+remembered)
		s.Await(t, fmt.Sprintf(`"rejected_events":%d`, rejected))
		s.Await(t, fmt.Sprintf(`"live":%d`, live))
	}
	return s
}

// The input has had one record, two days ago: the next current one ends the period of an initial snapshot.
func TestRereadDoesNotEndTheFirstDay(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newInputShop(t, "1")
	misplaced := aged("A", "status", "CREATED", 48*time.Hour)
	misplaced.Key = "order-1"
	clitest.SendTo(t, s.Address, s.Input, misplaced)
	s.awaitState(0, 1, "events_misplaced/key_mismatch")

	require.Zero(t, s.reread().Code)

	s.awaitState(1, 0)
	row := clitest.LastCheckpointRow(t, s.client, 0)
	require.Equal(t, 24*time.Hour-time.Millisecond, time.Duration(row.LastRecord-row.FirstRecord))
}

func TestRereadRefusesWrongArguments(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, oldField)
	for want, got := range map[string]clitest.Outcome{
		"parcels is neither in --sources nor the input, delivery-events": s.reread("parcels"),
		`--since: want a time in RFC 3339 or a duration`:                 s.reread("--since=noon"),
		`--since: "2999-01-01T00:00:00Z" is in the future`:               s.reread("--since=2999-01-01T00:00:00Z"),
		"differ from those of the running processors (sources: orders)":  clitest.Invoke(t, "reread", s.Broker),
	} {
		require.Equal(t, 2, got.Code, got.Stderr)
		require.Contains(t, got.Stderr, want)
	}
}

// A warning about skipped or lost records fails verify, but only its own comparison can tell whether events are missing.
func TestVerifyClaimsOnlyTheLossThatItFinds(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	counted := created("A", "status", 5)
	for name, test := range map[string]struct {
		skipped        []clitest.Record
		stdout, stderr string
	}{
		"duplicates": {counted, "No event that was compared is missing, but", "deliverystat: no event that was compared is missing from the table"},
		"new events": {created("B", "status", 2), "skipped: ", "deliverystat: events are missing from the table"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 1, oldField)
			clitest.SendTo(t, s.Address, "orders", counted...)
			s.awaitState(5, 0)
			s.restart(func() {
				clitest.SendTo(t, s.Address, "orders", test.skipped...)
				s.skipAll("normalize-orders", "orders")
			})
			counts := s.awaitState(5, 0, "events_skipped/offset_reset")
			verify := slices.Concat([]string{"verify", "--from=events", s.Broker}, s.flags)

			got := clitest.Invoke(t, verify...)

			require.Equal(t, 1, got.Code)
			require.Contains(t, got.Stdout, "warning events_skipped: ")
			require.Contains(t, got.Stdout, test.stdout)
			require.Contains(t, got.Stderr, test.stderr)

			require.Zero(t, s.repair(counts).Code)
			got = clitest.Invoke(t, verify...)
			require.Zero(t, got.Code, got.Stdout+got.Stderr)
		})
	}
}

func settledLine(rejected int) string {
	if rejected == 0 {
		return ""
	}
	return fmt.Sprintf("settled %d rejected events, for which no warning remains\n", rejected)
}
