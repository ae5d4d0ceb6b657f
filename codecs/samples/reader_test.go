package samples_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"deliverystat/codecs/samples"
)

const (
	first  = `{"delivery_id":"D-1","status":"배차완료","occurred_at":"2026-12-24T14:00:00Z"}`
	second = `{"delivery_id":"D-2","status":"취소","occurred_at":"2026-12-24T14:05:00Z"}`
)

// read returns all that r holds: values, or what is said of a record without.
func read(t *testing.T, r io.Reader) (values []string, places []string, reader *samples.Reader) {
	t.Helper()
	reader = samples.NewReader(r)
	for {
		var record samples.Record
		err := reader.Read(&record)
		if errors.Is(err, io.EOF) {
			return values, places, reader
		}
		require.NoError(t, err)
		value := string(record.Value)
		if b := new(bytes.Buffer); json.Compact(b, record.Value) == nil {
			value = b.String()
		}
		switch {
		case record.TooLong:
			value = "too long"
		case record.Fault != "":
			value = "broken: " + value
		}
		values, places = append(values, value), append(places, record.Place.String())
	}
}

func encoded(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	out, err := e.NewEncoder().String(text)
	require.NoError(t, err)
	return out
}

func gzipped(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := io.WriteString(w, text)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return b.String()
}

func zstandard(t *testing.T, text string) string {
	t.Helper()
	w, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	return string(w.EncodeAll([]byte(text), nil))
}

// However two events were saved, they are the same two events.
func TestTheSameEventsHoweverTheyAreSaved(t *testing.T) {
	lines := first + "\n" + second + "\n"
	pretty := strings.NewReplacer(`{`, "{\n  ", `,`, ",\n  ", `}`, "\n}", `":`, `": `).Replace
	table := "delivery_id,status,occurred_at\nD-1,배차완료,2026-12-24T14:00:00Z\nD-2,취소,2026-12-24T14:05:00Z\n"
	spreadsheet := strings.ReplaceAll(table, ",", ";")
	for name, text := range map[string]string{
		"JSON lines":                   lines,
		"without a last line feed":     strings.TrimSuffix(lines, "\n"),
		"blank lines":                  "\n\n" + first + "\n  \n\t\n" + second + "\n\n",
		"CR LF":                        strings.ReplaceAll(lines, "\n", "\r\n"),
		"CR":                           strings.ReplaceAll(lines, "\n", "\r"),
		"one right after another":      first + second,
		"an array in one line":         "[" + first + "," + second + "]",
		"an array of lines":            "[\n" + first + ",\n" + second + "\n]\n",
		"a part of an array":           first + ",\n" + second + ",\n",
		"pretty-printed":               pretty(first) + "\n" + pretty(second) + "\n",
		"a pretty-printed array":       "[\n" + pretty(first) + ",\n" + pretty(second) + "\n]",
		"brackets beside each other":   "[" + pretty(first) + ", " + pretty(second) + "]",
		"a sequence of RFC 7464":       "\x1e" + first + "\n\x1e" + second + "\n",
		"a byte-order mark":            "\ufeff" + lines,
		"two files with marks":         "\ufeff" + first + "\n\ufeff" + second,
		"UTF-16 little-endian":         encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), lines),
		"UTF-16 big-endian":            encoded(t, unicode.UTF16(unicode.BigEndian, unicode.UseBOM), lines),
		"gzip":                         gzipped(t, lines),
		"two gzip files in one":        gzipped(t, first+"\n") + gzipped(t, second),
		"zstd":                         zstandard(t, lines),
		"zstd in gzip":                 gzipped(t, zstandard(t, lines)),
		"frames of a schema registry":  "\x00\x00\x00\x00\x02" + first + "\n\x00\x00\x00\x00\x22" + second + "\n",
		"frames with a line feed":      "\x00\x00\x00\x00\n" + first + "\n\x00\x00\x00\x01\xc8" + second + "\n",
		"keys by tabs":                 "D-1\t" + first + "\nD-2\t" + second,
		"keys by colons":               "D-1:" + first + "\nD-2:" + second,
		"keys in JSON":                 `{"delivery_id":"D-1"}` + "\t" + first + "\n" + `"D-2"` + "\t" + second,
		"all that a consumer prints":   "CreateTime:1796000400123\tPartition:0\tOffset:0\tD-1\t" + first + "\nCreateTime:1796000400123\tPartition:0\tOffset:1\tD-2\t" + second,
		"a block of Markdown":          "```json\n" + lines + "```\n",
		"a log":                        "2026-12-24T14:00:01 INFO  sent " + first + "\n2026-12-24T14:05:01 INFO  sent " + second,
		"CSV":                          table,
		"CSV with a mark and CR LF":    "\ufeff" + strings.ReplaceAll(table, "\n", "\r\n"),
		"TSV in UTF-16, as Excel's":    encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), strings.ReplaceAll(table, ",", "\t")),
		"semicolons":                   spreadsheet,
		"vertical bars":                strings.ReplaceAll(table, ",", "|"),
		"carets":                       strings.ReplaceAll(table, ",", "^"),
		"control characters":           strings.ReplaceAll(table, ",", "\x01"),
		"a separator that is named":    "sep=;\n" + spreadsheet,
		"all quoted":                   `"` + strings.NewReplacer(",", `","`, "\n", "\"\n\"").Replace(strings.TrimSuffix(table, "\n")) + `"`,
		"a title":                      "배달 내역\n\n" + table,
		"a title with cells":           "배달 내역;;\n기간;2026-12-24;\n;;\n" + spreadsheet,
		"a total":                      table + "합계 2건,,\n",
		"a total in a cell of its own": table + "합계,,2\n",
		"a total in English":           table + ",Grand Total:,2\n",
		"empty rows and columns":       strings.ReplaceAll(table, "\n", ",,\n") + ",,,,\n,,,,\n",
		"two tables in one":            table + strings.Replace(table, "D-1,배차완료,2026-12-24T14:00:00Z\nD-2,취소,2026-12-24T14:05:00Z\n", "", 1),
		"a table of psql":              " delivery_id | status | occurred_at\n----+----+----\n D-1 | 배차완료 | 2026-12-24T14:00:00Z\n D-2 | 취소 | 2026-12-24T14:05:00Z\n(2 rows)\n",
		"a table of mysql":             "+---+---+---+\n| delivery_id | status | occurred_at |\n+---+---+---+\n| D-1 | 배차완료 | 2026-12-24T14:00:00Z |\n| D-2 | 취소 | 2026-12-24T14:05:00Z |\n+---+---+---+\n",
		"formulas that keep a text":    strings.ReplaceAll(table, "D-1", `="D-1"`),
		"kcat -J":                      wrapped(`{"topic":"t","partition":0,"offset":0,"tstype":"create","ts":1796000400123,"key":"D-1","payload":VALUE}`),
		"rpk":                          wrapped("{\n  \"topic\": \"t\",\n  \"value\": VALUE,\n  \"timestamp\": 1796000400123,\n  \"partition\": 0,\n  \"offset\": 0\n}"),
	} {
		t.Run(name, func(t *testing.T) {
			values, _, _ := read(t, strings.NewReader(text))
			require.Equal(t, []string{first, second}, values)

			values, _, _ = read(t, iotest.OneByteReader(strings.NewReader(text)))
			require.Equal(t, []string{first, second}, values, "in small pieces")
		})
	}
}

// wrapped returns both events as a consumer prints them.
func wrapped(around string) string {
	quoted := func(s string) string { return `"` + strings.ReplaceAll(s, `"`, `\"`) + `"` }
	return strings.Replace(around, "VALUE", quoted(first), 1) + "\n" + strings.Replace(around, "VALUE", quoted(second), 1) + "\n"
}

// A record that breaks off does not take the next one with it.
func TestABrokenRecordDoesNotSwallowTheNext(t *testing.T) {
	for name, c := range map[string]struct {
		text   string
		places []string // of the broken one and of what is found after it
	}{
		"cut off within a text":       {first[:40] + "\n" + second, []string{"line 1", "line 2"}},
		"cut off after a comma":       {`{"delivery_id":"D-1",` + "\n" + second, []string{"line 1", "line 2"}},
		"cut off after a value":       {`{"delivery_id":"D-1"` + "\n" + second, []string{"line 1", "line 2"}},
		"cut off after a colon":       {`{"delivery_id":` + "\n" + second, []string{"line 1", "line 2"}},
		"a quote is missing":          {`{"delivery_id":"D-1,"status":"CREATED"}` + "\n" + second, []string{"line 1", "line 2"}},
		"a wrong bracket":             {`{"delivery_id":["D-1"}` + "\n" + second, []string{"line 1", "line 2"}},
		"over several lines":          {"{\n  \"delivery_id\": \"D-1,\n  \"to\": {\n    \"city\": \"x\"\n  }\n}\n" + second, []string{"line 1", "line 7"}},
		"in an array of several":      {"[\n  {\n    \"delivery_id\": \"D-1,\n    \"status\": {}\n  },\n  " + second + "\n]", []string{"line 2", "line 6"}},
		"beside each other":           {"[{\n  \"delivery_id\": \"D-1,\n  \"status\": \"x\"\n}, " + second + "]", []string{"line 1", "line 4"}},
		"no quotes at all, no event":  {"delivered, thank you\n" + second, []string{"line 1", "line 2"}},
		"a single quote, and a comma": {`{'delivery_id':'D-1'}` + "\n" + second, []string{"line 1", "line 2"}},
	} {
		t.Run(name, func(t *testing.T) {
			values, places, _ := read(t, strings.NewReader(c.text))
			require.Len(t, values, 2, "%q", values)
			require.NotEqual(t, first, values[0])
			require.JSONEq(t, second, values[1])
			require.Equal(t, c.places, places)
		})
	}
}

func TestTheEndOfAFileMayBreakARecord(t *testing.T) {
	values, places, _ := read(t, strings.NewReader(first+"\n"+second[:30]))
	require.Equal(t, []string{first, "broken: " + second[:30]}, values)
	require.Equal(t, []string{"line 1", "line 2"}, places)
}

// A client that writes row by row can die after any byte.
func TestAStrictReaderAcceptsAnArrayOnlyWithItsEnd(t *testing.T) {
	isAccepted := func(text string) bool {
		reader := samples.NewReader(strings.NewReader(text))
		reader.Strict = true
		for {
			var record samples.Record
			if err := reader.Read(&record); err != nil {
				return errors.Is(err, io.EOF)
			}
		}
	}
	const bracket = `{"delivery_id":"]","status":"[","items":[1]}`
	for _, whole := range []string{
		"[" + first + "," + second + "," + bracket + "]",
		"[\r\n  " + first + ",\r\n  " + bracket + ",\r\n  " + second + "\r\n]",
		"[" + first + ", \n " + second + "]",
	} {
		require.True(t, isAccepted(whole+"\n"), whole)
		require.True(t, isAccepted(whole+"\n"+whole), "one array for each page")
		for n := strings.Index(whole, first) + len(first); n < len(whole); n++ {
			require.False(t, isAccepted(whole[:n]), whole[:n])
			require.False(t, isAccepted(whole+"\n"+whole[:n]), whole[:n])
		}
	}
	require.True(t, isAccepted(first+"\n"+bracket+"\n"))
	require.True(t, isAccepted("D-1\t"+`{"status":"CREATED","note":"gate [B"}`+"\n"), "a console consumer prints the key")
}

func TestPlaces(t *testing.T) {
	_, places, _ := read(t, strings.NewReader("\n["+first+","+second+",\n\n"+first+"]"))
	require.Equal(t, []string{"line 2", "line 2, record 2", "line 4"}, places)
	_, places, _ = read(t, strings.NewReader("title\n\nid,text,at\n1,\"two\nlines\",3\n2,x,3"))
	require.Equal(t, []string{"line 4", "line 6"}, places)
}

func TestOversizedRecords(t *testing.T) {
	large := `{"note":"` + strings.Repeat("x", 3*samples.MaxRecord) + `"}`
	values, _, _ := read(t, strings.NewReader(first+"\n"+large+"\n"+second+"\n"+large))
	require.Equal(t, []string{first, "too long", second, "too long"}, values)

	values, _, _ = read(t, strings.NewReader(first+"\n"+strings.Repeat("x", 3*samples.MaxRecord)+"\n"+second))
	require.Equal(t, []string{first, "too long", second}, values)
}

// The key, the time and the headers of a record count where a file has them.
func TestWhatConsumersPrintBesideTheValue(t *testing.T) {
	for name, text := range map[string]string{
		"console": "CreateTime:1796000400123\tD-1\t" + first,
		"kcat -J": `{"topic":"t","partition":0,"offset":0,"ts":1796000400123,"headers":["id","e-1"],"key":"D-1","payload":"{}"}`,
		"rpk":     `{"topic":"t","key":"D-1","value":"{}","headers":[{"key":"id","value":"e-1"}],"timestamp":1796000400123,"partition":0,"offset":0}`,
	} {
		t.Run(name, func(t *testing.T) {
			var record samples.Record
			require.NoError(t, samples.NewReader(strings.NewReader(text)).Read(&record))
			require.Equal(t, "D-1", string(record.Key))
			require.Equal(t, int64(1796000400123)*1e6, record.Time)
			if name != "console" {
				require.Equal(t, "id", record.Headers[0].Key)
				require.Equal(t, "e-1", string(record.Headers[0].Value))
			}
		})
	}
}

func TestCellsOfATable(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"names with dots":       {"id,to.region,to.city\n1,서울,강남", `{"id":"1","to":{"region":"서울","city":"강남"}}`},
		"a name that is both":   {"id,to,to.city\n1,x,y", `{"id":"1","to":"x","to.city":"y"}`},
		"nothing in a cell":     {"id,to.region,note,at\n1,,NULL,\\N\n", "left out"},
		"quotes and separators": {"id,note\n1,\"a, \"\"b\"\"\"", `{"id":"1","note":"a, \"b\""}`},
		"a column without name": {",id,note,at\n0,1,x,y", `{"id":"1","note":"x","at":"y"}`},
		"a cell too many":       {"id,note,at\n1,a, b,2\n", "broken: 1,a,b,2"},
		"a native field":        {"Delivery ID,STATUS,note\n1,a,b", `{"Delivery ID":"1","STATUS":"a","note":"b","delivery_id":"1","status":"a"}`},
		"the same name twice":   {"id,note,note\n1,a,b", `{"id":"1","note":"a"}`},
	} {
		t.Run(name, func(t *testing.T) {
			values, _, reader := read(t, strings.NewReader(c.text))
			if c.want == "left out" {
				require.Empty(t, values)
				require.Contains(t, reader.Notes(), "1 rows have only one cell and were skipped")
				return
			}
			require.Equal(t, []string{c.want}, values)
		})
	}
}

// A file without events gives one error, with the fix.
func TestFilesWithoutEvents(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"a workbook":            {"PK\x03\x04\x14\x00", "an Excel workbook or a ZIP archive: save the sheet as CSV"},
		"Parquet":               {"PAR1\x15\x04", "a Parquet file"},
		"tar in gzip":           {gzipped(t, "events.json"+strings.Repeat("\x00", 246)+"ustar\x0000"), "a tar archive"},
		"gzip that is none":     {"\x1f\x8bhello", "has a gzip header but cannot be decompressed"},
		"prose":                 {"hello\nworld\n", `neither JSON nor a table, and begins with "hello"`},
		"a table without names": {"D-1,12,2026-12-24T14:00:00Z\nD-2,13,2026-12-24T14:05:00Z\n", "without a header row"},
	} {
		t.Run(name, func(t *testing.T) {
			reader := samples.NewReader(strings.NewReader(c.text))
			err := reader.Start()
			require.ErrorContains(t, err, c.want)
			require.ErrorAs(t, err, new(*samples.FileError))
			require.Equal(t, err, reader.Read(&samples.Record{}))
		})
	}
}

// What was read of a damaged file counts; then the error is reported.
func TestATruncatedCompressedFile(t *testing.T) {
	packed := gzipped(t, first+"\n"+second+"\n")
	reader := samples.NewReader(strings.NewReader(packed[:len(packed)-4]))
	var record samples.Record
	require.NoError(t, reader.Read(&record))
	require.JSONEq(t, first, string(record.Value))
	require.NoError(t, reader.Read(&record))
	require.ErrorContains(t, reader.Read(&record), "the gzip file is truncated")
}

func TestNotes(t *testing.T) {
	_, _, reader := read(t, strings.NewReader("title\nid;name\n1;서울\n"))
	require.Equal(t, []string{"the file is a table separated by semicolons, with its header row in line 2"}, reader.Notes())
}

// Records from a pipe are returned without waiting for more.
func TestEventsOfAPipeAreReturnedAtOnce(t *testing.T) {
	from, to := io.Pipe()
	reader := samples.NewReader(from)
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		_, _ = io.WriteString(to, first+"\n")
	}()
	var record samples.Record
	require.NoError(t, reader.Read(&record))
	require.JSONEq(t, first, string(record.Value))
	<-sent
	require.NoError(t, to.Close())
	require.Equal(t, io.EOF, reader.Read(&record))
}

func TestOpen(t *testing.T) {
	path := filepath.Join(t.TempDir(), "events")
	require.NoError(t, os.WriteFile(path, []byte(first), 0o600))
	reader, err := samples.Open(path, nil)
	require.NoError(t, err)
	var record samples.Record
	require.NoError(t, reader.Read(&record))
	require.NoError(t, reader.Close())

	_, err = samples.Open(filepath.Dir(path), nil)
	require.ErrorContains(t, err, "is a directory")
	_, err = samples.Open(path+"x", nil)
	require.ErrorIs(t, err, os.ErrNotExist)
	reader, err = samples.Open("-", strings.NewReader(first))
	require.NoError(t, err)
	require.NoError(t, reader.Read(&record))
	require.NoError(t, reader.Close())
}
