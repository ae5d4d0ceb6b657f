package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func TestDecodingAllocatesNothing(t *testing.T) { //nolint:paralleltest // AllocsPerRun would count what runs beside it
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	record := &input.Record{Key: "D-20261130-000042", Value: []byte(nativeEvent)}
	var event input.Decoded
	require.Zero(t, testing.AllocsPerRun(100, func() { d.Decode(record, &event) }))
	require.Equal(t, input.IsEvent, event.Outcome)
}

func TestAttributesTakeOneAllocation(t *testing.T) { //nolint:paralleltest // as above
	d := attributeSource(t, "")
	record := &input.Record{Value: []byte(attributeStart + `,"deliverystat_attr_courier":"Kim","deliverystat_attr_hub":"east"}`)}
	var event input.Decoded
	require.Equal(t, 1, int(testing.AllocsPerRun(100, func() { d.Decode(record, &event) })))
}

func BenchmarkDecode(b *testing.B) {
	l := model.BuiltinLifecycle()
	for _, c := range []struct{ name, format, value string }{
		{"native", input.FormatNative, nativeEvent},
		{"auto", input.FormatAuto, nativeEvent},
		{"promise", input.FormatAuto, nativeEvent[:len(nativeEvent)-1] + `,"promised_by":"2026-11-30T10:45:00+09:00"}`},
		{"escaped", input.FormatOutbox, quoteJSON(nativeEvent)},
	} {
		b.Run(c.name, func(b *testing.B) {
			d, err := input.NewDecoder(c.format, l)
			if err != nil {
				b.Fatal(err)
			}
			r := &input.Record{Key: "D-20261130-000042", Value: []byte(c.value)}
			var out input.Decoded
			b.ReportAllocs()
			b.SetBytes(int64(len(r.Value)))
			for b.Loop() {
				d.Decode(r, &out)
			}
			if out.Outcome != input.IsEvent {
				b.Fatal(out.Detail)
			}
		})
	}
}
