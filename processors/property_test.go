package processors_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/lovoo/goka"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/processorstest"
)

// The properties below are checked on random inputs. A failure prints how to
// run it again: go test ./processors -run NAME -rapid.seed=N.

func anySettings(t *rapid.T) *counting.Settings { return settingsOf(countingtest.AnyRules(t)) }

// versionOf are s as the reference model knows them.
func versionOf(s *counting.Settings) referencemodel.Rules {
	return referencemodel.Rules{
		Lifecycle: s.Lifecycle, BySequence: s.OrderBy == counting.BySequence, Lateness: s.Lateness,
		AbandonAfter: s.AbandonAfter, MaxFuture: s.MaxFuture, TerminalSkew: s.TerminalSkew, Dimensions: s.Dimensions,
		RememberEndings: s.RememberEndings, KeepClosed: s.KeepClosed,
	}
}

var statusNames = []string{"CREATED", "ASSIGNED", "PICKED_UP", "배차지연", "DELIVERED", "CANCELLED", "ABANDONED"}

// anyInput draws the records of one partition: time goes on in uneven steps,
// events come late and twice, and some records are no events.
func anyInput(t *rapid.T, n int) []fakeRecord {
	var records []fakeRecord
	now := 0.0
	for range n {
		now += float64(rapid.SampledFrom([]int{0, 0, 1, 2, 5, 20, 80}).Draw(t, "step")) / 10
		kind := rapid.IntRange(0, 19).Draw(t, "kind")
		switch {
		case kind == 0 && len(records) > 0:
			again := rapid.SampledFrom(records).Draw(t, "again")
			records = append(records, again.arriving(now))
		case kind == 1:
			records = append(records, fakeRecord{key: "d1", value: nil}.arriving(now))
		case kind == 2:
			records = append(records, fakeRecord{key: "d1", value: []byte("{")}.arriving(now))
		default:
			records = append(records, anyRecord(t, now))
		}
	}
	return records
}

func anyRecord(t *rapid.T, now float64) fakeRecord {
	at := now - float64(rapid.SampledFrom([]int{0, 0, 0, 1, 3, 10, 30, -20}).Draw(t, "age"))/10
	fields := []string{}
	if s := rapid.IntRange(0, 3).Draw(t, "sequence"); s > 0 {
		fields = append(fields, "event_id", fmt.Sprint(s))
	}
	if r := rapid.SampledFrom([]string{"", "seoul", "busan"}).Draw(t, "region"); r != "" {
		fields = append(fields, "region", r)
	}
	if r := rapid.SampledFrom([]string{"", "a"}).Draw(t, "service"); r != "" {
		fields = append(fields, "service", r)
	}
	id := fmt.Sprintf("d%d", rapid.IntRange(1, 6).Draw(t, "id"))
	rec := wire(id, rapid.SampledFrom(statusNames).Draw(t, "status"), at, fields...).arriving(now)
	if rapid.IntRange(0, 7).Draw(t, "acceptLate") == 7 {
		rec.headers = goka.Headers{"deliverystat.accept_late": []byte("true")}
	}
	if s := rapid.IntRange(-1, 3).Draw(t, "sequence"); s >= 0 {
		rec.value = []byte(strings.Replace(string(rec.value), "{", fmt.Sprintf(`{"sequence":%d,`, s), 1))
	}
	return rec
}

// expectation is the state of a table after a number of records.
type expectation struct {
	deliveries map[string]model.Delivery
	stream     counting.StreamTime
	counts     counts
}

// expectations replays every prefix of the input, without epochs or crashes. The model does not say what an ending
// loses of arbitrary events. TestPropertyVerdicts and unbounded_test.go compare the replay with the models.
func expectations(t failer, f *firstStage) []expectation {
	s, replay := f.cfg.Settings, processors.NewReplay(f.cfg.Settings)
	expect := func() expectation {
		deliveries := deliveriesOf(t, s, replay)
		return expectation{deliveries, replay.StreamTime(), countDeliveries(s, deliveries, model.None)}
	}
	all := []expectation{expect()}
	for _, rec := range f.input.records {
		var d input.Decoded
		f.cfg.Decoder.Decode(rec.decodable(), &d)
		replay.Apply(rec.decodable(), &d, kafka.Hasher(s.KeyPartitioner).Misplaced([]byte(rec.key), f.partition, f.partitions))
		all = append(all, expect())
	}
	return all
}

// deliveriesOf returns the rows of a replay as readers see them.
func deliveriesOf(t failer, s *counting.Settings, replay *processors.Replay) map[string]model.Delivery {
	at, deliveries := replay.StreamTime(), map[string]model.Delivery{}
	checkpointRow := &model.CheckpointRow{StreamTime: at.Time, Watermark: at.Watermark, FirstRecord: at.FirstRecord, LastRecord: at.LastRecord}
	checkpointRow.Endings = model.Endings{Generation: 1, Reach: at.Reach}
	checkpointRow.Settings = s.Values()
	for id, row := range replay.Rows() {
		require.Equal(t, row, replay.Row(id))
		d, ok := s.Delivery(id, row, checkpointRow)
		require.True(t, ok)
		deliveries[id] = referencemodel.Modelled(d)
	}
	return deliveries
}

// entryOf is a record as the model reads it.
func entryOf(_ failer, f *firstStage, rec fakeRecord) referencemodel.Entry {
	var d input.Decoded
	f.cfg.Decoder.Decode(rec.decodable(), &d)
	_, accepted := rec.headers["deliverystat.accept_late"]
	e := referencemodel.Entry{Timestamp: rec.timestamp.UnixNano(), AcceptLate: accepted}
	switch {
	case d.Outcome == input.IsRejected:
		e.Reason = d.Reason
	case d.Outcome == input.IsIgnored:
	case kafka.Murmur2.Partition([]byte(rec.key), f.partitions) != f.partition:
		e.Reason = model.WrongPartition
	default:
		e.Event = &d.Event
	}
	return e
}

// keepCovered removes the records from the input after which the model would know more than a table with endings.
func (f *firstStage) keepCovered() {
	m, coverage := referencemodel.New(versionOf(f.cfg.Settings)), processorstest.ModelCoverage{}
	f.input.records = slices.DeleteFunc(f.input.records, func(rec fakeRecord) bool {
		entry := entryOf(f.t, f, rec)
		if !coverage.Admit(m, entry) {
			return true
		}
		m.Apply(entry)
		return false
	})
}

// checkCommitted compares all that is committed with the model at the committed
// position.
func checkCommitted(t failer, f *firstStage, all []expectation) {
	t.Helper()
	checkpointRow := f.checkpointRow()
	want := all[checkpointRow.Next]
	require.Empty(t, cmp.Diff(want.deliveries, f.deliveries()), "rows at %d", checkpointRow.Next)
	require.Equal(t, want.stream, counting.StreamTimeOf(checkpointRow), "stream at %d", checkpointRow.Next)
	require.Empty(t, cmp.Diff(want.counts, told(f.tallies())), "tallies at %d", checkpointRow.Next)
}

// Latest wins, conservation, crash points and recovery in one: at every commit,
// wherever epochs end and whatever crashes came before, rows, counts, clock and
// eviction watermark are those of the reference model at the same position.
func TestPropertyStateIsAFunctionOfTheInput(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		f := newFirstStage(t, anySettings(t), anyInput(t, rapid.IntRange(1, 40).Draw(t, "n"))...)
		f.partitions = int32(rapid.SampledFrom([]int{1, 1, 4}).Draw(t, "partitions"))
		f.cfg.DeletesPerEpoch = rapid.IntRange(1, 3).Draw(t, "deletes")
		f.cfg.SummariesPerEpoch = rapid.IntRange(1, 3).Draw(t, "summaries")
		f.cfg.CachedRows = rapid.IntRange(1, 6).Draw(t, "cached")
		f.cfg.AuditEvery = time.Second
		second := newSecondStage(t, 1)
		all := expectations(t, f)
		f.assign()
		second.assign()
		committed := false
		t.Repeat(map[string]func(*rapid.T){
			"consume": func(t *rapid.T) { f.consume(rapid.IntRange(1, 8).Draw(t, "records")) },
			"cut": func(*rapid.T) {
				if f.frozen == nil {
					f.endEpoch()
				}
			},
			"pass": func(*rapid.T) { f.now = f.now.Add(time.Second) },
			"commit": func(*rapid.T) {
				if f.frozen != nil {
					f.commit()
					processors.AwaitRecount(f.state)
					committed = true
				}
			},
			"rebalance": func(*rapid.T) {
				f.rebalance()
				committed = true
			},
			"crash": func(*rapid.T) { f.crash() },
			"crashAfterCommit": func(*rapid.T) {
				if f.frozen != nil {
					f.crashAfterCommit()
					committed = true
				}
			},
			"count": func(t *rapid.T) {
				second.input.records = nil
				for _, rec := range f.to(f.cfg.Topics.Tallies) {
					second.feedRaw(rec.Key, rec.Value)
				}
				second.step(rapid.IntRange(0, 3).Draw(t, "tallies"))
			},
			"crashCounting": func(*rapid.T) { second.crash() },
			"": func(t *rapid.T) {
				if committed {
					checkCommitted(t, f, all)
				}
			},
		})
		if f.frozen != nil {
			f.commit()
		}
		f.drain()
		require.Equal(t, f.input.end(), f.checkpointRow().Next)
		checkCommitted(t, f, all)
		require.ElementsMatch(t, sortedKeys(f.deliveries()), f.rowKeys(), "every owed delete is written in the end")
		whole := newFirstStage(t, f.cfg.Settings, f.input.records...)
		whole.partitions = f.partitions
		whole.assign()
		whole.drain()
		require.Empty(t, cmp.Diff(whole.summaries(), f.summaries()), "summaries do not depend on epochs and crashes")
		checkLastSummaries(t, f)

		f.runAudit()
		second.input.records = nil
		for _, rec := range f.to(f.cfg.Topics.Tallies) {
			second.feedRaw(rec.Key, rec.Value)
		}
		second.drain()
		require.True(t, second.snapshot().Complete)
		require.Equal(t, []int64{f.input.end()}, second.snapshot().Position.Next)
		require.Empty(t, cmp.Diff(f.recountFrom(versionOf(f.cfg.Settings).ClosedSince(f.checkpointRow().StreamTime)), second.counts()))
		require.Equal(t, f.now.UnixNano(), second.snapshot().Audited)
		require.Empty(t, second.snapshot().Drift, "whatever happens, no audit finds a drift that is none")
	})
}

// Every result and reason is that of the model, in a replay in memory too.
func TestPropertyVerdicts(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		s := anySettings(t)
		f := newFirstStage(t, s, anyInput(t, 40)...)
		m := referencemodel.New(versionOf(s))
		replay := processors.NewReplay(s)
		f.keepCovered()
		var log strings.Builder
		for _, rec := range f.input.records {
			fmt.Fprintf(&log, "\n%s %s %s", rec.timestamp.Format("04:05.0"), rec.value, rec.headers)
			want := m.Apply(entryOf(t, f, rec))
			var d input.Decoded
			record := rec.decodable()
			f.cfg.Decoder.Decode(record, &d)
			got := replay.Apply(record, &d, false)
			require.Equal(t, string(want.Result), got.Result.String(), "%s", &log)
			require.Equal(t, want.Reason, got.Reason, "%s", &log)
			require.Equal(t, m.Watermark, replay.StreamTime().Watermark, "%s", &log)
			require.Equal(t, m.Reach, replay.StreamTime().Reach, "%s", &log)
			var sum int64
			for _, sc := range replay.Counts() {
				if sc.Scope == model.AllScope {
					for _, n := range sc.Counts {
						require.GreaterOrEqual(t, min(n.Live, n.Closed), int64(0))
						sum += n.Live + n.Closed
					}
				}
			}
			require.Equal(t, int64(len(m.Rows())), sum, "%s", &log)
		}
		want, got := m.Rows(), deliveriesOf(t, s, replay)
		require.Empty(t, cmp.Diff(want, got), "%s", &log)
	})
}
