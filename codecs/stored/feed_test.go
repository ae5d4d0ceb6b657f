package stored_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func TestPastsMatchTheSchemaAndLeaveTheCountsOfTheirRow(t *testing.T) {
	schema := compileSchema(t).Messages().ByName("StatusCounts")
	testtier.Check(t, func(t *rapid.T) {
		a, hour := rapid.Make[model.Traffic]().Draw(t, "traffic"), object{}
		last, newest := "last", "newest"
		if a.Hour != 0 {
			last, newest = "last_of_hour", "newest_of_hour"
		}
		for name, v := range map[string]int64{
			"hour": a.Hour, "events": a.Events, "slots": a.Slots, "age": a.Age, "deliveries": a.Deliveries,
			last: a.Last, newest: a.Newest, "late": a.Late, "live": a.Live,
			"published": a.Published, "repaired": a.Repaired, "unreadable_closings": a.UnreadableClosings,
		} {
			put(hour, name, v)
		}
		for name, values := range map[string][6]int64{"unreadable": a.Unreadable, "gained": a.Gained, "waiting": a.Waiting} {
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

		counts, pasts := []model.StatusCount{{Status: "CREATED", Live: 2}}, []model.TopicLedger{{Source: "orders", Feed: model.Feed{Past: []model.Traffic{a}}}}
		row := stored.AppendPasts(stored.AppendCounts(nil, counts), pasts)
		want := object{"version": uint32(1), "counts": []any{statusCountObject(counts[0])}, "pasts": []any{object{"source": "orders", "hours": []any{hour}}}}
		holdsTo(t, schema, pasts, want, row, stored.ReadPasts)
		read, err := stored.ReadCounts(row)
		require.NoError(t, err)
		require.Equal(t, counts, read)
	})
}

func TestTheStepsAndTheSampleOfATallyMatchTheSchema(t *testing.T) {
	tally := &model.Tally{
		StreamTime: model.None, Watermark: model.None, Audited: model.None,
		Activity:   []model.Activity{{Steps: []model.Step{{From: 1, To: 2, Gained: [6]int64{2: 3}}}}},
		LastEvents: model.LastEvents{Sampled: true, Live: 40, Minutes: []int64{29_000_000, 29_000_000, 29_000_007}},
	}
	step := object{"from": int64(1), "to": int64(2), "gained": []any{int64(0), int64(0), int64(3)}}
	want := object{
		"version": uint32(1), "sampled": true, "sampled_live": int64(40), "last_events": []any{int64(29_000_000), int64(0), int64(7)},
		"activity": []any{object{"steps": []any{step}}},
	}
	schema := compileSchema(t).Messages().ByName("Tally")
	testtier.Check(t, func(t *rapid.T) {
		tally.Activity[0].Steps[0].Count = rapid.Int64Min(1).Draw(t, "count")
		step["count"] = tally.Activity[0].Steps[0].Count
		holdsTo(t, schema, tally, want, stored.AppendTally(nil, tally), stored.ReadTally)
	})
}

func TestGoldenBytesOfGapsAndStepsStillDecode(t *testing.T) {
	want := &model.CountsCheckpointRow{
		Partitions: []model.PartitionCounts{{LastEvents: model.LastEvents{Sampled: true, Live: 40, Minutes: []int64{29_000_000, 29_000_007}}}},
		Topics: []model.TopicLedger{{Source: "orders", Feed: model.Feed{
			SilentAt: 1, Steps: [6]int64{2: 2}, Leads: [6]int64{2: 3},
			Recent: []model.Traffic{{Hour: 4, Waiting: [6]int64{2: -5}, Late: 6, Live: 7, Last: 8, Newest: 9}},
		}}},
	}
	got, err := stored.ReadCountsCheckpointRow(goldenBytes(t, "counts-progress-with-gaps", stored.AppendCountsCheckpointRow(nil, want)))
	require.NoError(t, err)
	require.Equal(t, want, got)
}
