package stored_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/model"
)

func TestReadingAndWritingARowAllocatesNothing(t *testing.T) { //nolint:paralleltest // AllocsPerRun would count what runs beside it
	l := model.BuiltinLifecycle()
	row := benchmarkRow(l)
	wire := stored.AppendRow(l, nil, row)
	scans := model.History{Events: []model.OrderKey{row.Latest, row.Latest, row.Latest}}
	withHistory := *row
	withHistory.History = string(l.AppendHistory(nil, &scans))
	longWire := stored.AppendRow(l, nil, &withHistory)
	var (
		err    error
		buffer stored.RowBuffer
		room   = make([]byte, 0, 2048)
	)
	for name, do := range map[string]func(){
		"read a row":                func() { _, _ = buffer.Read(l, wire) },
		"read a row with a history": func() { _, err = buffer.Read(l, longWire) },
		"append a row":              func() { room = stored.AppendRow(l, room[:0], row) },
		"append a summary": func() {
			room = codecs.AppendSummary(l, room[:0], "D-20261130-000042", row, model.Closing{Status: row.Latest.Status, ClosedAt: row.Latest.OccurredAt + 1}, model.Arrival{At: row.Latest.OccurredAt})
		},
	} {
		require.Zero(t, testing.AllocsPerRun(100, do), name)
	}
	require.NoError(t, err)
}
