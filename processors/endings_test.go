package processors_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

// rememberingSettings evict after 5 seconds, and remember endings for 100.
func rememberingSettings() *counting.Settings {
	s := shortSettings()
	s.RememberEndings, s.AbandonAfter = 100*time.Second, 0
	return s
}

// afterAnEviction returns a partition that has evicted A, which was delivered at second 1.
func afterAnEviction(t *testing.T) *firstStage {
	t.Helper()
	f := run(t, rememberingSettings(), wire("A", "DELIVERED", 1), wire("B", "CREATED", 50))
	require.Equal(t, map[string]string{"B": "CREATED"}, f.statuses())
	require.Contains(t, f.side, "A")
	return f
}

func (f *firstStage) causes() (all []model.Cause) {
	for _, in := range f.checkpointRow().Incidents {
		all = append(all, in.Cause)
	}
	return all
}

func TestAnEndingIsWrittenInTheTransactionOfItsTombstone(t *testing.T) {
	f := newFirstStage(t, rememberingSettings())
	f.cfg.DeletesPerEpoch = 2
	ids := []string{"A", "B", "C", "D", "E"}
	for _, id := range ids {
		f.produce(wire(id, "DELIVERED", 1))
	}
	f.assign()
	f.drain()
	f.produce(wire("Z", "CREATED", 50))

	for _, tombstones := range []int{2, 4, 5} {
		f.step(1)
		for i, id := range ids {
			require.Equal(t, i < tombstones, f.table[id] == nil, id)
			require.Equal(t, i < tombstones, f.side[id] != nil, id)
		}
		f.crash()
	}
}

func TestAnEventIsLateOnlyBeyondTheReachOfTheEndings(t *testing.T) {
	f := afterAnEviction(t)

	f.produce(wire("C", "DELIVERED", 60), wire("B", "ASSIGNED", 130),
		wire("old", "CREATED", 30).arriving(130), wire("new", "CREATED", 31).arriving(130), wire("B", "CREATED", 2).arriving(130))
	f.drain()

	require.Equal(t, []model.Reason{model.TooLate}, f.reasons())
	require.Equal(t, map[string]string{"B": "ASSIGNED", "new": "CREATED"}, f.statuses())
}

func TestRaisingRememberEndingsDoesNotBringExpiredOnesBack(t *testing.T) {
	f := afterAnEviction(t)
	f.produce(wire("B", "ASSIGNED", 130))
	f.drain()
	longer := rememberingSettings()
	longer.RememberEndings = time.Hour

	f.cfg.Settings, f.cfg.AcceptNewMeaning = longer, true
	f.crash()
	f.produce(wire("A", "CREATED", 0).arriving(130))
	f.drain()

	require.Equal(t, []model.Reason{model.TooLate}, f.reasons())
}

func TestExpiredEndingsAreDeletedOverSeveralEpochs(t *testing.T) {
	f := newFirstStage(t, rememberingSettings())
	for i := range 4500 {
		f.produce(wire(fmt.Sprint("old", i), "DELIVERED", 1))
	}
	f.produce(wire("recent", "DELIVERED", 40), wire("Z", "CREATED", 50))
	f.assign()
	f.drain()
	require.Len(t, f.side, 4502, "with the marker")

	f.produce(wire("Z", "ASSIGNED", 110))
	for range 6 { // a sweep that is under way ends first
		f.step(1)
	}

	require.Len(t, f.side, 2)
	require.Contains(t, f.side, "recent")
}

func TestLostEndingsMakeOldEventsLateAndAreReported(t *testing.T) {
	for name, lose := range map[string]func(f *firstStage, earlier map[string][]byte){
		"the topic was recreated": func(f *firstStage, _ map[string][]byte) { clear(f.side) },
		"its end was lost":        func(f *firstStage, earlier map[string][]byte) { f.side = earlier },
		"its head was deleted":    func(f *firstStage, _ map[string][]byte) { f.sideStart = 2; delete(f.side, "A") },
	} {
		t.Run(name, func(t *testing.T) {
			f := run(t, rememberingSettings(), wire("A", "DELIVERED", 1))
			earlier := maps.Clone(f.side)
			f.produce(wire("B", "CREATED", 50))
			f.drain()

			lose(f, earlier)
			f.crash()
			f.produce(wire("A", "CREATED", 0).arriving(50))
			f.drain()

			require.Equal(t, map[string]string{"B": "CREATED"}, f.statuses())
			require.Equal(t, []model.Reason{model.TooLate}, f.reasons())
			require.Equal(t, []model.Cause{model.CauseEndingsMissing}, f.causes())

			generation := f.checkpointRow().Endings.Generation
			f.crash()
			f.drain()
			require.Equal(t, generation, f.checkpointRow().Endings.Generation, "the loss is found once")
		})
	}
}

func TestLosingAnEmptyEndingsTopicIsNoIncident(t *testing.T) {
	f := run(t, rememberingSettings(), wire("A", "DELIVERED", 1))

	clear(f.side)
	f.crash()
	f.drain()

	require.Empty(t, f.causes())
}

func TestARebuiltTableIgnoresTheEndingsOfTheFormerOne(t *testing.T) {
	former := run(t, rememberingSettings(), wire("A", "DELIVERED", 40), wire("B", "CREATED", 50))
	f := newFirstStage(t, rememberingSettings(), wire("C", "DELIVERED", 41), wire("B", "CREATED", 50), wire("A", "CREATED", 39).arriving(50))
	f.side = former.side

	f.assign()
	f.drain()

	require.Equal(t, map[string]string{"A": "CREATED", "B": "CREATED"}, f.statuses())
	require.NotContains(t, f.side, "A")
	require.Empty(t, f.causes())
}

func TestTheEndingsOfARebuiltTableReachOnlyAsFarAsItsInput(t *testing.T) {
	f := newFirstStage(t, rememberingSettings(), wire("A", "DELIVERED", 7), wire("Z", "CREATED", 50),
		wire("before", "CREATED", 6).arriving(50), wire("within", "CREATED", 7).arriving(50))
	f.input.start, f.now = 100, f.now.Add(time.Hour)
	f.assign()
	f.step(0)
	f.crash()
	f.drain()

	require.Equal(t, map[string]string{"Z": "CREATED", "within": "CREATED"}, f.statuses())
	require.Equal(t, []model.Reason{model.TooLate}, f.reasons())
	require.Equal(t, sec(7), f.checkpointRow().Endings.InputStart)
	require.EqualValues(t, model.None, afterAnEviction(t).checkpointRow().Endings.InputStart)
}

func TestTheReachOfARebuiltTableDoesNotDependOnTheWallClock(t *testing.T) {
	for _, rebuiltAt := range []float64{0, 100} {
		f := newFirstStage(t, rememberingSettings())
		f.input.start, f.now = 100, time.Unix(0, sec(rebuiltAt))
		f.assign()
		f.step(0)
		require.Equal(t, sec(rebuiltAt), counting.SeenFrom(f.checkpointRow()), "commands need a time also while the partition is idle")
		f.crash()
		f.produce(wire("A", "DELIVERED", 7), wire("Z", "CREATED", 50), wire("before", "CREATED", 6).arriving(50))
		f.drain()

		require.Equal(t, map[string]string{"Z": "CREATED"}, f.statuses(), "rebuilt at second %v", rebuiltAt)
		require.Equal(t, sec(7)-1, f.checkpointRow().Endings.Reach)
		require.Equal(t, sec(min(7, rebuiltAt)), counting.SeenFrom(f.checkpointRow()))
	}
}

// The sizing guide depends on this size.
func TestTheEndingOfAnOrdinaryDeliveryIsSmall(t *testing.T) {
	const id = "123e4567-e89b-12d3-a456-42661417400f"
	s := counting.DefaultSettings()
	s.Dimensions = []model.Dimension{model.Region}
	f := newFirstStage(t, s)
	for i, name := range []string{"CREATED", "ASSIGNED", "PICKUP_REQUESTED", "PICKED_UP", "DELIVERING", "DELIVERED"} {
		f.produce(wire(id, name, float64(i)*600.125, "region", "seoul", "order_id", "O-123456789", "event_id", id))
	}
	f.produce(wire("Z", "CREATED", 2*86400))
	f.assign()
	f.drain()

	key := stored.EndingKey(id)
	require.NotEmpty(t, f.side[key])
	require.LessOrEqual(t, len(key)+len(f.side[key]), 90)
}

type countedRows struct {
	exactlyonce.Table
	n *int
}

func (c countedRows) Get(key string) ([]byte, error) {
	*c.n++
	return c.Table.Get(key)
}

func TestABacklogEvictsRestoredRowsWithoutReadingThem(t *testing.T) {
	f, reads := newFirstStage(t, rememberingSettings(), wire("Z", "CREATED", 0)), 0
	for i := range 100 {
		f.produce(wire(fmt.Sprint("D", i), "DELIVERED", 10))
	}
	f.assign()
	f.drain()
	f.produce(slices.Repeat([]fakeRecord{wire("Y", "CREATED", 50)}, 30_000)...)

	f.adjust = func(a *exactlyonce.Assignment) { a.Table = countedRows{a.Table, &reads} }
	f.crash()
	f.drain()

	require.Len(t, f.side, 101, "with the marker")
	require.Equal(t, 1, reads, "the checkpoint row")
}

func TestAForeignRecordInTheEndingsIsDeleted(t *testing.T) {
	f := afterAnEviction(t)
	f.side["foreign"] = []byte{}

	f.produce(wire("B", "ASSIGNED", 130))
	f.drain()

	require.NotContains(t, f.side, "foreign")
}

func TestAnEventThatChangesNothingVisibleEmitsNoSummary(t *testing.T) {
	f := run(t, rememberingSettings(), wire("A", "DELIVERED", 1, "event_id", "1"), wire("A", "DELIVERED", 1, "event_id", "2"))

	require.Len(t, f.summaries()["A"], 1)
}
