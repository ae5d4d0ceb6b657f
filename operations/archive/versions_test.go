package archive_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/require"

	"deliverystat/operations/archive"
)

// summaryOf returns a summary of a delivery on 27 November. Times are written as @10:05.
func summaryOf(id, members string) string {
	parts := strings.Split(members, "@")
	for i := 1; i < len(parts); i++ {
		parts[i] = `"2026-11-27T` + parts[i][:len("10:05")] + `:00Z"` + parts[i][len("10:05"):]
	}
	return fmt.Sprintf(`{"delivery_id":%q,"outcome":"DELIVERED","status":"DELIVERED","region":"jeju","service":"courier-c",%s}`, id, strings.Join(parts, ""))
}

// The first courier drops the delivery. Releases without stays gave each status the time until the next one first occurred.
const (
	reassigned = `"opened_at":@10:00,"closed_at":@10:49,"duration_seconds":2940,"timeline":[{"status":"CREATED","first":@10:00,"last":@10:05,"seconds":%d},` +
		`{"status":"ASSIGNED","first":@10:02,"last":@10:45,"seconds":%d},{"status":"DELIVERED","first":@10:49,"last":@10:49,"seconds":0}]`
	direct = `"opened_at":@10:00,"closed_at":@10:30,"duration_seconds":1800,"timeline":[{"status":"CREATED","first":@10:00,"last":@10:00,"seconds":1200},` +
		`{"status":"ASSIGNED","first":@10:20,"last":@10:20,"seconds":600},{"status":"DELIVERED","first":@10:30,"last":@10:30,"seconds":0}]`
)

// produceVersion2 writes the summaries of the golden archive with the column correction.
func produceVersion2(l *log) {
	l.append(0, "32 10:00", "V2-1", summaryOf("V2-1", direct+`,"correction":{"kind":"close","by":"night desk","reason":"signed on paper","as_of":@11:00}`))
	l.append(0, "32 10:01", "V2-2", summaryOf("V2-2", fmt.Sprintf(reassigned, 120, 2820)))
}

// produceVersion3 writes the summaries of the golden archive with promises and stays. The queries in e2e/external/duckdb
// depend on each line of both versions.
func produceVersion3(l *log) {
	l.append(0, "33 10:00", "V3-1", summaryOf("V3-1", fmt.Sprintf(reassigned, 2520, 420)+
		`,"promised_by":@11:00,"first_promised_by":@10:40,"starts_at":@10:01,"delay_seconds":540,"stays":[{"status":"CREATED","since":@10:00,"seconds":120},`+
		`{"status":"ASSIGNED","since":@10:02,"seconds":180},{"status":"CREATED","since":@10:05,"seconds":2400},`+
		`{"status":"ASSIGNED","since":@10:45,"seconds":240},{"status":"DELIVERED","since":@10:49,"seconds":0}]`))
	l.append(0, "33 10:01", "V3-2", summaryOf("V3-2", direct+`,"promised_by":@10:30,"first_promised_by":@10:30,"delay_seconds":0`))
	l.append(0, "33 10:02", "V3-3", summaryOf("V3-3", direct+`,"promised_by":@11:00,"first_promised_by":@11:00,"delay_seconds":-1800,"partial":true`))
	l.append(0, "33 10:03", "V3-4", summaryOf("V3-4", fmt.Sprintf(reassigned, 120, 2820))) // from before the upgrade
	l.append(0, "33 10:04", "V3-5", "no summary")
}

func rowsOf(t *testing.T, folder, day string) []archive.Row {
	t.Helper()
	rows, err := parquet.ReadFile[archive.Row](filepath.Join(folder, "dt="+day, "delivery-summaries.parquet"))
	require.NoError(t, err)
	return rows
}

func TestTheArchiveOfVersion2IsStillRead(t *testing.T) {
	l, current := newLog(t, 1), t.TempDir()
	produceVersion2(l)
	_, err := l.run(current, "33 12:00")
	require.NoError(t, err)
	rows := rowsOf(t, current, "2026-12-02")
	require.Len(t, rows, 2)
	for i := range rows { // version 2 lacks these columns
		rows[i].Partial, rows[i].Stays = nil, nil
	}
	require.Equal(t, rows, rowsOf(t, filepath.Join("testdata", "v2"), "2026-12-02"))
}

func TestPromisesAndStaysAreArchived(t *testing.T) {
	l, current, golden := newLog(t, 1), t.TempDir(), filepath.Join("testdata", "v3")
	produceVersion3(l)
	_, err := l.run(current, "34 12:00")
	require.NoError(t, err)
	if _, err := os.Stat(golden); os.IsNotExist(err) && *write {
		require.NoError(t, os.CopyFS(golden, os.DirFS(current)))
	}

	rows := rowsOf(t, current, "2026-12-03")
	require.Equal(t, rows, rowsOf(t, golden, "2026-12-03"))
	micros := func(clock string) int64 { return at(t, "27 "+clock).UnixMicro() }
	first := rows[0]
	require.Equal(t, []int64{micros("11:00"), micros("10:40"), micros("10:01")}, []int64{first.PromisedBy, first.FirstPromisedBy, first.StartsAt})
	require.Equal(t, archive.SingleStay{Status: "CREATED", Since: micros("10:05"), Seconds: new(2400.)}, first.Stays[2])
	require.Equal(t, archive.SingleStay{Status: "ASSIGNED", Since: micros("10:20"), Seconds: new(600.)}, rows[1].Stays[1], "from the timeline")
	var delays []*float64
	var partial []*bool
	for _, row := range rows {
		delays, partial = append(delays, row.Delay), append(partial, row.Partial)
	}
	require.Equal(t, []*float64{new(540.), new(0.), new(-1800.), nil, nil}, delays)
	require.Equal(t, []*bool{new(false), new(false), new(true), new(true), nil}, partial)
}
