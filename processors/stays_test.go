package processors_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/processors"
	"deliverystat/processors/referencemodel"
)

func summaryAfter(t *testing.T, s *processors.Settings, records ...fakeRecord) (summary codecs.Summary) {
	t.Helper()
	all := run(t, s, records...).summaries()["a"]
	require.NotEmpty(t, all)
	require.NoError(t, codecs.ReadSummary([]byte(all[len(all)-1]), &summary))
	return summary
}

func TestAReassignmentCountsForTheStatusThatRecurs(t *testing.T) {
	events := []fakeRecord{
		wire("a", "CREATED", 0), wire("a", "ASSIGNED", 120), wire("a", "CREATED", 300), wire("a", "CREATED", 900),
		wire("a", "ASSIGNED", 2700), wire("a", "PICKED_UP", 2820), wire("a", "DELIVERED", 2940),
	}
	random := rand.New(rand.NewPCG(1, 1))
	for range 50 {
		summary := summaryAfter(t, eternalSettings().Under(codecs.Rules4), events...)
		totals, stays := map[string]float64{}, []any{}
		for _, entry := range summary.Timeline {
			totals[entry.Status] = *entry.Seconds
		}
		for _, stay := range summary.Stays {
			stays = append(stays, stay.Status, int(*stay.Seconds))
		}
		require.Equal(t, map[string]float64{"CREATED": 2520, "ASSIGNED": 300, "PICKED_UP": 120, "DELIVERED": 0}, totals)
		require.Equal(t, []any{"CREATED", 120, "ASSIGNED", 180, "CREATED", 2400, "ASSIGNED", 120, "PICKED_UP", 120, "DELIVERED", 0}, stays)
		require.False(t, summary.Partial)
		random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
	}
	require.True(t, summaryAfter(t, eternalSettings().Under(codecs.Rules3), events...).Partial, "such a table has dropped an event")
}

func TestSequencesOrderAReassignmentWithinOneSecond(t *testing.T) {
	s := eternalSettings().Under(codecs.Rules4)
	created, assigned, dropped, again := event("CREATED", 0, sequence(1)), event("ASSIGNED", 120, sequence(2)), event("CREATED", 120, sequence(3)), event("ASSIGNED", 2520, sequence(4))
	next := event("PICKED_UP", 2600, sequence(5))
	for _, row := range []*codecs.Row{fold(s, created, assigned, dropped, again, next), fold(s, dropped, assigned, next, again, created)} {
		require.Equal(t, []codecs.StatusStart{
			{Status: created.Status, Since: sec(0)},
			{Status: again.Status, Since: sec(120)},
			{Status: created.Status, Since: sec(120)},
			{Status: again.Status, Since: sec(2520)},
			{Status: next.Status, Since: sec(2600)},
		}, s.Lifecycle.Stays(nil, row, codecs.Closing{}))
	}
}

// However many events there are, and in whatever order, the stays are right or say that they may not be.
func TestStaysBeyondTheLimitAreRightOrPartial(t *testing.T) {
	random, s, reached := rand.New(rand.NewPCG(2, 2)), eternalSettings().Under(codecs.Rules4), paths{}
	for round := range 300 {
		model, name, changes := referencemodel.NewUnbounded(versionOf(s)), "CREATED", []int{3, 30}[round%2]
		var events []*codecs.Event
		for at := range 1 + random.IntN(200) {
			if random.IntN(changes) == 0 {
				name = []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING"}[random.IntN(4)]
			}
			events = append(events, event(name, float64(at)))
			model.Add(0, referencemodel.Entry{Timestamp: sec(200), Event: events[at]})
		}
		shuffled := round%4 >= 2
		if shuffled {
			random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
		}
		row, want := fold(s, events...), model.Stays(events[0].DeliveryID)
		if row.Partial() {
			require.Greater(t, len(events), 18, "round %d", round)
			require.True(t, shuffled || len(want) > 32, "round %d: repeats in order hide no stay", round)
		} else {
			require.Equal(t, want, s.Lifecycle.Stays(nil, row, codecs.Closing{}), "round %d", round)
		}
		require.Less(t, len(s.Lifecycle.AppendRow(nil, row)), 400)
		reached.count("partial", row.Partial())
		reached.count("right beyond the limit", !row.Partial() && len(events) > 100)
	}
	require.Greater(t, min(reached["partial"], reached["right beyond the limit"]), 20)
}

func rfc3339(at float64) string { return time.Unix(0, sec(at)).UTC().Format(time.RFC3339) }

func TestAPromiseThatEveryEventRevisesKeepsItsFirstAndLatestTime(t *testing.T) {
	var records []fakeRecord
	for at := range 100 {
		records = append(records, wire("a", "DELIVERING", float64(at), "promised_by", rfc3339(float64(90+at*7%40))))
	}
	records = append(records, wire("a", "DELIVERED", 100))
	rand.New(rand.NewPCG(3, 3)).Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
	summary := summaryAfter(t, eternalSettings().Under(codecs.Rules4), records...)
	require.Equal(t, []int64{sec(90), sec(103)}, []int64{summary.FirstPromisedBy.UnixNano(), summary.PromisedBy.UnixNano()})
	require.InDelta(t, 10, *summary.DelaySeconds, 0)
	require.Less(t, len(run(t, eternalSettings().Under(codecs.Rules4), records...).table["a"]), 500)
}

func TestAClosingByHandHasNoDelayUnlessItStatesItsTime(t *testing.T) {
	s := eternalSettings().Under(codecs.Rules4)
	promised, closing := event("CREATED", 0), event("DELIVERED", 5000)
	promised.PromisedBy, closing.Correction = sec(1800), &codecs.Correction{Kind: codecs.CorrectionClose}
	punctuality := func(events ...*codecs.Event) codecs.Punctuality {
		row := fold(s, events...)
		return s.Lifecycle.PunctualityOf(row, codecs.Closing{Status: row.Winner.Status, ClosedAt: s.ClosedAt(row)})
	}
	require.Equal(t, codecs.NotJudged, punctuality(promised, closing))
	require.Equal(t, codecs.OnTime, punctuality(promised, closing, event("DELIVERED", 1800)), "the real event arrives after all")
	require.Equal(t, codecs.NotJudged, punctuality(promised, event("CANCELLED", 10)))
	closing.Correction.ClosedAt = time.Unix(0, sec(1801))
	require.Equal(t, codecs.Late, punctuality(promised, closing))
}

func TestAScheduledDeliveryIsAbandonedOnlyAfterItsStart(t *testing.T) {
	const day = 86400
	f := run(t, processors.DefaultSettings(), wire("a", "CREATED", 0, "starts_at", rfc3339(8.5*day)), wire("b", "CREATED", 7.5*day))
	require.False(t, f.deliveries()["a"].Closed)
	require.Equal(t, sec(7.5*day), f.checkpointRow().Clock, "a start does not advance stream time")

	f.produce(wire("b", "ASSIGNED", 16*day))
	f.drain()
	require.Equal(t, sec(15.5*day), f.deliveries()["a"].ClosedAt)
}
