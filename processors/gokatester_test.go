package processors

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/tester"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

// counts are numbers of deliveries by status.
type counts map[string]int64

func countsByStatus(list []model.StatusCount) counts {
	all := counts{}
	for _, c := range list {
		all[c.Status] = c.Live + c.Closed
	}
	return all
}

// stockProcessor is an unmodified goka.Processor under goka/tester.
type stockProcessor struct {
	t         *testing.T
	topics    model.Topics
	tester    *tester.Tester
	processor *goka.Processor
	table     goka.Table
	written   *tester.QueueTracker
}

func (p *stockProcessor) start(t *testing.T, graph *goka.GroupGraph) {
	t.Helper()
	p.t, p.tester, p.table = t, tester.New(t), goka.GroupTable(graph.Group())
	var err error
	p.processor, err = goka.NewProcessor(nil, graph, goka.WithTester(p.tester),
		goka.WithLogger(slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)))
	require.NoError(t, err)
	p.written = p.tester.NewQueueTracker(string(p.table))
	ctx, stop := context.WithCancel(t.Context())
	stopped := make(chan error, 1)
	go func() { stopped <- p.processor.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		require.NoError(t, <-stopped)
	})
	require.NoError(t, p.processor.WaitForReadyContext(ctx))
}

// changelog returns what was written to the table topic since the last call.
func (p *stockProcessor) changelog() (records []string) {
	for key, value, ok := p.written.NextRaw(); ok; key, value, ok = p.written.NextRaw() {
		if value == nil {
			records = append(records, key+" tombstone")
		} else {
			records = append(records, key+" row")
		}
	}
	return records
}

// funcCodec is a goka.Codec of two functions.
type funcCodec struct {
	encode func(value any) ([]byte, error)
	decode func(data []byte) (any, error)
}

func (c *funcCodec) Encode(value any) ([]byte, error) { return c.encode(value) }
func (c *funcCodec) Decode(data []byte) (any, error)  { return c.decode(data) }

// stockLatestDelivery is latest-delivery with one partition.
type stockLatestDelivery struct {
	stockProcessor
	callbacks *latestDelivery
	decoder   *input.Decoder
	emitted   *tester.QueueTracker
	ended     *tester.QueueTracker
}

func startLatestDelivery(t *testing.T) *stockLatestDelivery {
	t.Helper()
	p := &stockLatestDelivery{stockProcessor: stockProcessor{topics: model.NewTopics("", "")}}
	l := &latestDelivery{settings: counting.DefaultSettings(), summaries: goka.Stream(p.topics.Summaries), endings: goka.Table(p.topics.Endings), stream: counting.NewStreamTime()}
	l.tally, l.endingCodec = newTally(l.settings, &l.stream), l.settings.NewEndingCodec()
	decoder, err := input.NewDecoder(input.FormatNative, l.settings.Lifecycle)
	require.NoError(t, err)
	p.callbacks, p.decoder = l, decoder.AnyKey()

	events := &funcCodec{
		func(value any) ([]byte, error) { return value.([]byte), nil },
		func(data []byte) (any, error) { return p.message(data), nil },
	}
	summaries := &funcCodec{
		func(value any) ([]byte, error) {
			d := value.(*delivery)
			return codecs.AppendSummary(l.settings.Lifecycle, nil, "see the key", d.row, d.Closing(), l.settings.SummaryArrival(d.row, d.Closing())), nil
		},
		codecs.SummaryCodec{}.Decode,
	}
	endings := &funcCodec{
		func(value any) ([]byte, error) {
			return stored.AppendEnding(nil, 0, l.settings.NewEndingCodec().Append(nil, value.(*delivery).row)), nil
		},
		func(data []byte) (any, error) { return l.settings.NewEndingCodec().Decode(data, 0, 0) },
	}
	p.start(t, l.graph(&p.topics, events, summaries, deliveryCodec(l), l.endingsEdges(endings)...))
	p.emitted, p.ended = p.tester.NewQueueTracker(p.topics.Summaries), p.tester.NewQueueTracker(p.topics.Endings)
	return p
}

// deliveryCodec stores the state beside the row. Production keeps that in its index.
func deliveryCodec(l *latestDelivery) goka.Codec {
	type saved struct {
		State counting.RowState
		Row   []byte
	}
	return &funcCodec{
		func(value any) ([]byte, error) {
			d := value.(*delivery)
			return json.Marshal(saved{d.RowState, stored.AppendRow(l.settings.Lifecycle, nil, d.row)})
		},
		func(data []byte) (any, error) {
			var s saved
			if err := json.Unmarshal(data, &s); err != nil {
				return nil, err
			}
			row, err := stored.ReadRow(l.settings.Lifecycle, s.Row)
			if err != nil {
				return nil, err
			}
			return &delivery{s.State, l.tally.setOf(&delivery{RowState: s.State, row: row}, 0), l.settings.GreatestOrderTime(row), false, row}, nil
		},
	}
}

func (p *stockLatestDelivery) message(data []byte) *eventMessage {
	var decoded input.Decoded
	record := &input.Record{Value: data}
	p.decoder.Decode(record, &decoded)
	return &eventMessage{event: &decoded.Event, record: record}
}

// send does what partition.process does for a record: it advances stream time, lets the rows that are
// due expire, and passes the event to onEvent.
func (p *stockLatestDelivery) send(id, status, occurredAt string) {
	value := fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q}`, id, status, occurredAt)
	at, stream := p.message(value).event.OccurredAt, &p.callbacks.stream
	stream.Record(at)
	stream.Time = max(stream.Time, at)
	for _, visitor := range []string{expiryVisitor, summaryVisitor, expiryVisitor} {
		require.NoError(p.t, p.processor.VisitAll(p.t.Context(), visitor, nil))
	}
	p.awaitEndings()
	p.tester.Consume(p.topics.Events, id, value)
}

// awaitEndings waits until the joined table has the emitted endings. A stock processor reads them in the background.
func (p *stockLatestDelivery) awaitEndings() {
	last := map[string][]byte{}
	for key, value, ok := p.ended.NextRaw(); ok; key, value, ok = p.ended.NextRaw() {
		last[key] = value
	}
	for key, value := range last {
		require.Eventually(p.t, func() bool {
			p.tester.Catchup()
			return (p.tester.TableValue(p.callbacks.endings, key) == nil) == (value == nil)
		}, time.Minute, time.Millisecond)
	}
}

// status returns the status of a delivery in the table, or "" if it has no row.
func (p *stockLatestDelivery) status(id string) string {
	d, ok := p.tester.TableValue(p.table, id).(*delivery)
	if !ok {
		return ""
	}
	return p.callbacks.settings.Lifecycle.Name(d.Status)
}

// counts returns what the next tally would say about all deliveries.
func (p *stockLatestDelivery) counts() counts {
	return countsByStatus(withoutBuckets(p.callbacks.tally.flush(true))[0].Counts)
}

// summaries returns the key and outcome of each summary since the last call.
func (p *stockLatestDelivery) summaries() (all []string) {
	for key, value, ok := p.emitted.Next(); ok; key, value, ok = p.emitted.Next() {
		all = append(all, key+" "+value.(*codecs.Summary).Outcome)
	}
	return all
}

// stockCountPerStatus is count-per-status.
type stockCountPerStatus struct{ stockProcessor }

func startCountPerStatus(t *testing.T) *stockCountPerStatus {
	t.Helper()
	p := &stockCountPerStatus{stockProcessor{topics: model.NewTopics("", "")}}
	tallies := &funcCodec{
		func(value any) ([]byte, error) { return stored.AppendTally(nil, value.(*model.Tally)), nil },
		func(data []byte) (any, error) { return stored.ReadTally(data) },
	}
	rows := &funcCodec{
		func(value any) ([]byte, error) { return stored.AppendCounts(nil, value.([]model.StatusCount)), nil },
		func(data []byte) (any, error) { return stored.ReadCounts(data) },
	}
	p.start(t, countPerStatusGraph(&p.topics, tallies, rows))
	return p
}

// send consumes a tally of one scope.
func (p *stockCountPerStatus) send(partition int32, scope string, live counts) {
	sc := model.ScopeCounts{Scope: scope}
	for status, n := range live {
		sc.Counts = append(sc.Counts, model.StatusCount{Status: status, Live: n})
	}
	p.tester.Consume(p.topics.Tallies, TallyKey(partition), &model.Tally{Partition: partition, Scopes: []model.ScopeCounts{sc}})
}

func (p *stockCountPerStatus) total(scope string) counts {
	return countsByStatus(p.tester.TableValue(p.table, codecs.TotalKey(scope)).([]model.StatusCount))
}

// endingsEdges returns the edges of the endings: a table that the processor both writes and joins.
func (l *latestDelivery) endingsEdges(codec goka.Codec) []goka.Edge {
	return []goka.Edge{goka.Output(goka.Stream(l.endings), codec), goka.Join(l.endings, codec)}
}
