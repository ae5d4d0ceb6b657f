package processors_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// A changed abandon-after gives what a rebuild gives, in either direction and
// wherever the change comes, as long as nothing was evicted under the old one. Only
// what was abandoned stays so, until it gets a newer event.
func TestPropertyAnotherAbandonAfterGivesWhatARebuildGives(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		before := anySettings(t)
		before.Lateness, before.MaxFuture = 24*time.Hour, 24*time.Hour
		after := *before
		after.AbandonAfter = countingtest.AnyDuration(0, 15).Draw(t, "other")
		records := anyInput(t, rapid.IntRange(1, 30).Draw(t, "n"))
		f := newFirstStage(t, before, records...)
		f.assign()
		f.step(rapid.IntRange(0, len(records)).Draw(t, "change"))
		atChange := f.deliveries()
		f.reconfigure(&after)
		want := run(t, &after, records...).deliveries()
		for id, was := range atChange {
			if is := want[id]; was.Status == before.Lifecycle.Abandoned() && (!is.Closed || is.Status == was.Status) && lastEvent(is) == lastEvent(was) {
				is.Status, is.Closed, is.ClosedAt, is.Since = was.Status, true, was.ClosedAt, was.Since
				want[id] = is
			}
		}
		require.Empty(t, cmp.Diff(want, f.deliveries()))
		require.Equal(t, f.recount(), told(f.tallies()))
		checkLastSummaries(t, f)
	})
}

func lastEvent(d model.Delivery) (last int64) {
	for _, times := range d.Timeline {
		last = max(last, times.Last)
	}
	return last
}

// A shorter lateness evicts rows at the restart: the eviction watermark is raised over them
// as if stream time had done it.
func TestAShorterLatenessRaisesTheWatermark(t *testing.T) {
	withAndWithoutEndings(t, func(t *testing.T, s *counting.Settings, late func(int) []model.Reason) {
		f := run(t, s, wire("a", "DELIVERED", 0), wire("b", "DELIVERED", 1*hour), wire("x", "CREATED", 10*hour))
		shorter := *s
		shorter.Lateness = 5 * time.Hour
		f.reconfigure(&shorter)
		require.Equal(t, sec(1*hour), f.checkpointRow().Watermark)
		f.produce(wire("a", "CREATED", -0.5*hour), wire("c", "CREATED", 1.5*hour))
		f.drain()
		f.check(map[string]string{"c": "CREATED", "x": "CREATED"}, map[string]int64{"live CREATED": 2})
		require.Equal(t, late(1), f.reasons())
	})
}

// A dimension that is removed, and later added again, leaves no stale count of
// its values behind.
func TestADimensionRemovedAndAddedAgain(t *testing.T) {
	f := run(t, eternalSettings(), wire("a", "CREATED", 1, "region", "seoul"), wire("b", "CREATED", 1, "region", "busan"))
	second := newSecondStage(t, 1)
	second.assign()
	count := func() counts {
		second.input.records = nil
		for _, rec := range f.to(f.cfg.Topics.Tallies) {
			second.feedRaw(rec.Key, rec.Value)
		}
		second.drain()
		return second.counts()
	}
	require.Equal(t, counts{"": {"live CREATED": 2}, "region=seoul": {"live CREATED": 1}, "region=busan": {"live CREATED": 1}}, count())

	without := *f.cfg.Settings
	without.Dimensions = nil
	f.reconfigure(&without)
	require.Equal(t, counts{"": {"live CREATED": 2}}, count())
	f.produce(wire("a", "ASSIGNED", 2, "region", "daegu"), wire("b", "DELIVERED", 2))
	f.drain()
	require.Equal(t, counts{"": {"live ASSIGNED": 1, "closed DELIVERED": 1}}, count())

	again := without
	again.Dimensions = []model.Dimension{model.Region}
	f.reconfigure(&again)
	require.Equal(t, counts{"": {"live ASSIGNED": 1, "closed DELIVERED": 1}, "region=daegu": {"live ASSIGNED": 1}, "region=busan": {"closed DELIVERED": 1}}, count())
}

// A status that is renamed, and a name that gets a meaning, are those of the rows
// that are there too: nothing re-opens, and all is as after a rebuild.
func TestAnotherLifecycleIsThatOfTheRowsToo(t *testing.T) {
	with := func(statuses ...model.StatusInfo) *counting.Settings {
		l, err := model.NewLifecycle(statuses)
		require.NoError(t, err)
		s := daySettings()
		s.Lifecycle = l
		return s
	}
	before := with(model.StatusInfo{Name: "CREATED"}, model.StatusInfo{Name: "MOVING", Aliases: []string{"RIDING", "GLIDING"}}, model.StatusInfo{Name: "DELIVERED", Terminal: true})
	after := with(model.StatusInfo{Name: "CREATED"}, model.StatusInfo{Name: "RIDING"}, model.StatusInfo{Name: "MOVING"},
		model.StatusInfo{Name: "DONE", Terminal: true, Aliases: []string{"DELIVERED", "COMPLETED"}})
	records := []fakeRecord{
		wire("a", "CREATED", 0), wire("a", "DELIVERED", 2), wire("a", "DELIVERED", 3),
		wire("b", "CREATED", 0), wire("b", "COMPLETED", 2),
		wire("c", "CREATED", 0), wire("c", "RIDING", 2),
		wire("d", "CREATED", 0), wire("d", "LOST", 2),
		wire("e", "CREATED", 0), wire("e", "GLIDING", 2),
	}
	f := run(t, before, records...)
	f.check(map[string]string{"a": "DELIVERED", "b": "UNKNOWN", "c": "MOVING", "d": "UNKNOWN", "e": "MOVING"},
		map[string]int64{"closed DELIVERED": 1, "live UNKNOWN": 2, "live MOVING": 2})

	f.reconfigure(after)

	f.check(map[string]string{"a": "DONE", "b": "DONE", "c": "RIDING", "d": "UNKNOWN", "e": "UNKNOWN"},
		map[string]int64{"closed DONE": 2, "live RIDING": 1, "live UNKNOWN": 2})
	require.Equal(t, []string{"DELIVERED", "DELIVERED", "DONE"}, f.outcomesOfA())
	checkLastSummaries(t, f)
	rebuilt := run(t, after, records...)
	require.Empty(t, cmp.Diff(rebuilt.deliveries(), f.deliveries()))
}
