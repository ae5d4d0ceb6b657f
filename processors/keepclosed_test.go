package processors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// keepingSettings count a closed delivery for 5 seconds, keep its row for 60, and remember its ending for 100.
func keepingSettings() *counting.Settings {
	s := rememberingSettings()
	s.KeepClosed = time.Minute
	return s
}

// withMark returns r with a correction of these JSON members, which was requested at a time.
func (r fakeRecord) withMark(members string, requestedAt float64) fakeRecord {
	asOf := time.Unix(0, sec(requestedAt)).UTC().Format(time.RFC3339Nano)
	r.value = append(fmt.Appendf(nil, `{"deliverystat_correction":{%s,"by":"desk","reason":"test","as_of":%q},`, members, asOf), r.value[1:]...)
	return r
}

// requireKeptUntil requires that the table and both models evict the delivery A once stream time passes a second.
func requireKeptUntil(t *testing.T, s *counting.Settings, second float64, records ...fakeRecord) {
	t.Helper()
	for at, want := range map[float64]int{second: 1, second + 0.001: 0} {
		f := run(t, s, append(records, wire("B", "CREATED", at))...)
		slow, fast := referencemodel.New(versionOf(s)), referencemodel.NewFast(versionOf(s))
		for _, record := range f.input.records {
			slow.Apply(entryOf(t, f, record))
			fast.Apply(entryOf(t, f, record))
		}
		require.Len(t, f.statuses(), 1+want, "at %v", at)
		require.Len(t, slow.Rows(), 1+want, "at %v", at)
		require.Equal(t, slow.Watermark, fast.Watermark, "at %v", at)
	}
}

func TestKeepClosedDelaysTheEviction(t *testing.T) {
	requireKeptUntil(t, rememberingSettings(), 6, wire("A", "DELIVERED", 1))
	requireKeptUntil(t, keepingSettings(), 61, wire("A", "DELIVERED", 1))
}

func TestARowThatWasClosedByHandIsKeptFromTheRequest(t *testing.T) {
	closed := func(kind string) []fakeRecord {
		return []fakeRecord{wire("A", "CREATED", 0), wire("A", "CANCELLED", 1).withMark(`"kind":"`+kind+`"`, 37).arriving(37)}
	}
	byHand := closed(model.CorrectionClose)
	requireKeptUntil(t, rememberingSettings(), 42, byHand...)
	requireKeptUntil(t, keepingSettings(), 97, byHand...)
	requireKeptUntil(t, rememberingSettings(), 6, closed(model.CorrectionReconcile)...)

	monday := append(byHand, wire("B", "CREATED", 38))
	require.Equal(t, sec(1), run(t, rememberingSettings(), monday...).deliveries()["A"].ClosedAt)
	former := rememberingSettings()
	former.Lacks = counting.KeptHandClosings
	require.Equal(t, map[string]string{"B": "CREATED"}, run(t, former, monday...).statuses())
	require.True(t, rememberingSettings().ChangeFrom(former).Addition, "it needs no flag")
}

func TestACleanupOfTheDatabaseDoesNotRenewAKeptRow(t *testing.T) {
	cleanup := wire("A", "DELIVERED", 30).withMark(`"kind":"remove","deleted_row":"key","requires":"closed"`, 30)
	f := run(t, keepingSettings(), wire("A", "DELIVERED", 1), wire("B", "CREATED", 20), cleanup)
	require.Empty(t, f.reasons())
	require.Equal(t, sec(20), f.checkpointRow().StreamTime)

	f.produce(wire("B", "ASSIGNED", 62))
	f.drain()

	require.Equal(t, map[string]string{"B": "ASSIGNED"}, f.statuses())
}

func TestPropertyKeepClosedChangesNoCountAndNoSummary(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		s := anySettings(t)
		s.KeepClosed, s.RememberEndings = 0, time.Hour // no ending expires
		longer := *s
		longer.KeepClosed = s.Lateness + countingtest.AnyDuration(1, 60).Draw(t, "longer by")
		usual := newFirstStage(t, s, anyInput(t, 60)...)
		usual.keepCovered()
		usual.assign()
		usual.drain()

		kept := run(t, &longer, usual.input.records...)

		since := counting.AddDuration(usual.checkpointRow().StreamTime, -s.Lateness)
		require.Equal(t, usual.recountFrom(since), kept.recountFrom(since))
		require.Equal(t, usual.decodedSummaries(), kept.decodedSummaries())
		require.Equal(t, usual.reasons(), kept.reasons())
	})
}
