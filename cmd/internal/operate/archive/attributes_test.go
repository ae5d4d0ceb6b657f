package archive_test

import (
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/operate/archive"
)

func TestOnlyADayWithNamedAttributesHasTheirColumn(t *testing.T) {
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
