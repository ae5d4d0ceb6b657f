package stored_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func TestTheMarkAddsAtMostFiveBytesToARow(t *testing.T) {
	l := model.BuiltinLifecycle()
	row := &model.Row{Latest: model.OrderKey{OccurredAt: 900, Status: 1}, Timeline: []model.StatusTimes{{Status: 1, First: 900, Last: 900}}}
	unmarked := stored.AppendRow(l, nil, row)

	row.Source = math.MaxUint16
	require.Equal(t, append(unmarked, 0xc8, 0x01, 0xff, 0xff, 0x03), stored.AppendRow(l, nil, row))

	row.Source = model.MarkOf([]byte("carrier-events")) // so the hash is golden too
	got, err := stored.ReadRow(l, goldenBytes(t, "row-with-source", stored.AppendRow(l, nil, row)))
	require.NoError(t, err)
	require.Equal(t, row, got)
}

func TestGoldenBytesOfHandoversStillDecode(t *testing.T) {
	counts := []model.Handover{{From: 65535, To: 2, Status: math.MaxUint32, Count: -3}, {Count: 1}}

	tally := &model.Tally{Activity: []model.Activity{{Source: "orders", Handovers: counts}}}
	gotTally, err := stored.ReadTally(goldenBytes(t, "tally-with-handovers", stored.AppendTally(nil, tally)))
	require.NoError(t, err)
	require.Equal(t, tally, gotTally)

	pasts := []model.TopicLedger{{Source: "orders", Handovers: model.Handovers{Counts: counts, Hours: 48, Newest: 498_000}}}
	gotPasts, err := stored.ReadPasts(goldenBytes(t, "pasts-with-handovers", stored.AppendPasts(stored.AppendCounts(nil, nil), pasts)))
	require.NoError(t, err)
	require.Equal(t, pasts, gotPasts)
}

func TestHandoversMatchTheSchema(t *testing.T) {
	messages := compileSchema(t).Messages()
	testtier.Check(t, func(t *rapid.T) {
		h, counted := rapid.Make[model.Handover]().Draw(t, "handover"), object{}
		for name, v := range map[string]int64{"from": int64(h.From), "to": int64(h.To), "status": int64(h.Status), "count": h.Count} {
			put(counted, name, v)
		}

		pasts := []model.TopicLedger{{Handovers: model.Handovers{Counts: []model.Handover{h}, Hours: 1, Newest: 2}}}
		past := object{"handovers": []any{counted}, "handover_hours": int64(1), "newest_handover_hour": int64(2)}
		row := stored.AppendPasts(stored.AppendCounts(nil, nil), pasts)
		holdsTo(t, messages.ByName("StatusCounts"), pasts, object{"version": uint32(1), "pasts": []any{past}}, row, stored.ReadPasts)

		tally := &model.Tally{
			StreamTime: model.None, Watermark: model.None, Audited: model.None, Activity: []model.Activity{{Handovers: []model.Handover{h}}},
		}
		want := object{"version": uint32(1), "activity": []any{object{"handovers": []any{counted}}}}
		holdsTo(t, messages.ByName("Tally"), tally, want, stored.AppendTally(nil, tally), stored.ReadTally)
	})
}
