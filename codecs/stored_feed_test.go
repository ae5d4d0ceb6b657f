package codecs_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs"
	"deliverystat/internal/testtier"
)

func TestPastsMatchTheSchemaAndLeaveTheCountsOfTheirRow(t *testing.T) {
	schema := compileSchema(t).Messages().ByName("StatusCounts")
	testtier.Check(t, func(t *rapid.T) {
		a, hour := rapid.Make[codecs.Arrivals]().Draw(t, "arrivals"), object{}
		for name, v := range map[string]int64{
			"hour": a.Hour, "events": a.Events, "slots": a.Slots, "age": a.Age, "deliveries": a.Deliveries,
			"last": a.Last, "newest": a.Newest, "published": a.Published, "repaired": a.Repaired, "unreadable_closings": a.UnreadableClosings,
		} {
			put(hour, name, v)
		}
		for name, values := range map[string][6]int64{"unreadable": a.Unreadable, "gained": a.Gained} {
			var list []any
			for _, v := range values {
				list = append(list, v)
			}
			putList(hour, name, withoutEnd(list, int64(0)))
		}
		put(hour, "scheduled", a.Scheduled)
		put(hour, "promise_problem", a.Problems[0])
		put(hour, "start_problem", a.Problems[1])
		put(hour, "closing_problem", a.ClosingProblem)

		counts, pasts := []codecs.StatusCount{{Status: "CREATED", Live: 2}}, []codecs.TopicLedger{{Source: "orders", Feed: codecs.Feed{Past: []codecs.Arrivals{a}}}}
		row := codecs.AppendPasts(codecs.AppendCounts(nil, counts), pasts)
		want := object{"version": uint32(1), "counts": []any{statusCountObject(counts[0])}, "pasts": []any{object{"source": "orders", "hours": []any{hour}}}}
		holdsTo(t, schema, pasts, want, row, codecs.ReadPasts)
		read, err := codecs.ReadCounts(row)
		require.NoError(t, err)
		require.Equal(t, counts, read)
	})
}
