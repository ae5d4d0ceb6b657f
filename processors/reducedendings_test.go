package processors_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/model"
)

// reduceEndings gives all committed endings the form of release 0.12.0.
func (f *firstStage) reduceEndings() {
	for key, value := range f.side {
		if key != model.CheckpointRowKey {
			f.side[key] = countingtest.Reduced(f.cfg.Settings, value)
		}
	}
}

// produceWithRestarts commits each record at a time, and restarts after it.
func (f *firstStage) produceWithRestarts(at float64, records ...fakeRecord) {
	for _, r := range arrivingAt(at, records) {
		f.produce(r)
		f.drain()
		f.crash()
	}
}

func TestALateEventCompletesASummaryUnlessTheEndingIsReduced(t *testing.T) {
	evicted := []fakeRecord{
		wire("a", "DELIVERED", 0, "order_id", "O-1", courierMember, "Kim"), wire("a", "DELIVERED", 2*hour),
		wire("a", "DELIVERED", 27*hour), wire("b", "CREATED", 60*hour),
	}
	reopened := wire("a", "DELIVERING", hour)
	for name, c := range map[string]struct {
		late              []fakeRecord
		complete, reduced string
	}{
		"the closing moves a little": {[]fakeRecord{reopened}, "DELIVERED 0-2 O-1 Kim", "DELIVERED 0-0 O-1 Kim"},
		"and a region follows": {
			[]fakeRecord{reopened, wire("a", "CREATED", -hour, "region", "north")}, "DELIVERED -1-2 north O-1 Kim", "DELIVERED 0-0 O-1 Kim",
		},
		"a duplicate has another courier": {[]fakeRecord{carriedBy("Lee", "DELIVERED", 2*hour)}, "DELIVERED 0-0 O-1 Lee", "DELIVERED 0-0 O-1 Kim"},
		"the closing moves by a day":      {[]fakeRecord{wire("a", "DELIVERING", 3*hour)}, "DELIVERED 0-27 O-1 Kim", "DELIVERED 0-27"},
		"the outcome changes": {
			[]fakeRecord{reopened, wire("a", "DELIVERING", 20*hour), wire("a", "RETURNED", 28*hour)}, "RETURNED 0-28 O-1 Kim", "RETURNED 0-28",
		},
		"then a region is news again": {
			[]fakeRecord{wire("a", "DELIVERING", 3*hour), wire("a", "CREATED", 0, "region", "north")}, "DELIVERED 0-27 north O-1 Kim", "DELIVERED 0-27 north",
		},
	} {
		t.Run(name, func(t *testing.T) {
			complete, reduced := run(t, reportSettings(), evicted...), run(t, reportSettings(), evicted...)
			reduced.reduceEndings()

			complete.produceWithRestarts(60*hour, c.late...)
			reduced.produceWithRestarts(60*hour, c.late...)

			require.Equal(t, []string{c.complete}, complete.reportOfA())
			require.Equal(t, []string{c.reduced}, reduced.reportOfA())
		})
	}
}

func firstOfTwoDeliveries() []fakeRecord {
	return []fakeRecord{wire("a", "CREATED", 0, "region", "north", courierMember, "Kim"), wire("a", "DELIVERED", hour)}
}

// reusedWithoutItsEnding returns a table in which the second delivery of the ID a has begun as in release 0.12.0. The
// reduced ending of the first one is returned, and is not in the table.
func reusedWithoutItsEnding(t *testing.T) (f *firstStage, firstEnding []byte) {
	t.Helper()
	f = run(t, reportSettings(), append(firstOfTwoDeliveries(), wire("b", "CREATED", 99*hour))...)
	f.reduceEndings()
	firstEnding = f.side["a"]
	delete(f.side, "a")
	f.produceWithRestarts(101*hour, wire("a", "CREATED", 100*hour, "region", "south"), wire("a", "DELIVERED", 101*hour))
	return f, firstEnding
}

// The second ending has overwritten the first, so a repeat of the first delivery looks like one that was never published.
func TestARepeatOfAnOverwrittenDeliveryLeavesItsSummary(t *testing.T) {
	for name, c := range map[string]struct {
		comesBack []fakeRecord
		want      []string
	}{
		"evicted":      {nil, []string{"DELIVERED 0-1 north Kim", "DELIVERED 100-101 south"}},
		"live again":   {[]fakeRecord{carriedBy("Lee", "RETURNING", 120*hour)}, []string{"DELIVERED 0-1 north Kim"}},
		"closed again": {[]fakeRecord{carriedBy("Lee", "RETURNED", 120*hour)}, []string{"DELIVERED 0-1 north Kim", "RETURNED 100-120 south Lee"}},
	} {
		for _, again := range permutations(firstOfTwoDeliveries()) {
			f, _ := reusedWithoutItsEnding(t)
			f.produceWithRestarts(130*hour, wire("b", "CREATED", 130*hour))
			f.reduceEndings()

			f.produceWithRestarts(130*hour, slices.Concat(c.comesBack, again)...)

			require.Equal(t, c.want, f.reportOfA(), name)
		}
	}
}

func TestARowThatHasSkippedItsEndingTakesItOver(t *testing.T) {
	for name, evicts := range map[string][]fakeRecord{"with its next event": nil, "at its eviction": {wire("b", "CREATED", 130*hour)}} {
		f, firstEnding := reusedWithoutItsEnding(t)
		row := mustRow(t, f, "a")
		row.SkippedEnding = true
		f.table["a"], f.side["a"] = stored.AppendRow(f.cfg.Settings.Lifecycle, nil, row), firstEnding
		f.crash()

		f.produceWithRestarts(130*hour, append(evicts, firstOfTwoDeliveries()[0], carriedBy("Lee", "ASSIGNED", 100.5*hour))...)

		require.Equal(t, []string{"DELIVERED 0-1 north Kim", "DELIVERED 100-101 south Lee"}, f.reportOfA(), name)
		require.NotEqual(t, f.table["a"] == nil, f.side["a"] == nil, "%s: the ID has either a row or an ending", name)
	}
}

// Release 0.12.0 has taken the late ASSIGNED without a summary. reread then sends all events.
func TestAReplacementWithAllEventsCompletesAReducedDelivery(t *testing.T) {
	first := []fakeRecord{wire("a", "CREATED", 0), carriedBy("Kim", "ASSIGNED", 0.5*hour), wire("a", "DELIVERED", hour)}
	for name, since := range map[string][]fakeRecord{
		"nothing has followed": nil,
		"a settlement has":     {wire("a", "DELIVERED", 3*day)},
		"a new delivery has":   {wire("a", "CREATED", 3*day)},
	} {
		f := run(t, reportSettings(), first[0], wire("a", "ASSIGNED", 0.5*hour), first[2], wire("z", "CREATED", 3*day))
		f.reduceEndings()
		f.produceWithRestarts(3*day, since...)

		all := replacing(nil, slices.Concat(first, since)...)
		f.produceWithRestarts(3*day, all)
		require.Equal(t, []string{"DELIVERED 0-1"}, f.reportOfA(), "%s: the table cannot tell that no event is missing", name)

		all.value = fmt.Appendf(nil, `%s,"complete_from":%q}`, all.value[:len(all.value)-1], counting.FormatTime(sec(0)))
		f.produceWithRestarts(3*day, all)

		require.Equal(t, []string{"DELIVERED 0-1 Kim"}, f.reportOfA(), name)
	}
}

// Release 0.12.0 has kept some rows after they were due, and has counted them. The next recovery evicts those rows.
func TestEvictingTheRowsThatAnEarlierReleaseHasKeptIsNoDrift(t *testing.T) {
	for _, byEarlierRelease := range []bool{true, false} {
		f := run(t, shortSettings(), wire("a", "DELIVERED", 0, "region", "north").arriving(15), wire("b", "CREATED", 15, "region", "south"))
		row := f.checkpointRow()
		row.FirstRecord = sec(0) // the row of a is due from now on
		if byEarlierRelease {
			row.Endings.CompleteFrom = 0
		}
		f.table[model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, row)

		f.crash()
		f.drain()
		second := newSecondStage(t, 1)
		second.assign()
		second.read(f)

		require.Equal(t, map[string]string{"b": "CREATED"}, f.statuses())
		require.Equal(t, f.recount(), second.counts())
		require.Equal(t, byEarlierRelease, len(second.snapshot().Drift) == 0, "drift: %v", second.snapshot().Drift)
	}
}
