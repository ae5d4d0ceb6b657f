package schemas_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"

	"deliverystat/codecs/input"
)

func TestPromisedAndStartTimes(t *testing.T) {
	const (
		inAvro = `{"type":"record","name":"E","fields":[{"name":"delivery_id","type":"string"},{"name":"status","type":"string"},{"name":"occurred_at","type":"long"},` +
			`{"name":"promised_by","type":["null",{"type":"int","logicalType":"date"}]},` +
			`{"name":"starts_at","type":["null",{"type":"long","logicalType":"timestamp-millis"}]}]}`
		inProtobuf = `syntax = "proto3"; message E { string delivery_id = 1; string status = 2; int64 occurred_at = 3; Date promised_by = 4; int64 starts_at = 5; }
			message Date { int32 year = 1; int32 month = 2; int32 day = 3; }`
	)
	at, start, day := time.Date(2026, 12, 24, 1, 0, 0, 0, time.UTC), time.Date(2026, 12, 25, 2, 0, 0, 0, time.UTC), time.Date(2026, 12, 25, 0, 0, 0, 0, time.UTC)
	number := func(field protowire.Number, n int64) string {
		return string(protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), uint64(n)))
	}
	text := func(field protowire.Number, s string) string {
		return string(protowire.AppendString(protowire.AppendTag(nil, field, protowire.BytesType), s))
	}
	message := "\x00" + text(1, "D-1") + text(2, "CREATED") + number(3, at.Unix())
	record := func(promise, start any) []byte {
		return frame(1, encode(t, inAvro, map[string]any{"delivery_id": "D-1", "status": "CREATED", "occurred_at": at.Unix(), "promised_by": promise, "starts_at": start}))
	}
	r := serving(t, map[string]any{"/schemas/ids/1": map[string]any{"schema": inAvro}, "/schemas/ids/2": protobuf(inProtobuf)})
	p, err := input.ParseProfile([]byte("name: p\nevent: {zone: Asia/Seoul}"))
	require.NoError(t, err)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)

	both := [2]int64{day.Add(15*time.Hour - time.Millisecond).UnixNano(), start.UnixNano()}
	for _, c := range []struct {
		value []byte
		want  [2]int64
	}{
		{record(day, start), both},
		{record(nil, nil), [2]int64{}},
		{frame(2, []byte(message+text(4, number(1, 2026)+number(2, 12)+number(3, 25))+number(5, start.UnixMilli()))), both},
		{frame(2, []byte(message+text(4, ""))), [2]int64{}},
	} {
		_, value, reason, detail := open(t, r, nil, c.value)
		require.Empty(t, reason, detail)
		var out input.Decoded
		d.AnyKey().Decode(&input.Record{Value: []byte(value), MarksDefaults: true}, &out)
		require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
		require.Equal(t, c.want, [2]int64{out.Event.PromisedBy, out.Event.StartsAt}, value)
		require.Zero(t, out.Repairs, value)
	}
}
