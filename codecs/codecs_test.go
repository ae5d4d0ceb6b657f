package codecs_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// documentedJSON returns the first JSON example of a page of the manual.
func documentedJSON(t testing.TB, page string) []byte {
	text, err := os.ReadFile("../docs/reference/" + page)
	require.NoError(t, err)
	example := regexp.MustCompile("(?s)```json\n(.*?)```").FindSubmatch(text)
	require.NotNil(t, example, "%s has no JSON example", page)
	return example[1]
}

func TestEventCodecReadsTheDocumentedEvent(t *testing.T) {
	data := documentedJSON(t, "events.md")

	got, err := new(codecs.EventCodec).Decode(data)

	require.NoError(t, err)
	clear(data) // the event must not point into it
	require.Equal(t, &codecs.NativeEvent{
		DeliveryID: "D-20261130-000042", Status: "PICKED_UP", OccurredAt: time.Date(2026, 11, 30, 1, 0, 0, 123456000, time.UTC),
		EventID: "0b6e…", Sequence: new(int64(4)), OrderID: "O-77", StoreID: "S-9", Region: "seoul", Service: "courier-a",
	}, got)
}

func TestEventCodecWritesWhatTheServiceRepublishes(t *testing.T) {
	codec, lifecycle := new(codecs.EventCodec), model.BuiltinLifecycle()
	decoder, err := input.NewDecoder(input.FormatAuto, lifecycle)
	require.NoError(t, err)
	for _, status := range []string{"PICKED_UP", "IN_TRANSIT", "ON_A_BOAT", "UNKNOWN", "ABANDONED"} {
		for _, sequence := range []*int64{nil, new(int64(0)), new(int64(7))} {
			event := codecs.NativeEvent{DeliveryID: `배달 "1"`, Status: status, OccurredAt: time.Unix(1_796_000_000, 1).UTC(), Sequence: sequence, Region: "<seoul>"}
			data, err := codec.Encode(event)
			require.NoError(t, err)

			var read input.Decoded
			decoder.Decode(&input.Record{Key: event.DeliveryID, Value: data}, &read)
			require.Equal(t, input.IsEvent, read.Outcome, read.Detail)
			require.Equal(t, string(data), string(input.EncodeNative(&read.Event, lifecycle)))
			back, err := codec.Decode(data)
			require.NoError(t, err)
			require.Equal(t, &event, back)
		}
	}
}

func TestEventCodecDoesNotEncodeWhatTheServiceWouldReject(t *testing.T) {
	for name, spoil := range map[string]func(*codecs.NativeEvent){
		"no ID":               func(e *codecs.NativeEvent) { e.DeliveryID = "" },
		"control character":   func(e *codecs.NativeEvent) { e.DeliveryID = "D\n1" },
		"ID is not UTF-8":     func(e *codecs.NativeEvent) { e.DeliveryID = "D\xff" },
		"no status":           func(e *codecs.NativeEvent) { e.Status = "" },
		"no time":             func(e *codecs.NativeEvent) { e.OccurredAt = time.Time{} },
		"time before 2015":    func(e *codecs.NativeEvent) { e.OccurredAt = time.Unix(0, 0) },
		"time that overflows": func(e *codecs.NativeEvent) { e.OccurredAt = e.OccurredAt.AddDate(585, 0, 0) },
		"long attribute":      func(e *codecs.NativeEvent) { e.StoreID = strings.Repeat("s", 257) },
	} {
		event := &codecs.NativeEvent{DeliveryID: "D-1", Status: "CREATED", OccurredAt: time.Unix(1_796_000_000, 0)}
		spoil(event)
		_, err := new(codecs.EventCodec).Encode(event)
		require.Error(t, err, name)
	}
}

func TestCodecsRejectOtherValues(t *testing.T) {
	for _, codec := range []interface {
		Encode(any) ([]byte, error)
		Decode([]byte) (any, error)
	}{new(codecs.EventCodec), new(codecs.SummaryCodec), new(codecs.TotalsCodec)} {
		for _, value := range []any{nil, "text", (*codecs.NativeEvent)(nil), (*codecs.Summary)(nil), (*codecs.Totals)(nil)} {
			_, err := codec.Encode(value)
			require.Error(t, err, "%T encodes %#v", codec, value)
		}
		for _, data := range [][]byte{nil, {}, []byte("null"), []byte("{}"), []byte("no JSON")} {
			got, err := codec.Decode(data)
			require.Error(t, err, "%T decodes %q", codec, data)
			require.Nil(t, got)
		}
	}
}

func TestSummaryCodecReadsTheDocumentedSummary(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(2026, 11, 30, 1, minute, 0, 0, time.UTC) }

	got, err := codecs.SummaryCodec{}.Decode(documentedJSON(t, "summaries.md"))

	require.NoError(t, err)
	require.Equal(t, &codecs.Summary{
		DeliveryID: "D-1", Outcome: "DELIVERED", Status: "DELIVERED", OrderID: "O-77", Region: "seoul",
		OpenedAt: at(0), ClosedAt: at(30), DurationSeconds: new(1800.0), ArrivedAt: at(30),
		Timeline: []codecs.Stay{
			{Status: "CREATED", First: at(0), Last: at(0), Seconds: new(720.0)},
			{Status: "PICKED_UP", First: at(12), Last: at(12), Seconds: new(1080.0)},
			{Status: "DELIVERED", First: at(30), Last: at(30), Seconds: new(0.0)},
		},
	}, got)
}

// writtenSummaries returns a closing and a retraction with every member, as the service writes them.
func writtenSummaries() [][]byte {
	const opened = 1_796_000_000_000_000_001
	lifecycle := model.BuiltinLifecycle()
	created, _ := lifecycle.Lookup("CREATED")
	delivering, _ := lifecycle.Lookup("DELIVERING")
	row := &model.Row{
		Latest: model.OrderKey{Status: delivering, OccurredAt: opened + 9e9}, RawStatus: "IN_TRANSIT",
		Timeline: []model.StatusTimes{{Status: created, First: opened, Last: opened + 5}, {Status: delivering, First: opened + 1500e6, Last: opened + 9e9}},
	}
	for a := range row.Dimensions {
		row.Dimensions[a].Value = "<서울> " + model.Dimension(a).String()
	}
	return [][]byte{
		codecs.AppendSummary(lifecycle, nil, `D "1"`, row, model.Closing{Status: lifecycle.Abandoned(), ClosedAt: opened + 604_809_123_456_789}, model.Arrival{}),
		codecs.AppendSummary(lifecycle, nil, `D "1"`, row, model.Closing{}, model.Arrival{}),
	}
}

func TestSummaryCodecKeepsEveryByteThatTheServiceWrites(t *testing.T) {
	for _, written := range writtenSummaries() {
		summary, err := codecs.SummaryCodec{}.Decode(written)
		require.NoError(t, err)
		again, err := codecs.SummaryCodec{}.Encode(summary)
		require.NoError(t, err)
		require.Equal(t, string(written), string(again))
	}
}

func TestReadSummaryLeavesNothingOfThePreviousOne(t *testing.T) {
	var s codecs.Summary
	require.NoError(t, codecs.ReadSummary(writtenSummaries()[0], &s))
	require.NoError(t, codecs.ReadSummary([]byte(`{"delivery_id":"a","outcome":"REOPENED","new":[1],"timeline":[{"status":"CREATED"}]}`), &s))
	require.Equal(t, codecs.Summary{DeliveryID: "a", Outcome: model.ReopenedName, Timeline: []codecs.Stay{{Status: "CREATED"}}}, s)
}

func TestTotalsCodecReadsTheLiveCountsOfStoredRows(t *testing.T) {
	got, err := codecs.TotalsCodec{}.Decode(goldenCounts(t))
	require.NoError(t, err)
	require.Equal(t, &codecs.Totals{Live: map[string]int64{"CREATED": 1_000_000, "ON_A_BOAT": -2}}, got)

	got, err = codecs.TotalsCodec{}.Decode(stored.AppendCounts(nil, []model.StatusCount{{Status: "DELIVERED", Closed: 3}}))
	require.NoError(t, err)
	require.Equal(t, &codecs.Totals{Live: map[string]int64{}}, got)

	data, err := codecs.TotalsCodec{}.Encode(codecs.Totals{Live: map[string]int64{"CREATED": 2, "ASSIGNED": 1}})
	require.NoError(t, err)
	require.Equal(t, stored.AppendCounts(nil, []model.StatusCount{{Status: "ASSIGNED", Live: 1}, {Status: "CREATED", Live: 2}}), data)
}

func FuzzEventCodec(f *testing.F) {
	f.Add(documentedJSON(f, "events.md"))
	f.Add([]byte(`{"deliveryId":7,"status":"picked-up","occurredAt":1796000000,"sequence":"0"}`))
	codec := new(codecs.EventCodec)
	f.Fuzz(func(t *testing.T, data []byte) {
		event, err := codec.Decode(data)
		if err != nil {
			return
		}
		encoded, err := codec.Encode(event)
		require.NoError(t, err)
		again, err := codec.Decode(encoded)
		require.NoError(t, err)
		require.Equal(t, event, again)
	})
}

func FuzzReadSummary(f *testing.F) {
	f.Add(documentedJSON(f, "summaries.md"))
	for _, written := range writtenSummaries() {
		f.Add(written)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var first, second, reference codecs.Summary
		if codecs.ReadSummary(data, &first) != nil || !utf8.Valid(data) {
			return
		}
		encoded, err := codecs.SummaryCodec{}.Encode(&first)
		if err != nil {
			// A zone offset can move the years 0 and 9999 out of the range of RFC 3339.
			require.True(t, bytes.Contains(data, []byte("0000-")) || bytes.Contains(data, []byte("9999-")), "%v", err)
			return
		}
		require.NoError(t, codecs.ReadSummary(encoded, &second))
		require.NoError(t, json.Unmarshal(encoded, &reference))
		require.Equal(t, first, second)
		require.Equal(t, reference, second)
	})
}

// goldenCounts returns a row of the counts table as the first release stored it.
func goldenCounts(t *testing.T) []byte {
	t.Helper()
	text, err := os.ReadFile("stored/testdata/v1/status-counts.hex")
	require.NoError(t, err)
	row, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	require.NoError(t, err)
	return row
}
