package processors_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors/monitor"
	"deliverystat/processors/records"
)

func createdRecords(n int) (records []fakeRecord) {
	for i := range n {
		records = append(records, wire(fmt.Sprint("d", i), "CREATED", 1))
	}
	return records
}

// incidents describes the unrepaired incidents of the last tally, which the checkpoint row must have too.
func (f *firstStage) incidents() (all []string) {
	tallies := f.tallies()
	sent := tallies[len(tallies)-1].Incidents
	require.Equal(f.t, f.checkpointRow().Incidents, sent)
	for _, in := range sent {
		if !in.Rewound {
			all = append(all, fmt.Sprintf("%s %d in [%d,%d)", in.Cause, in.Count, in.From, in.To))
		}
	}
	return all
}

// countedTopic is a topic that is counted: the input itself, or a source with the input behind it.
type countedTopic struct {
	*fakeRuntime // that consumes the topic
	first        *firstStage
	source       *source
	scattered    bool // the checkpoints that events carry go to other partitions of the input
}

func newCountedTopic(t failer, throughSource bool, records ...fakeRecord) *countedTopic {
	if !throughSource {
		f := newFirstStage(t, eternalSettings(), records...)
		return &countedTopic{fakeRuntime: f.fakeRuntime, first: f}
	}
	p := &countedTopic{first: run(t, eternalSettings()), source: newSource(t, records...)}
	p.fakeRuntime = p.source.fakeRuntime
	p.partitions = p.partition + 1
	p.source.cfg.Now = func() time.Time { return p.first.now }
	p.source.cfg.SourceCheckpoints = func(context.Context) (monitor.SourceCheckpoints, error) { return p.first.checkpointRow().Sources, nil }
	return p
}

// restart starts the processors, and lets them consume up to n records.
func (p *countedTopic) restart(n int) {
	p.assign()
	p.advance(n)
}

func (p *countedTopic) advance(n int) {
	p.step(n)
	if p.source == nil {
		return
	}
	for _, r := range p.to("delivery-events")[len(p.first.input.records):] {
		record := fakeRecord{key: r.Key, value: r.Value, timestamp: p.first.now}
		for i := range r.All {
			if !p.scattered || r.Value == nil || string(r.All[i].Key) != records.HeaderSourceCheckpoint {
				record.more = append(record.more, &r.All[i])
			}
		}
		p.first.produce(record)
	}
	p.first.crash()
	p.first.drain()
}

func TestUnreadRecordsAreRecorded(t *testing.T) {
	for name, test := range map[string]struct {
		fault func(*countedTopic) // when 4 of 10 records are counted
		want  []string
	}{
		"restart":                           {func(*countedTopic) {}, nil},
		"reset to the same offset":          {func(p *countedTopic) { p.reset(4) }, nil},
		"reset to earliest":                 {func(p *countedTopic) { p.reset(0) }, nil},
		"offsets and read records expire":   {func(p *countedTopic) { p.reset(-1); p.input.trim(4) }, nil},
		"reset to latest":                   {func(p *countedTopic) { p.reset(10) }, []string{"offset_reset 6 in [4,10)"}},
		"unread records expire":             {func(p *countedTopic) { p.input.trim(7) }, []string{"retention 3 in [4,7)"}},
		"offsets and unread records expire": {func(p *countedTopic) { p.reset(-1); p.input.trim(10) }, []string{"retention 6 in [4,10)"}},
		"retention, and reset to earliest":  {func(p *countedTopic) { p.reset(7); p.input.trim(7) }, []string{"retention 3 in [4,7)"}},
		"retention, and reset to latest": {
			func(p *countedTopic) { p.reset(10); p.input.trim(6) }, []string{"retention 2 in [4,6)", "offset_reset 4 in [6,10)"},
		},
		"reset to latest, then recreated": {
			func(p *countedTopic) {
				p.reset(10)
				p.restart(0)
				p.reset(-1)
				*p.input = fakeTopic{name: p.input.name, id: "another"}
			},
			[]string{"topic_replaced 0 in [0,0)"},
		},
		"recreated": {func(p *countedTopic) { p.reset(-1); p.input.id = "another" }, []string{"topic_replaced 0 in [0,0)"}},
		"truncated": {func(p *countedTopic) { p.input.records = p.input.records[:2] }, []string{"topic_replaced 0 in [0,0)"}},
	} {
		for _, throughSource := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/source=%t", name, throughSource), func(t *testing.T) {
				p := newCountedTopic(t, throughSource, createdRecords(10)...)
				p.restart(4)
				test.fault(p)
				for range 2 { // a restart neither drops nor doubles them
					p.restart(10)
					require.Equal(t, test.want, p.first.incidents())
				}
			})
		}
	}
}

func TestAFirstStartAfterRetentionIsNoIncident(t *testing.T) {
	for _, throughSource := range []bool{false, true} {
		p := newCountedTopic(t, throughSource, createdRecords(10)...)
		p.input.trim(5)
		p.restart(10)
		require.Empty(t, p.first.incidents())
		require.Len(t, p.first.input.records, 5, "the input holds nothing but events")
	}
}

func TestRereadingRepairsAReset(t *testing.T) {
	for _, throughSource := range []bool{false, true} {
		p := newCountedTopic(t, throughSource, createdRecords(10)...)
		p.restart(4)
		p.reset(10)
		p.restart(0)
		p.reset(0)
		p.restart(6)
		p.restart(10)
		require.Empty(t, p.first.checkpointRow().Incidents)
		require.Len(t, p.first.deliveries(), 10)
	}
}

func TestPropertyAMissingEventIsNeverSilent(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		const n = 12
		p := newCountedTopic(t, rapid.Bool().Draw(t, "source"), createdRecords(n)...)
		p.restart(1)
		for range rapid.IntRange(1, 6).Draw(t, "restarts") {
			if rapid.IntRange(0, 3).Draw(t, "retention") == 0 {
				p.input.trim(rapid.Int64Range(p.input.start, n).Draw(t, "log start"))
			}
			if rapid.Bool().Draw(t, "reset") {
				p.reset(rapid.Int64Range(-1, n).Draw(t, "offset"))
			}
			p.restart(rapid.IntRange(0, 4).Draw(t, "records"))
		}
		p.restart(n)
		if len(p.first.incidents()) == 0 {
			require.Len(t, p.first.deliveries(), n)
		}
	})
}

// Records that are no events carry no checkpoint, and must not pass for lost ones later.
func TestACheckpointIsSentAloneAfterAMinute(t *testing.T) {
	p := newCountedTopic(t, true, append(createdRecords(1), fakeRecord{}.arriving(1), fakeRecord{}.arriving(1))...)
	p.restart(1)
	p.advance(2)
	require.Len(t, p.first.input.records, 1)
	for range 2 {
		p.first.now = p.first.now.Add(time.Minute)
		p.advance(0)
		require.Len(t, p.first.input.records, 2)
	}
	p.reset(-1)
	p.input.trim(3)
	p.restart(0)
	require.Empty(t, p.first.incidents())
}

func TestASourceWithoutEventsWritesNothing(t *testing.T) {
	p := newCountedTopic(t, true, fakeRecord{}.arriving(1))
	p.restart(1)
	p.first.now = p.first.now.Add(time.Hour)
	p.advance(0)
	require.Empty(t, p.first.input.records)
}

func TestASourceWaitsForItsCheckpoints(t *testing.T) {
	src, down := newSource(t), errors.New("no broker")
	src.cfg.SourceCheckpoints = func(context.Context) (monitor.SourceCheckpoints, error) { return nil, down }
	require.ErrorIs(t, src.tryAssign(), down)
}

func wrongKey(at float64) fakeRecord {
	r := wire("a", "DELIVERED", at)
	r.key = "order-1"
	return r
}

func TestOneMisplacedEventIsRecordedWhileItCanMatter(t *testing.T) {
	f := run(t, shortSettings(), append(createdRecords(100), wrongKey(2))...)
	want := []string{"key_mismatch 1 in [100,101)"}
	require.Equal(t, want, f.incidents())

	f.now = f.now.Add(time.Hour)
	f.reset(0)
	f.assign()
	f.produce(wire("b", "CREATED", 27)) // abandoned after 20 s, out of the window after 5 more
	f.drain()
	require.Equal(t, want, f.incidents())
	f.produce(wire("b", "ASSIGNED", 28))
	f.drain()
	require.Empty(t, f.incidents())
}

func TestTheRecordThatMovedStreamTimeAheadIsRecorded(t *testing.T) {
	s := eternalSettings()
	s.MaxFuture = 10 * time.Minute
	f := run(t, s, wire("tolerated", "CREATED", 600))
	f.now = f.now.Add(time.Hour)
	f.produce(wire("on-time", "CREATED", 3600))
	f.drain()
	require.Empty(t, f.incidents())

	f.produce(wire("ahead", "CREATED", 6600), wire("next", "CREATED", 3601))
	f.drain()
	require.Equal(t, []model.Incident{
		{Cause: model.CauseFutureEvent, From: 2, To: 3, Count: 1, At: sec(6600), Delivery: "ahead"},
	}, f.checkpointRow().Incidents)
}

func TestIncidentsAreFoundInTheTableOfAnOlderRelease(t *testing.T) {
	f := run(t, eternalSettings(), wire("ahead", "CREATED", 9000), wrongKey(2))
	older := f.checkpointRow()
	older.Incidents, older.Recent = nil, []model.Recent{{Period: 1, Events: 2, Rejected: []model.ReasonCount{{Reason: model.KeyMismatch, Events: 1}}}}
	f.table[model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, older)
	f.crash()
	f.drain()
	require.Equal(t, []string{"future_event 0 in [0,0)", "key_mismatch 1 in [0,2)"}, f.incidents())
}

func TestRereadingTooLateIsNoRepair(t *testing.T) {
	const days = 3 * 24 * 3600
	for _, throughSource := range []bool{false, true} {
		p := newCountedTopic(t, throughSource, wire("a", "CREATED", 1), wire("skipped", "CREATED", 2), wire("a", "DELIVERED", 3), wire("b", "CREATED", days))
		p.restart(1)
		p.reset(2)
		p.restart(1)
		p.first.now = p.first.now.Add(days * time.Second)
		p.advance(1)
		p.reset(0)
		p.restart(4)
		require.NotContains(t, p.first.deliveries(), "skipped")
		require.Empty(t, p.first.incidents())
		late := int64(1)
		if throughSource { // which cannot tell the skipped event from those that were counted before
			late = 3
		}
		tallies := p.first.tallies()
		require.Len(t, tallies[len(tallies)-1].Rejected, 1)
		require.Equal(t, late, tallies[len(tallies)-1].Rejected[0].Count)
	}
}

func TestARestoreThatLacksRowsIsRecorded(t *testing.T) {
	f := run(t, eternalSettings(), createdRecords(400)...)
	f.crash()
	f.drain()
	require.Empty(t, f.incidents())
	for i := range 300 {
		delete(f.table, fmt.Sprint("d", i))
	}
	for range 2 { // a restart neither drops nor doubles it
		f.crash()
		f.drain()
		require.Equal(t, []string{"rows_missing 300 in [0,0)"}, f.incidents())
	}
}

func TestPropertyTheCheckpointRowCountsTheRows(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		f := newFirstStage(t, shortSettings(), anyInput(t, rapid.IntRange(1, 60).Draw(t, "n"))...)
		f.cfg.DeletesPerEpoch, f.cfg.SummariesPerEpoch = 1, 1
		f.assign()
		for f.next < f.input.end() {
			f.step(rapid.IntRange(0, 8).Draw(t, "records"))
			require.EqualValues(t, len(f.table)-1, f.checkpointRow().Rows)
			if rapid.Bool().Draw(t, "crash") {
				f.crash()
			}
		}
	})
}

func TestATableRebuiltFromATrimmedInputIsRecorded(t *testing.T) {
	for _, groupReset := range []bool{false, true} {
		f := run(t, eternalSettings(), createdRecords(10)...)
		f.input.trim(4)
		clear(f.table)
		if groupReset {
			f.reset(4)
		}
		f.crash()
		f.drain()
		require.Equal(t, []string{"table_rebuilt 0 in [0,4)"}, f.incidents())
	}
}

func TestALossInAnAddedPartitionIsRecordedOnce(t *testing.T) {
	p := newCountedTopic(t, true, createdRecords(10)...)
	p.restart(1)
	p.partition, p.partitions = p.partitions, p.partitions+1
	p.reset(-1)
	p.input.trim(4)
	p.restart(10)
	p.first.reset(0) // reads the report a second time
	p.restart(0)
	require.Equal(t, []string{"retention 4 in [0,4)"}, p.first.incidents())
}

func TestRetentionOfRecordsThatAreReadAgainIsNoLoss(t *testing.T) {
	for _, throughSource := range []bool{false, true} {
		p := newCountedTopic(t, throughSource, createdRecords(10)...)
		p.restart(10)
		p.reset(0)
		p.restart(2)
		p.input.trim(6)
		p.restart(10)
		require.Empty(t, p.first.incidents())
	}
}

// An older release of the second stage drops incidents and sources during a rolling upgrade.
func TestAnIdlePartitionRepeatsItsIncidents(t *testing.T) {
	for records, repeats := range map[*fakeRecord]int{new(wire("a", "CREATED", 1)): 0, new(wrongKey(1)): 1} {
		f := run(t, eternalSettings(), *records)
		sent := len(f.tallies())
		f.now = f.now.Add(time.Minute)
		f.step(0)
		f.step(0)
		require.Len(t, f.tallies(), sent+repeats)
	}
}

func TestRetentionThatUndoesARewindIsNotSilent(t *testing.T) {
	for _, offsetsExpire := range []bool{false, true} {
		p := newCountedTopic(t, true, createdRecords(12)...)
		p.restart(1)
		p.reset(6)
		p.restart(3)
		p.reset(0)
		p.restart(0)
		p.input.trim(9)
		if offsetsExpire {
			p.reset(-1)
		}
		p.restart(12)
		require.Equal(t, []string{"offset_reset 5 in [1,6)"}, p.first.incidents())
	}
}

func TestARepairedResetDoesNotReturnWithTheNextOne(t *testing.T) {
	p := newCountedTopic(t, true, createdRecords(10)...)
	p.restart(4)
	p.reset(10)
	p.restart(0)
	p.scattered = true
	p.reset(4)
	p.restart(3)
	p.restart(3) // a rebalance
	p.reset(10)  // skips nothing
	p.restart(0)
	require.Empty(t, p.first.checkpointRow().Incidents)
}
