package archive_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/model"
	"deliverystat/operations/archive"
)

// write makes the golden archive of the current version. Files that a release has written are never rewritten:
// put those of a new version in a new folder.
var write = flag.Bool("write-golden", false, "write the golden archive if there is none")

// story writes a summary as the service does. Each entry is a status and its start; the last one ended the
// delivery.
func (l *log) story(archivedIDs, id, attributes, text string) {
	l.t.Helper()
	lifecycle := model.BuiltinLifecycle()
	row := &model.Row{}
	for name, value := range pairs(attributes) {
		a, ok := model.ParseDimension(name)
		require.True(l.t, ok)
		row.Dimensions[a].Value = value
	}
	var closing model.Closing
	words := strings.SplitSeq(text, ", ")
	for word := range words {
		name, when, _ := strings.Cut(word, " ")
		instant := at(l.t, when).UnixNano()
		if name == "ABANDONED" {
			closing = model.Closing{Status: lifecycle.Abandoned(), ClosedAt: instant}
			continue
		}
		status, ok := lifecycle.Lookup(name)
		require.True(l.t, ok, name)
		row.Latest = model.OrderKey{Status: status, OccurredAt: instant}
		row.Timeline = append(row.Timeline, model.StatusTimes{Status: status, First: instant, Last: instant})
		closing = model.Closing{}
		if lifecycle.Terminal(status) {
			closing = model.Closing{Status: status, ClosedAt: instant}
		}
	}
	l.append(0, archivedIDs, id, string(codecs.AppendSummary(lifecycle, nil, id, row, closing, model.Arrival{})))
}

// pairs reads "region=seoul service=courier-a".
func pairs(text string) map[string]string {
	found := map[string]string{}
	for field := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(field, "=")
		found[name] = value
	}
	return found
}

// produceGolden writes the summaries of the golden archive: days around the end of a month, with every outcome.
// The queries in e2e/external/duckdb depend on each line.
func produceGolden(l *log) {
	const a, b = "region=seoul service=courier-a store_id=S-1 order_id=O-1", "region=busan service=courier-b"
	l.story("28 23:58", "early", a, "CREATED 28 23:00, ASSIGNED 28 23:10, DELIVERED 29 00:05") // its sender's clock is ahead
	l.story("29 10:40", "D-1", a, "CREATED 29 10:00, ASSIGNED 29 10:05, PICKED_UP 29 10:20, DELIVERED 29 10:40")
	l.story("29 11:20", "D-2", a, "CREATED 29 11:00, ASSIGNED 29 11:10, CANCELLED 29 11:20")
	l.append(0, "30 07:00", "D-1", "no summary")
	l.story("30 08:00", "D-5", "region=seoul", "CREATED 23 08:00, ABANDONED 30 08:00")
	l.story("30 13:30", "D-3", b, "CREATED 30 12:00, ASSIGNED 30 12:30, DELIVERED 30 13:30")
	l.story("30 21:00", "D-7", "service=courier-b", "DELIVERED 30 21:00")
	l.story("30 22:50", "D-4", b, "CREATED 30 22:00, ASSIGNED 30 22:10, DELIVERED 30 22:50")
	l.story("31 00:20", "D-6", a, "CREATED 30 23:50, ASSIGNED 30 23:55, DELIVERED 31 00:20")
	l.story("31 09:00", "D-4", b, "CREATED 30 22:00, ASSIGNED 30 22:10, DELIVERED 30 22:50, RETURNING 31 09:00")
	l.story("31 09:05", "D-7", b, "CREATED 30 20:00, DELIVERED 30 21:00") // an event that came late
	l.story("31 10:00", "D-4", b, "CREATED 30 22:00, ASSIGNED 30 22:10, DELIVERED 30 22:50, RETURNING 31 09:00, RETURNED 31 10:00")
}

// An archive outlives the release that has written it.
func TestTheArchiveOfVersion1IsStillRead(t *testing.T) {
	l := newLog(t, 1)
	produceGolden(l)
	current, golden := t.TempDir(), filepath.Join("testdata", "v1")
	_, err := l.run(current, "32 12:00")
	require.NoError(t, err)
	if _, err := os.Stat(golden); os.IsNotExist(err) && *write {
		require.NoError(t, os.CopyFS(golden, os.DirFS(current)))
	}
	for _, day := range []string{"2026-11-28", "2026-11-29", "2026-11-30", "2026-12-01"} {
		read := func(folder string) []archive.Row {
			rows, err := parquet.ReadFile[archive.Row](filepath.Join(folder, "dt="+day, "delivery-summaries.parquet"))
			require.NoError(t, err)
			return rows
		}
		require.NotEmpty(t, read(golden))
		rows := read(current)
		for i := range rows { // version 1 lacks these columns
			rows[i].Partial, rows[i].Stays = nil, nil
		}
		require.Equal(t, rows, read(golden), day)
	}
	// A run continues it.
	folder := t.TempDir()
	require.NoError(t, os.CopyFS(folder, os.DirFS(golden)))
	l.story("32 10:00", "D-8", "", "CREATED 32 09:00, DELIVERED 32 10:00")
	said, err := l.run(folder, "33 12:00", func(a *archive.Archive) { a.AcceptOtherTopic = true })
	require.NoError(t, err)
	require.Equal(t, "dt=2026-12-02/delivery-summaries.parquet: 13 records, 1 of them not summaries and stored unparsed, 0.0 MB\n", said, "to a broker of today its topic is another one")
}
