package codecs_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func TestDecodingAllocatesNothing(t *testing.T) { //nolint:paralleltest // AllocsPerRun would count what runs beside it
	d, err := codecs.NewDecoder(codecs.FormatAuto, codecs.BuiltinLifecycle())
	require.NoError(t, err)
	record := &codecs.Record{Key: "D-20261130-000042", Value: []byte(nativeEvent)}
	var event codecs.Decoded
	require.Zero(t, testing.AllocsPerRun(100, func() { d.Decode(record, &event) }))
	require.Equal(t, codecs.IsEvent, event.Outcome)
}

func TestReadingAndWritingARowAllocatesNothing(t *testing.T) { //nolint:paralleltest // AllocsPerRun would count what runs beside it
	l := codecs.BuiltinLifecycle()
	row := benchmarkRow(l)
	wire := codecs.AppendRow(l, nil, row)
	scans := codecs.History{Events: []codecs.OrderKey{row.Winner, row.Winner, row.Winner}}
	withHistory := *row
	withHistory.History = string(l.AppendHistory(nil, &scans))
	longWire := codecs.AppendRow(l, nil, &withHistory)
	var (
		err    error
		buffer codecs.RowBuffer
		room   = make([]byte, 0, 2048)
	)
	for name, do := range map[string]func(){
		"read a row":                func() { _, _ = buffer.Read(l, wire) },
		"read a row with a history": func() { _, err = buffer.Read(l, longWire) },
		"append a row":              func() { room = codecs.AppendRow(l, room[:0], row) },
		"append a summary": func() {
			room = codecs.AppendSummary(l, room[:0], "D-20261130-000042", row, codecs.Closing{Status: row.Winner.Status, ClosedAt: row.Winner.OccurredAt + 1})
		},
	} {
		require.Zero(t, testing.AllocsPerRun(100, do), name)
	}
	require.NoError(t, err)
}

func TestNamedAttributesTakeOneAllocation(t *testing.T) { //nolint:paralleltest // as above
	d := namedSource(t, "")
	record := &codecs.Record{Value: []byte(namedStart + `,"deliverystat_attr_courier":"Kim","deliverystat_attr_hub":"east"}`)}
	var event codecs.Decoded
	require.Equal(t, 1, int(testing.AllocsPerRun(100, func() { d.Decode(record, &event) })))
}
