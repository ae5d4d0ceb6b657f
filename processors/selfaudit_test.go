package processors_test

import (
	"bytes"
	"iter"
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors"
)

// audited is a first stage that audits, some deliveries of it, and the second
// stage that reads its tallies.
func audited(t *testing.T) (*firstStage, *secondStage) {
	s := eternalSettings()
	s.Dimensions = []model.Dimension{model.Region}
	f := newFirstStage(t, s, wire("a", "CREATED", 1, "region", "seoul"), wire("b", "CREATED", 2, "region", "busan"),
		wire("c", "DELIVERED", 3, "region", "seoul"), wire("d", "ASSIGNED", 4))
	f.cfg.AuditEvery = time.Hour
	second := newSecondStage(t, 1)
	f.assign()
	second.assign()
	f.drain()
	second.read(f)
	return f, second
}

// read feeds the tallies that the first stage has emitted since, and commits.
func (s *secondStage) read(f *firstStage) {
	emitted := f.to(f.cfg.Topics.Tallies)
	for _, rec := range emitted[len(s.input.records):] {
		s.feedRaw(rec.Key, rec.Value)
	}
	s.drain()
}

func TestAuditOfRightCounts(t *testing.T) {
	f, second := audited(t)
	before := second.counts()
	require.Equal(t, int64(model.None), second.snapshot().Audited, "none has ended")

	f.runAudit() // idle: nothing is consumed
	second.read(f)

	require.Equal(t, f.now.UnixNano(), second.snapshot().Audited)
	require.Empty(t, second.snapshot().Drift)
	require.Equal(t, before, second.counts())
}

// The next audit is as far off as it is to be.
func TestAuditInterval(t *testing.T) {
	for name, tt := range map[string]struct {
		every, pass time.Duration
		want        int // tallies of audits that began
	}{
		"never":                    {0, 1000 * time.Hour, 0},
		"the first, soon":          {time.Hour, time.Minute, 1},
		"not before that":          {time.Hour, time.Minute - 1, 0},
		"sooner, if all are":       {time.Second, time.Second, 1},
		"the last but one of many": {time.Second, time.Second - 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFirstStage(t, eternalSettings(), wire("a", "CREATED", 1))
			f.cfg.AuditEvery, f.cfg.FullTallyEvery = tt.every, 10_000*time.Hour
			f.assign()
			f.drain()

			f.now = f.now.Add(tt.pass)
			f.drain()

			begun := 0
			for _, tally := range f.tallies() {
				if tally.Check {
					begun++
				}
			}
			require.Equal(t, tt.want, begun)
		})
	}
}

// Running counts that are wrong, by whatever fault, are found by the recount of
// the rows. The state is given up, the next one is right, and says what was found.
func TestAuditFindsWrongRunningCounts(t *testing.T) {
	for name, tt := range map[string]struct {
		scope string
		n     int64
		want  map[string]int64
	}{
		"one too many":                 {model.AllScope, 1, map[string]int64{"CREATED": -1}},
		"three too few":                {model.AllScope, -3, map[string]int64{"CREATED": 3}},
		"one too many in a dimension":  {"region=seoul", 1, map[string]int64{"CREATED": -1}},
		"a value that nobody has":      {"region=x", 0, nil},
		"negative, in a dimension too": {"region=busan", -2, map[string]int64{"CREATED": 2}},
	} {
		t.Run(name, func(t *testing.T) {
			f, second := audited(t)
			right := second.counts()
			processors.CorruptCounts(f.state, tt.scope, status("CREATED"), tt.n)
			f.now = f.now.Add(2 * time.Minute)
			f.step(0)
			processors.AwaitRecount(f.state)

			if f.endEpoch(); tt.n != 0 {
				require.ErrorContains(t, f.frozen.epoch.Write(nil), "audit of partition 0: recounted rows minus running counts")
				f.crash()
			} else {
				f.commit()
			}
			f.drain()
			second.read(f)

			require.Equal(t, tt.want, second.snapshot().Drift)
			require.Equal(t, f.now.UnixNano(), second.snapshot().Audited)
			require.Equal(t, right, second.counts())
			requireDriftEnds(t, f, second)
			require.Equal(t, right, second.counts())
		})
	}
}

// Rows that are evicted and not yet deleted count nowhere.
func TestAuditWithPendingTombstones(t *testing.T) {
	f := newFirstStage(t, shortSettings(), wire("a", "DELIVERED", 1), wire("b", "DELIVERED", 1), wire("c", "DELIVERED", 1), wire("x", "CREATED", 9))
	f.cfg.AuditEvery, f.cfg.DeletesPerEpoch = time.Hour, 1
	second := newSecondStage(t, 1)
	second.assign()
	f.assign()
	f.step(3)
	f.consume(1)

	f.runAudit()
	second.read(f)

	require.Len(t, f.rowKeys(), 2, "one more is to be deleted")
	require.Equal(t, f.now.UnixNano(), second.snapshot().Audited)
	require.Empty(t, second.snapshot().Drift)
}

// Whatever puts wrong counts into the table of the second stage, an audit finds
// them and mends them, of a partition that is idle too. What it found stays until
// the next one, also over restarts.
func TestAuditCorrectsWrongCountsOfTheTable(t *testing.T) {
	f, second := audited(t)
	right := second.counts()
	wrong := f.tallies()[len(f.tallies())-1]
	wrong.Full, wrong.Scopes = false, []model.ScopeCounts{
		{Scope: model.AllScope, Counts: []model.StatusCount{{Status: "CREATED", Live: 7}, {Status: "DELIVERED", Closed: 1}}},
		{Scope: "region=jeju", Counts: []model.StatusCount{{Status: "CREATED", Live: 20}}},
	}
	f.emitted = append(f.emitted, f.to(f.cfg.Topics.Tallies)[0]) // so that offsets agree
	second.feed(wrong)
	second.drain()
	require.NotEqual(t, right, second.counts())
	require.Empty(t, second.snapshot().Drift, "not yet")

	f.runAudit()
	second.read(f)

	require.Equal(t, right, second.counts())
	require.Equal(t, map[string]int64{"ASSIGNED": 1, "CREATED": -20}, second.snapshot().Drift)
	second.crash()
	second.drain()
	require.Equal(t, map[string]int64{"ASSIGNED": 1, "CREATED": -20}, second.snapshot().Drift)
	requireDriftEnds(t, f, second)
}

// requireDriftEnds runs clean audits, which end a drift only when it is 15 minutes old.
func requireDriftEnds(t *testing.T, f *firstStage, second *secondStage) {
	t.Helper()
	drift := second.snapshot().Drift
	second.now = second.now.Add(14 * time.Minute)
	f.runAudit()
	second.read(f)
	require.Equal(t, drift, second.snapshot().Drift)
	second.now = second.now.Add(2 * time.Minute)
	f.runAudit()
	second.read(f)
	require.Empty(t, second.snapshot().Drift)
}

// A full tally that is no audit's mends counts as well, and does not take back what
// an audit found.
func TestFullTallyCorrectsTheTable(t *testing.T) {
	f, second := audited(t)
	right := second.counts()
	wrong := f.tallies()[len(f.tallies())-1]
	wrong.Full, wrong.Scopes = false, []model.ScopeCounts{{Scope: model.AllScope}}
	f.emitted = append(f.emitted, f.to(f.cfg.Topics.Tallies)[0])
	second.feed(wrong)
	second.drain()
	want := map[string]int64{"ASSIGNED": 1, "CREATED": 2, "DELIVERED": 1}

	for range 2 { // a takeover, and another one
		f.crash()
		f.drain()
		second.read(f)

		require.Equal(t, right, second.counts())
		require.Equal(t, want, second.snapshot().Drift)
	}
}

// Full tallies that legitimately change something are not taken for a drift.
func TestAuditReportsNoDriftForCorrectCounts(t *testing.T) {
	tally := func(change func(*model.Tally)) *model.Tally {
		t := &model.Tally{
			TopicID: "events-1", Full: true, Position: 5, SettingsHash: 1, StreamTime: model.None, Watermark: model.None, Audited: model.None,
			Scopes: []model.ScopeCounts{{Counts: []model.StatusCount{{Status: "CREATED", Live: 1}}}},
		}
		change(t)
		return t
	}
	for name, change := range map[string]func(*model.Tally){
		"a later position":     func(t *model.Tally) { t.Position = 6 },
		"an earlier position":  func(t *model.Tally) { t.Position = 4 },
		"another topic":        func(t *model.Tally) { t.TopicID = "events-2" },
		"other settings":       func(t *model.Tally) { t.SettingsHash = 2 },
		"not full":             func(t *model.Tally) { t.Full = false },
		"the same once more":   func(t *model.Tally) { t.Scopes = tally(func(*model.Tally) {}).Scopes },
		"statuses in no order": func(t *model.Tally) { t.Scopes = append(t.Scopes, model.ScopeCounts{Scope: "region=x"}) },
		"after a gap":          func(*model.Tally) {},
	} {
		t.Run(name, func(t *testing.T) {
			second := newSecondStage(t, 1)
			second.feed(tally(func(*model.Tally) {}))
			if name == "after a gap" {
				second.feedRaw("0", []byte("no tally"))
			}
			second.feed(tally(func(t *model.Tally) {
				if name != "statuses in no order" {
					t.Scopes = []model.ScopeCounts{{Counts: []model.StatusCount{{Status: "CREATED", Live: 2}}}}
				}
				change(t)
			}))
			second.assign()

			second.drain()

			require.Empty(t, second.snapshot().Drift)
		})
	}
}

// A table that was lost is made anew of what the input still has. The counts stay as
// they are until it has caught up, and then all of them are of the new rows.
func TestCountsOfARecreatedTable(t *testing.T) {
	for _, records := range []int{1, 2} { // in the epoch that catches up
		f, second := audited(t)
		former := second.counts()
		f.input.trim(2) // a and b are gone
		clear(f.table)
		f.produce(wire("e", "CREATED", 5, "region", "seoul"))
		f.crash()

		f.step(1)
		second.read(f)
		require.Equal(t, former, second.counts())

		f.step(records)
		second.read(f)
		require.Equal(t, f.recount(), second.counts())
	}
}

func TestRebalancesDoNotPutOffAnAudit(t *testing.T) {
	for name, before := range map[string]time.Duration{"that is not due yet": time.Minute / 2, "that has begun": time.Minute} {
		t.Run(name, func(t *testing.T) {
			f, _ := audited(t)
			processors.CorruptCounts(f.state, model.AllScope, status("CREATED"), 1)
			f.now = f.now.Add(before)
			f.rebalance()
			f.step(0) // all counts, as at each assignment

			f.now = f.now.Add(time.Minute - before)
			f.step(0)
			processors.AwaitRecount(f.state)

			require.True(t, f.endEpoch())
			require.ErrorContains(t, f.frozen.epoch.Write(nil), "recounted rows minus running counts")
		})
	}
}

func TestASkippedAuditLogsNoDeliveryID(t *testing.T) {
	var log bytes.Buffer
	f := newFirstStage(t, eternalSettings(), wire("D-4711", "CREATED", 1))
	f.cfg.AuditEvery, f.cfg.Runtime.Logger = time.Hour, slog.New(slog.NewTextHandler(&log, nil))
	f.assign()
	f.drain()
	f.table["D-4711"] = []byte("\xff\xff")
	f.runAudit()
	require.Contains(t, log.String(), "level=WARN")
	require.NotContains(t, log.String(), "D-4711")
}

// closingTable is a table whose store may be closed while its rows are read.
type closingTable struct {
	mapTable
	err error
}

func (t *closingTable) Rows() (int, iter.Seq2[string, []byte], func() error) {
	n, rows, _ := t.mapTable.Rows()
	return n, rows, func() error { return t.err }
}

func TestAShutdownDuringAnAuditIsNoWarning(t *testing.T) {
	var log bytes.Buffer
	f := newFirstStage(t, eternalSettings(), wire("a", "CREATED", 1))
	f.cfg.AuditEvery = time.Hour
	f.cfg.Runtime.Logger = slog.New(slog.NewTextHandler(&log, nil))
	table := &closingTable{mapTable: f.table}
	f.adjust = func(a *exactlyonce.Assignment) { a.Table = table }
	f.assign()
	f.drain()

	table.err = os.ErrClosed
	f.runAudit()

	require.Contains(t, log.String(), `level=INFO msg="audit interrupted`)
}
