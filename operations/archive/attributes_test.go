package archive_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
	"github.com/stretchr/testify/require"

	"deliverystat/operations/archive"
)

func TestOnlyADayWithAttributesHasTheirColumn(t *testing.T) {
	l := newLog(t, 1)
	l.produce(0, "29 10:00", "D-1", "DELIVERED")
	l.produce(0, "30 09:00", "D-2", "DELIVERED")
	l.append(0, "30 10:00", "D-3", `{"delivery_id":"D-3","outcome":"FAILED","attributes":{"courier":"김","reason":"=1+1","van":"007"}}`)
	l.append(0, "30 11:00", "D-4", `{"attributes":{"courier":"of no summary"}}`)
	write := func() map[string]string {
		folder := t.TempDir()
		_, err := l.run(folder, "31 12:00")
		require.NoError(t, err)
		return files(t, folder)
	}

	written, attributes, hasColumn := write(), map[string]map[string]string{}, map[string]bool{}
	for name, content := range written {
		file, err := parquet.OpenFile(strings.NewReader(content), int64(len(content)))
		require.NoError(t, err)
		_, hasColumn[name] = file.Schema().Lookup("attributes", "key_value", "value")
		for _, column := range file.Metadata().RowGroups[0].Columns {
			require.NotContains(t, column.MetaData.Encoding, format.DeltaLengthByteArray, "which not all readers support")
		}
		rows, err := parquet.Read[archive.AttributedRow](file, file.Size())
		require.NoError(t, err)
		for _, row := range rows {
			if len(row.Attributes) > 0 {
				attributes[row.DeliveryID] = row.Attributes
			}
		}
	}
	require.Equal(t, map[string]bool{"2026-11-29": false, "2026-11-30": true}, hasColumn)
	require.Equal(t, map[string]map[string]string{"D-3": {"courier": "김", "reason": "=1+1", "van": "007"}}, attributes)
	for range 5 {
		require.Equal(t, written, write(), "the order of a map must not change the bytes")
	}
}

// produceVersion4 writes the summaries of the golden archive with attributes. The queries in e2e/external/duckdb
// depend on each line.
func produceVersion4(l *log) {
	for _, s := range []struct{ written, id, members string }{
		{"34 10:00", "V4-1", `"delay_seconds":-60,"attributes":{"courier":"Kim","tracking_number":"001"}`},
		{"34 10:01", "V4-2", `"delay_seconds":0,"attributes":{"courier":"Kim"}`},
		{"34 10:02", "V4-3", `"delay_seconds":-5,"attributes":{"courier":"Kim"}`},
		{"34 10:03", "V4-4", `"delay_seconds":-9,"attributes":{"courier":"Lee","reason":"Kim"}`},
		{"34 10:04", "V4-5", `"attributes":{"courier":"Lee"}`},
		{"35 10:00", "V4-3", `"delay_seconds":-5,"attributes":{"courier":"Lee"}`}, // a delayed event has changed the courier
		{"35 10:01", "V4-6", `"delay_seconds":1,"attributes":{"courier":"Kim"}`},
	} {
		l.append(0, s.written, s.id, summaryOf(s.id, direct+","+s.members))
	}
}

func TestTheArchiveWithAttributesIsStillRead(t *testing.T) {
	l, current, golden := newLog(t, 1), t.TempDir(), filepath.Join("testdata", "v4")
	produceVersion4(l)
	_, err := l.run(current, "36 12:00")
	require.NoError(t, err)
	if _, err := os.Stat(golden); os.IsNotExist(err) && *write {
		require.NoError(t, os.CopyFS(golden, os.DirFS(current)))
	}

	for day, firstCourier := range map[string]string{"2026-12-04": "Kim", "2026-12-05": "Lee"} {
		read := func(folder string) []archive.AttributedRow {
			rows, err := parquet.ReadFile[archive.AttributedRow](filepath.Join(folder, "dt="+day, "delivery-summaries.parquet"))
			require.NoError(t, err)
			return rows
		}
		require.Equal(t, read(current), read(golden), day)
		require.Equal(t, firstCourier, read(golden)[0].Attributes["courier"], day)
	}
}
