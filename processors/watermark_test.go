package processors_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// Attacks on the rule that evicting is safe: nothing of an evicted life may
// come back, and nothing legitimate may be rejected.

const hour = 3600.0 // seconds

// daySettings are the defaults of a deployment.
func daySettings() *counting.Settings {
	s := counting.DefaultSettings()
	s.Dimensions = []model.Dimension{model.Region}
	return s
}

// withAndWithoutEndings runs a test with daySettings with and without endings. late returns the
// rejections of n events of evicted deliveries: an ending takes them, and the eviction watermark rejects them.
func withAndWithoutEndings(t *testing.T, test func(t *testing.T, s *counting.Settings, late func(n int) []model.Reason)) {
	t.Helper()
	t.Run("with endings", func(t *testing.T) { test(t, daySettings(), func(int) []model.Reason { return nil }) })
	t.Run("without endings", func(t *testing.T) {
		test(t, withoutEndings(daySettings()), func(n int) []model.Reason { return slices.Repeat([]model.Reason{model.TooLate}, n) })
	})
}

// reconfigure assigns the partition anew, with other settings.
func (f *firstStage) reconfigure(s *counting.Settings) {
	f.cfg.Settings, f.cfg.AcceptNewMeaning = s, true
	f.assign()
	f.drain()
}

// After a longer lateness is set, an event may be younger than it and still
// belong to a life that was evicted under the shorter one.
func TestWatermarkOutlivesALatenessRaisedBetweenRestarts(t *testing.T) {
	withAndWithoutEndings(t, func(t *testing.T, s *counting.Settings, late func(int) []model.Reason) {
		f := run(t, s, wire("a", "CREATED", 0), wire("a", "DELIVERED", 1*hour), wire("x", "CREATED", 26*hour))
		require.NotContains(t, f.statuses(), "a")
		longer := *s
		longer.Lateness = 72 * time.Hour
		f.reconfigure(&longer)
		f.produce(wire("a", "ASSIGNED", 0.5*hour), wire("a", "DELIVERED", 1*hour), // the evicted life
			wire("b", "CREATED", 1.5*hour), wire("x", "ASSIGNED", 1.2*hour)) // legitimate, though older than the old lateness
		f.drain()
		require.Equal(t, late(2), f.reasons())
		want, counts := map[string]string{"b": "CREATED", "x": "CREATED"}, map[string]int64{"live CREATED": 2}
		if s.RememberEndings > 0 { // ASSIGNED has changed the ending, and the row now stays for the longer period
			want["a"], counts["closed DELIVERED"] = "DELIVERED", 1
		}
		f.check(want, counts)
	})
}

// A live event between the event time and the order time of an evicted terminal
// event belongs to the evicted life.
func TestWatermarkIsOrderTimeOfASkewedTerminal(t *testing.T) {
	withAndWithoutEndings(t, func(t *testing.T, s *counting.Settings, late func(int) []model.Reason) {
		s.TerminalSkew = 10 * time.Minute
		f := run(t, s, wire("a", "DELIVERED", 0), wire("x", "CREATED", 25*hour))
		require.NotContains(t, f.statuses(), "a")
		f.produce(wire("a", "DELIVERING", 300))
		f.drain()
		require.NotContains(t, f.statuses(), "a")
		f.produce(wire("a", "CREATED", 601))
		f.drain()
		require.Equal(t, late(1), f.reasons())
		require.Equal(t, "CREATED", f.statuses()["a"], "newer than all that was evicted")
	})
}

// An initial snapshot comes in random order, slower than it is processed, and
// some deliveries were last seen four days ago.
func TestWatermarkRejectsNothingOfASlowInitialSnapshot(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var records []fakeRecord
	want := map[string]string{}
	for i := range 200 {
		id := fmt.Sprintf("d%d", i)
		seen := -float64(random.IntN(96)) * hour
		records = append(records, wire(id, "CREATED", seen-60), wire(id, "ASSIGNED", seen))
		want[id] = "ASSIGNED"
		if i%3 == 0 {
			records = append(records, wire(id, "DELIVERED", seen+60))
			want[id] = "DELIVERED"
		}
	}
	random.Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
	for i := range records { // all within twenty hours
		records[i] = records[i].arriving(float64(i) / float64(len(records)) * 20 * hour)
	}
	f := newFirstStage(t, daySettings(), records...)
	f.assign()
	for f.next < f.input.end() {
		f.step(7)
	}
	require.Empty(t, f.reasons())
	require.Equal(t, want, f.statuses())
}

// The end of a delivery arrives thirty hours after the fact.
func TestWatermarkOfADeliveryClosedByAnOldEvent(t *testing.T) {
	withAndWithoutEndings(t, func(t *testing.T, s *counting.Settings, late func(int) []model.Reason) {
		f := run(t, s, wire("a", "CREATED", 0), wire("x", "CREATED", 31*hour))
		f.produce(wire("a", "DELIVERED", 1*hour), wire("x", "CREATED", 44*hour)) // a row that has changed stays for 12 hours
		f.drain()
		require.Empty(t, f.reasons(), "a known delivery takes it")
		f.check(map[string]string{"x": "CREATED"}, map[string]int64{"live CREATED": 1})
		require.Equal(t, []string{"DELIVERED"}, f.outcomesOfA())
		f.produce(wire("a", "CREATED", 0), wire("a", "ASSIGNED", 0.5*hour))
		f.drain()
		require.Equal(t, late(2), f.reasons())
		f.check(map[string]string{"x": "CREATED"}, map[string]int64{"live CREATED": 1})
	})
}

// A re-opening in the same epoch in which its row was evicted starts a new
// life, wherever the epoch ends.
func TestWatermarkWithAReopeningInTheEpochOfTheEviction(t *testing.T) {
	for _, step := range []int{1, 2, 4} {
		f := newFirstStage(t, daySettings(), wire("a", "CREATED", 0, "region", "seoul"), wire("a", "DELIVERED", 1*hour),
			wire("x", "CREATED", 26*hour), wire("a", "RETURNING", 26*hour))
		f.assign()
		for f.next < f.input.end() {
			f.step(step)
		}
		f.drain()
		f.check(map[string]string{"a": "RETURNING", "x": "CREATED"}, map[string]int64{"live CREATED": 1, "live RETURNING": 1})
		require.Len(t, mustRow(t, f, "a").Timeline, 1)
		require.Equal(t, "seoul", mustRow(t, f, "a").Dimensions[model.Region].Value, "a return inherits it")
	}
}

// All rows are evicted, and another replica takes the empty table over.
func TestWatermarkSurvivesAnEmptyTable(t *testing.T) {
	withAndWithoutEndings(t, func(t *testing.T, s *counting.Settings, late func(int) []model.Reason) {
		f := run(t, s, wire("a", "DELIVERED", 0), wire("b", "DELIVERED", 25*hour))
		f.produce(fakeRecord{key: "z", value: []byte("no event")}.arriving(60 * hour))
		f.drain()
		f.produce(wire("c", "DELIVERED", 26*hour), wire("c", "CREATED", 60*hour))
		f.drain()
		f.produce(wire("c", "CANCELLED", 60*hour), wire("y", "FAILED", 90*hour), wire("y", "FAILED", 90*hour))
		f.drain()
		require.Equal(t, []string{"y"}, f.rowKeys())
		f.crash()
		f.produce(wire("a", "CREATED", -1), wire("b", "ASSIGNED", 24*hour), wire("c", "CREATED", 59*hour))
		f.drain()
		f.check(map[string]string{"y": "FAILED"}, map[string]int64{"closed FAILED": 1})
		require.Equal(t, append([]model.Reason{model.Unreadable}, late(3)...), f.reasons())
	})
}

// Offsets are reset to 0 under an existing table: the position does not go back,
// and rows do not change.
func TestWatermarkWithOffsetsResetUnderTheTable(t *testing.T) {
	withAndWithoutEndings(t, func(t *testing.T, s *counting.Settings, late func(int) []model.Reason) {
		f := run(t, s, wire("a", "CREATED", 0, "region", "seoul"), wire("a", "DELIVERED", 1*hour),
			wire("x", "CREATED", 20*hour, "region", "busan"), wire("x", "ASSIGNED", 26*hour, "region", "daegu"))
		before, table := f.checkpointRow(), f.deliveries()
		f.reset(0)
		f.assign()
		for f.next < f.input.end() {
			f.step(1)
			require.Equal(t, before.Position, f.checkpointRow().Position)
			require.Equal(t, table, f.deliveries())
		}
		require.Equal(t, late(2), f.reasons(), "of the forgotten life")
	})
}

// A replay into a new group gives the same rows, counts, clock and eviction watermark.
func TestWatermarkOfAReplayIntoANewGroup(t *testing.T) {
	records := []fakeRecord{
		wire("a", "DELIVERED", 0), wire("x", "CREATED", 26*hour), wire("a", "CREATED", -1), wire("b", "ASSIGNED", 20*hour), wire("x", "CREATED", 27*hour),
	}
	f := newFirstStage(t, daySettings(), records...)
	f.assign()
	for f.next < f.input.end() {
		f.step(1)
	}
	again := run(t, daySettings(), records...)
	require.Equal(t, f.deliveries(), again.deliveries())
	require.Equal(t, counting.StreamTimeOf(f.checkpointRow()), counting.StreamTimeOf(again.checkpointRow()))
	require.Equal(t, told(f.tallies()), told(again.tallies()))
}

// One event ten minutes in the future moves stream time: what comes in good order
// behind it is not late.
func TestWatermarkWithOneEventInTheFuture(t *testing.T) {
	f := run(t, daySettings(), wire("a", "CREATED", 0), wire("b", "DELIVERED", 0), wire("a", "ASSIGNED", 600).arriving(1))
	f.produce(wire("c", "CREATED", 2), wire("b", "RETURNED", 3), wire("a", "PICKED_UP", 4).arriving(4))
	f.drain()
	require.Empty(t, f.reasons())
	f.check(map[string]string{"a": "ASSIGNED", "b": "RETURNED", "c": "CREATED"},
		map[string]int64{"live ASSIGNED": 1, "live CREATED": 1, "closed RETURNED": 1})
}

func TestWatermarkOfAStreamTimeJump(t *testing.T) {
	testtier.Slow(t)
	testStreamTimeJump(t, 20_000)
}

// A jump of the stream time makes n rows due for eviction at once. The writes of each epoch are
// bounded and the counts stay exact meanwhile, also across a crash.
func testStreamTimeJump(t *testing.T, n int) {
	s := shortSettings()
	s.AbandonAfter = 0
	f := newFirstStage(t, s)
	f.cfg.CachedRows, f.cfg.DeletesPerEpoch = n, n/10
	f.input.records = make([]fakeRecord, 0, n+2)
	for i := range n {
		f.produce(fakeRecord{
			key: fmt.Sprintf("d%d", i), timestamp: time.Unix(0, sec(0)),
			value: fmt.Appendf(nil, `{"delivery_id":"d%d","status":"DELIVERED","occurred_at":%d}`, i, sec(0)),
		})
	}
	f.assign()
	f.drain()
	require.Equal(t, map[string]int64{"closed DELIVERED": int64(n)}, toldCounts(f))
	f.produce(wire("x", "CREATED", 100))
	f.consume(1)
	for left, crashed := n, false; left > 0; {
		require.True(t, f.endEpoch())
		f.commit()
		require.Equal(t, map[string]int64{"live CREATED": 1}, toldCounts(f), "exact while deletes are owed")
		now := len(f.table) - 2 // without x and the checkpoint row
		require.Less(t, now, left)
		require.LessOrEqual(t, left-now, f.cfg.DeletesPerEpoch)
		if left = now; !crashed {
			crashed = true
			f.crash()
		}
	}
	require.Equal(t, []string{"x"}, f.rowKeys())
}
