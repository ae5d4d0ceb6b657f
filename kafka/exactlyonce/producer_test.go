package exactlyonce

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
	"deliverystat/kafka/tablestore"
)

// losing is a dialer whose connections drop the response to one kind of request, as often as losses
// says: the request takes effect, but the client does not know.
type losing struct {
	api    uint16
	losses atomic.Int32
}

func (d *losing) Dial(network, address string) (net.Conn, error) {
	c, err := net.Dial(network, address)
	return &losingConn{Conn: c, dialer: d}, err
}

type losingConn struct {
	net.Conn
	dialer *losing
	breaks atomic.Bool
}

func (c *losingConn) Write(b []byte) (int, error) {
	if binary.BigEndian.Uint16(b[4:]) == c.dialer.api && c.dialer.losses.Add(-1) >= 0 {
		c.breaks.Store(true)
	}
	return c.Conn.Write(b)
}

func (c *losingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err == nil && c.breaks.Load() {
		_ = c.Close()
		return 0, io.ErrUnexpectedEOF
	}
	return n, err
}

func emptyStore(t *testing.T) *tablestore.Copy {
	t.Helper()
	return tablestore.NewStores(t.TempDir(), time.Hour, slog.New(slog.DiscardHandler)).Get("rows", 1)
}

// Rows are written once and in order, in several batches, although some responses are lost.
func TestLostResponsesWriteNothingTwice(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	dialer := &losing{}
	cfg := w.replica(t, "one").config(slog.New(slog.DiscardHandler))
	cfg.Client.Tune = func(s *sarama.Config) { s.Net.Proxy.Enable, s.Net.Proxy.Dialer = true, dialer }
	require.NoError(t, cfg.complete())
	p, err := newProducer(t.Context(), &cfg)
	require.NoError(t, err)
	t.Cleanup(func() { p.discard(nil) })
	const rows, large = 10, batchBytes / 3
	epoch := partitionEpoch{partition: newOwnedPartition(1, 10, emptyStore(t))}
	for i := range rows {
		epoch.rows = append(epoch.rows, tablestore.Change{Key: strconv.Itoa(i), Value: make([]byte, large)})
	}
	dialer.losses.Store(3)

	offsets, err := p.commit(&transaction{epochs: []partitionEpoch{epoch}}, &sarama.ConsumerGroupMetadata{GroupID: w.Group, GenerationID: -1})

	require.NoError(t, err)
	require.Equal(t, map[topicPartition]int64{{w.table(), 1}: rows - 1}, offsets)
	require.Negative(t, dialer.losses.Load(), "all responses that were to be lost")
	reader, err := kgo.NewClient(kgo.SeedBrokers(w.brokers...), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{w.table(): {1: kgo.NewOffset().AtStart()}}))
	require.NoError(t, err)
	t.Cleanup(reader.Close)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var read []string
	wait(t, 10*time.Second, func() bool {
		reader.PollFetches(ctx).EachRecord(func(r *kgo.Record) { read = append(read, string(r.Key)) })
		return len(read) >= rows
	}, func() string { return fmt.Sprint(read) })
	require.Equal(t, []string{"0", "1", "2", "3", "4", "5", "6", "7", "8", "9"}, read)
}

// An EndTxn without a response may arrive again when the next transaction is half written, and must
// not commit that one.
func TestALateCommitDoesNotEndTheNextTransaction(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	dialer := &losing{api: 26} // EndTxn
	cfg := w.replica(t, "one").config(slog.New(slog.DiscardHandler))
	cfg.Client.Tune = func(s *sarama.Config) { s.Net.Proxy.Enable, s.Net.Proxy.Dialer = true, dialer }
	require.NoError(t, cfg.complete())
	p, err := newProducer(t.Context(), &cfg)
	require.NoError(t, err)
	t.Cleanup(func() { p.discard(nil) })
	meta := &sarama.ConsumerGroupMetadata{GroupID: w.Group, GenerationID: -1}
	epoch := partitionEpoch{partition: newOwnedPartition(1, 10, emptyStore(t)), rows: []tablestore.Change{{Key: "a", Value: []byte("1")}}}
	first := p.txn.Identity().Epoch

	for i, losses := range []int32{0, 1, 0, 0} {
		dialer.losses.Store(losses)
		offsets, err := p.commit(&transaction{epochs: []partitionEpoch{epoch}}, meta)
		require.NoError(t, err)
		require.Equal(t, map[topicPartition]int64{{w.table(), 1}: int64(2 * i)}, offsets, "behind a row and a marker each")
		require.Equal(t, i > 1, p.txn.Identity().Epoch > first, "transaction %d", i)
	}
}

// late is a dialer whose connections take each request a while later.
type late time.Duration

func (d late) Dial(network, address string) (net.Conn, error) {
	c, err := net.Dial(network, address)
	return &lateConn{c, time.Duration(d)}, err
}

type lateConn struct {
	net.Conn
	by time.Duration
}

func (c *lateConn) Write(b []byte) (int, error) {
	<-time.After(c.by)
	return c.Conn.Write(b)
}

// Brokers that need longer than a commit may take get longer.
func TestSlowBrokersGetALongerCommitTimeout(t *testing.T) {
	testtier.Slow(t)
	w := newWorld(t, fakeBroker(t))
	r := w.replica(t, "a")
	patient := r.config(slog.New(slog.DiscardHandler))
	require.NoError(t, patient.complete())
	p, err := newProducer(t.Context(), &patient) // this broker keeps the first transaction timeout that it receives
	require.NoError(t, err)
	p.discard(nil)
	stop := r.inProcess(t, func(c *Config) {
		c.CommitTimeout, c.StallAfter = 200*time.Millisecond, time.Minute
		c.Client.Tune = func(s *sarama.Config) { s.Net.Proxy.Enable, s.Net.Proxy.Dialer = true, late(40*time.Millisecond) }
	})
	w.produce(t, 1000)
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}

// repeated is a lazy value of one letter, a fifth of a batch long.
type repeated byte

func (r repeated) AppendTo(b []byte) []byte {
	return append(b, bytes.Repeat([]byte{byte(r)}, batchBytes/5)...)
}

// Each batch of lazy values is encoded into the memory of the one before.
func TestLazyValuesArriveIntact(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	cfg := w.replica(t, "one").config(slog.New(slog.DiscardHandler))
	require.NoError(t, cfg.complete())
	p, err := newProducer(t.Context(), &cfg)
	require.NoError(t, err)
	t.Cleanup(func() { p.discard(nil) })
	const letters = "abcdefghij"
	var epoch Writer
	for _, letter := range letters {
		epoch.LazyRecord(w.Totals, string(letter), repeated(letter))
	}

	_, err = p.commit(&transaction{epochs: []partitionEpoch{{records: epoch.Records}}}, &sarama.ConsumerGroupMetadata{GroupID: w.Group, GenerationID: -1})

	require.NoError(t, err)
	records := w.read(t, w.Totals)[0]
	require.Len(t, records, len(letters))
	for i, r := range records {
		require.Equal(t, repeated(letters[i]).AppendTo(nil), r.Value)
	}
}

// The coordinator expires a transactional ID that is idle for a week, such as that of a spare replica.
func TestAnExpiredTransactionalIDIsRenewed(t *testing.T) {
	for name, test := range map[string]struct {
		rows   []tablestore.Change
		first  kmsg.Key
		fenced bool
		late   bool // the transaction has begun
	}{
		"rows":                         {rows: []tablestore.Change{{Key: "a", Value: []byte("1")}}, first: kmsg.AddOffsetsToTxn},
		"in an open transaction":       {rows: []tablestore.Change{{Key: "a", Value: []byte("1")}}, first: kmsg.AddPartitionsToTxn, late: true},
		"after the rows":               {rows: []tablestore.Change{{Key: "a", Value: []byte("1")}}, first: kmsg.EndTxn, late: true},
		"offsets only":                 {first: kmsg.AddOffsetsToTxn},
		"another process has the name": {first: kmsg.AddOffsetsToTxn, fenced: true},
	} {
		t.Run(name, func(t *testing.T) {
			broker := kafkatest.Start(t)
			w := newWorld(t, broker.ListenAddrs())
			cfg := w.replica(t, "one").config(slog.New(slog.DiscardHandler))
			require.NoError(t, cfg.complete())
			p, err := newProducer(t.Context(), &cfg)
			require.NoError(t, err)
			t.Cleanup(func() { p.discard(nil) })
			broker.ControlKey(test.first.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
				response := r.ResponseKind()
				switch response := response.(type) {
				case *kmsg.AddOffsetsToTxnResponse:
					response.ErrorCode = kerr.InvalidProducerIDMapping.Code
				case *kmsg.EndTxnResponse:
					response.ErrorCode = kerr.InvalidProducerIDMapping.Code
				case *kmsg.AddPartitionsToTxnResponse:
					response.Topics = []kmsg.AddPartitionsToTxnResponseTopic{{
						Topic: w.table(), Partitions: []kmsg.AddPartitionsToTxnResponseTopicPartition{{Partition: 1, ErrorCode: kerr.InvalidProducerIDMapping.Code}},
					}}
				}
				return response, nil, true
			})
			var presented atomic.Int64
			broker.ControlKey(kmsg.InitProducerID.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
				presented.Store(r.(*kmsg.InitProducerIDRequest).ProducerID)
				response := r.ResponseKind().(*kmsg.InitProducerIDResponse)
				response.ErrorCode = kerr.ProducerFenced.Code
				return response, nil, test.fenced
			})
			id := p.txn.Identity().ID
			epoch := partitionEpoch{partition: newOwnedPartition(1, 10, emptyStore(t)), rows: test.rows}

			offsets, err := p.commit(&transaction{epochs: []partitionEpoch{epoch}}, &sarama.ConsumerGroupMetadata{GroupID: w.Group, GenerationID: -1})

			if test.late {
				require.ErrorIs(t, err, sarama.ErrInvalidProducerIDMapping, "a new ID would commit a part of the transaction")
				return
			}
			require.Equal(t, id, presented.Load(), "without the old ID, the request would fence the current owner of the ID")
			if test.fenced {
				require.Equal(t, "fenced", reason(err))
				return
			}
			require.NoError(t, err)
			require.Len(t, offsets, len(test.rows))
		})
	}
}

// The consumers of that output abort a transaction that they see open for long, so its record must not precede the large
// part of an epoch. It needs no request of its own, which would delay every small commit.
func TestTheFencedOutputIsWrittenInTheLastRound(t *testing.T) {
	w := newWorld(t, fakeBroker(t))
	cfg := w.replica(t, "one").config(slog.New(slog.DiscardHandler))
	cfg.FencedOutput, cfg.requestBytes = w.Totals, 0
	require.NoError(t, cfg.complete())
	p, err := newProducer(t.Context(), &cfg)
	require.NoError(t, err)
	t.Cleanup(func() { p.discard(nil) })
	var ends [][2]int64 // of the table and the output, after each round
	cfg.crash = func(point string) {
		if point == "mid-produce" {
			rows, _ := p.client.GetOffset(w.table(), 1, sarama.OffsetNewest)
			totals, _ := p.client.GetOffset(w.Totals, 0, sarama.OffsetNewest)
			ends = append(ends, [2]int64{rows, totals})
		}
	}
	first := partitionEpoch{records: []Emitted{{Topic: w.Totals, Key: "total", Value: []byte("1")}}}
	second := partitionEpoch{partition: newOwnedPartition(1, 10, emptyStore(t))}
	for _, key := range []string{"a", "b", "c"} { // a batch each
		second.rows = append(second.rows, tablestore.Change{Key: key, Value: make([]byte, batchBytes/2)})
	}

	_, err = p.commit(&transaction{epochs: []partitionEpoch{first, second}}, &sarama.ConsumerGroupMetadata{GroupID: w.Group, GenerationID: -1})

	require.NoError(t, err)
	require.Equal(t, [][2]int64{{1, 0}, {2, 0}, {3, 1}}, ends)
}
