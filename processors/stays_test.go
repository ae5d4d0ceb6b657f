package processors_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/counting"
)

func summaryAfter(t *testing.T, s *counting.Settings, records ...fakeRecord) (summary codecs.Summary) {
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
		summary := summaryAfter(t, eternalSettings(), events...)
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
}

func rfc3339(at float64) string { return time.Unix(0, sec(at)).UTC().Format(time.RFC3339) }

func TestAPromiseThatEveryEventRevisesKeepsItsFirstAndLatestTime(t *testing.T) {
	var records []fakeRecord
	for at := range 100 {
		records = append(records, wire("a", "DELIVERING", float64(at), "promised_by", rfc3339(float64(90+at*7%40))))
	}
	records = append(records, wire("a", "DELIVERED", 100))
	rand.New(rand.NewPCG(3, 3)).Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
	summary := summaryAfter(t, eternalSettings(), records...)
	require.Equal(t, []int64{sec(90), sec(103)}, []int64{summary.FirstPromisedBy.UnixNano(), summary.PromisedBy.UnixNano()})
	require.InDelta(t, 10, *summary.DelaySeconds, 0)
	require.Less(t, len(run(t, eternalSettings(), records...).table["a"]), 500)
}

func TestAScheduledDeliveryIsAbandonedOnlyAfterItsStart(t *testing.T) {
	const day = 86400
	f := run(t, counting.DefaultSettings(), wire("a", "CREATED", 0, "starts_at", rfc3339(8.5*day)), wire("b", "CREATED", 7.5*day))
	require.False(t, f.deliveries()["a"].Closed)
	require.Equal(t, sec(7.5*day), f.checkpointRow().StreamTime, "a start does not advance stream time")

	f.produce(wire("b", "ASSIGNED", 16*day))
	f.drain()
	require.Equal(t, sec(15.5*day), f.deliveries()["a"].ClosedAt)
}
