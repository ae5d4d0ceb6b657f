package schemas_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"deliverystat/codecs/input"
	"deliverystat/kafka"
)

func TestAUnionOfRecordsNamesItsBranch(t *testing.T) {
	f := fake(t)
	f.SeedSchema("gone", 1, 1, sr.Schema{Schema: `{"type":"record","name":"shop.Gone","fields":[]}`})
	gone := []sr.SchemaReference{{Name: "shop.Gone", Subject: "gone", Version: 1}}
	// Only the library decodes the type fixed.
	f.SeedSchema("event", 1, 2, sr.Schema{References: gone, Schema: `{"type":"record","name":"shop.Event","fields":[
		{"name":"id","type":"string"},
		{"name":"step","type":["null",{"type":"record","name":"Packed","fields":[{"name":"by","type":"string"}]},"Gone"]},
		{"name":"more","type":["null",{"type":"record","name":"More","fields":[]},{"type":"fixed","name":"F","size":1}]}]}`})
	f.SeedSchema("any", 1, 3, sr.Schema{References: gone, Schema: `["shop.Gone",{"type":"record","name":"New","fields":[]}]`})
	r := start(t, f.URL())

	for want, value := range map[string][]byte{
		`{"id":"a","more":{},"step":null}`:                                 frame(2, []byte("\x02a\x00\x02")),
		`{"id":"a","more":null,"step":{"@type":"shop.Packed","by":"w"}}`:   frame(2, []byte("\x02a\x02\x02w\x00")),
		`{"id":"a","more":"eA==","step":{"@type":"shop.Packed","by":"w"}}`: frame(2, []byte("\x02a\x02\x02w\x04x")),
		`{"id":"a","more":null,"step":{"@type":"shop.Gone"}}`:              frame(2, []byte("\x02a\x04\x00")),
		`{"id":"a","more":"eA==","step":{"@type":"shop.Gone"}}`:            frame(2, []byte("\x02a\x04\x04x")),
		`{"@type":"shop.Gone"}`:                                            frame(3, []byte{0}),
		`{"@type":"New"}`:                                                  frame(3, []byte{2}),
	} {
		_, got, _, detail := open(t, r, nil, value)
		require.Equal(t, want, got, detail)
	}

	profile, err := input.ParseProfile([]byte(`{name: steps, event: {delivery_id: id, status: step.\@type, occurred_at: $record}}`))
	require.NoError(t, err)
	decoder, err := profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	record := &kafka.Record{Topic: "orders", Value: frame(2, []byte("\x02a\x02\x02w\x00"))}
	var selected input.Record
	require.True(t, r.Selector(decoder.Selection())(record, &selected))
	require.JSONEq(t, `{"id":"a","step":{"@type":"shop.Packed"}}`, string(selected.Value))
	var root input.Projection
	leaf := root.Add("step").Add("@type")
	require.True(t, r.Projector(&root)(record, new(input.Record)))
	require.Equal(t, "shop.Packed", leaf.Value.Text)
}

func TestAOneofNamesItsBranch(t *testing.T) {
	f := fake(t)
	f.SeedSchema("event", 1, 1, sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message Event {
		message Step {}
		oneof status { Step packed = 1; bool gone = 2; }
		oneof box { int32 size = 3; }
		optional string box_case = 4;
	}`})
	r := start(t, f.URL())

	for payload, want := range map[string]string{
		"\x0a\x00":          `{"status_case":"packed","packed":{}}`,
		"\x10\x00":          `{"status_case":"gone","gone":false}`,
		"\x18\x07\x22\x01x": `{"size":7,"box_case":"x"}`,
	} {
		_, got, _, detail := open(t, r, nil, frame(1, []byte("\x00"+payload)))
		require.Equal(t, want, got, detail)
	}
}
