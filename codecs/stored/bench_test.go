package stored_test

import (
	"testing"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

func benchmarkRow(_ *model.Lifecycle) *model.Row {
	row := &model.Row{
		Latest: model.OrderKey{
			OccurredAt: 1_796_000_400_123_456_000, Status: 4, Sequence: 4,
			EventID: "0b6e5f0a-53a1-4c1e-8f0a-2f6f0f1b7c11", Hash: 0xfedcba9876543210,
		},
		Dimensions: [model.NumDimensions]model.RowDimension{{Value: "O-77"}, {Value: "S-9"}, {Value: "seoul"}, {Value: "courier-a"}},
	}
	for s := model.Status(1); s <= 4; s++ {
		at := 1_796_000_000_000_000_000 + int64(s)
		row.Timeline = append(row.Timeline, model.StatusTimes{Status: s, First: at, Last: at})
	}
	return row
}

func BenchmarkRow(b *testing.B) {
	l := model.BuiltinLifecycle()
	row := benchmarkRow(l)
	wire := stored.AppendRow(l, nil, row)
	b.Run("append", func(b *testing.B) {
		b.ReportAllocs()
		buf := make([]byte, 0, 1024)
		for b.Loop() {
			buf = stored.AppendRow(l, buf[:0], row)
		}
	})
	b.Run("read into a buffer", func(b *testing.B) {
		b.ReportAllocs()
		var buf stored.RowBuffer
		for b.Loop() {
			if _, err := buf.Read(l, wire); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("read", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := stored.ReadRow(l, wire); err != nil {
				b.Fatal(err)
			}
		}
	})
}
