package samples_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
)

// clientForms holds the same two rows as database clients print them.
var clientForms = map[string]string{
	"sqlcmd": `
id         state      at
---------- ---------- -------------------
D-1        배차완료       2026-12-24 14:00:00
D-2        NEW        2026-12-24 14:05:00

(2 rows affected)

Completion time: 2026-12-24T14:06:00`,
	"sqlite3 -column, padded to screen columns": `
id   state     at
---  --------  -------------------
D-1  배차완료  2026-12-24 14:00:00
D-2  NEW       2026-12-24 14:05:00`,
	"Db2, padded to bytes": `
id  state        at
--- ------------ -------------------
D-1 배차완료 2026-12-24 14:00:00
D-2 NEW          2026-12-24 14:05:00

  2 record(s) selected.`,
	"PowerShell's Format-Table": `
 id state    at
 -- -----    --
D-1 배차완료 2026-12-24 14:00:00
D-2 NEW      2026-12-24 14:05:00`,
	"column -t": `
id   state     at
D-1  배차완료  2026-12-24 14:00:00
D-2  NEW       2026-12-24 14:05:00`,
	"an underlined title": `
Open deliveries
---------------
id  state    at
--- -------- -------------------
D-1 배차완료 2026-12-24 14:00:00
D-2 NEW      2026-12-24 14:05:00`,
	"a spool file with tabs and pages": `
SQL> select id, state,
  2  at from deliveries;

id	   state    at
---------- -------- -------------------
D-1	   배차완료 2026-12-24 14:00:00

id	   state    at
---------- -------- -------------------
D-2	   NEW	    2026-12-24 14:05:00

2 rows selected.

Elapsed: 00:00:00.01
SQL> spool off`,
	"a spool file with folded rows": `
SQL> select * from deliveries;

id         state
---------- --------
at
------------------------------
D-1        배차완료
2026-12-24 14:00:00

D-2        NEW
2026-12-24 14:05:00


SQL> spool off`,
	"a spool file in CSV": `
SQL> select id, state, at from deliveries;

"id","state","at"
"D-1","배차완료","2026-12-24 14:00:00"
"D-2","NEW","2026-12-24 14:05:00"

SQL> spool off`,
	"psql -e --csv": `
SELECT id, state, at
FROM deliveries
id,state,at
D-1,배차완료,2026-12-24 14:00:00
D-2,NEW,2026-12-24 14:05:00`,
	"psql with Unicode lines": `
 id  │  state   │         at
─────┼──────────┼─────────────────────
 D-1 │ 배차완료 │ 2026-12-24 14:00:00
 D-2 │ NEW      │ 2026-12-24 14:05:00
(2 rows)`,
	"DuckDB": `
┌─────────┬──────────┬─────────────────────┐
│   id    │  state   │         at          │
│ varchar │ varchar  │      timestamp      │
├─────────┼──────────┼─────────────────────┤
│ D-1     │ 배차완료 │ 2026-12-24 14:00:00 │
│ D-2     │ NEW      │ 2026-12-24 14:05:00 │
├─────────┴──────────┴─────────────────────┤
│ 2 rows                         3 columns │
└──────────────────────────────────────────┘`,
	"ClickHouse": `
   ┌─id──┬─state────┬──────────────────at─┐
1. │ D-1 │ 배차완료 │ 2026-12-24 14:00:00 │
2. │ D-2 │ NEW      │ 2026-12-24 14:05:00 │
   └─────┴──────────┴─────────────────────┘`,
	"psql -x": `
-[ RECORD 1 ]--------------
id    | D-1
state | 배차완료
at    | 2026-12-24 14:00:00
-[ RECORD 2 ]--------------
id    | D-2
state | NEW
at    | 2026-12-24 14:05:00

Time: 0.412 ms`,
	"psql -x in a frame": `
┌─[ RECORD 1 ]────────────────┐
│ id    │ D-1                 │
│ state │ 배차완료            │
│ at    │ 2026-12-24 14:00:00 │
├─[ RECORD 2 ]────────────────┤
│ id    │ D-2                 │
│ state │ NEW                 │
│ at    │ 2026-12-24 14:05:00 │
└───────┴─────────────────────┘`,
	"psql -x -A":    "\nSET\nTiming is on.\nid|D-1\nstate|배차완료\nat|2026-12-24 14:00:00\n\nid|D-2\nstate|NEW\nat|2026-12-24 14:05:00",
	"psql -x --csv": "\nid,D-1\nstate,배차완료\nat,2026-12-24 14:00:00\nid,D-2\nstate,\"NEW\"\nat,2026-12-24 14:05:00",
	"mysql -E": `
*************************** 1. row ***************************
   id: D-1
state: 배차완료
   at: 2026-12-24 14:00:00
 note: NULL
*************************** 2. row ***************************
   id: D-2
state: NEW
   at: 2026-12-24 14:05:00
 note:
2 rows in set (0.00 sec)`,
	"sqlite3 -line": "\n   id = D-1\nstate = 배차완료\n   at = 2026-12-24 14:00:00\n\n   id = D-2\nstate = NEW\n   at = 2026-12-24 14:05:00",
	"DBeaver":       "\n{\n\"select id, state, at from deliveries\": [\n" + twoRows + "\n]}",
	"ClickHouse JSON": `
{"meta":[{"name":"id","type":"String"},{"name":"state","type":"String"}],"data":[` + twoRows + `],"rows":2,"statistics":{"elapsed":0.1}}`,
	"SQL Developer": `
{"results":[{"columns":[{"name":"ID"},{"name":"STATE"}],"items":[` + twoRows + `]}]}`,
	"phpMyAdmin": `
[
{"type":"header","version":"5.2.1","comment":"Export to JSON plugin for PHPMyAdmin"},
{"type":"database","name":"shop"},
{"type":"table","name":"deliveries","database":"shop","data":
[` + twoRows + `]
}
]`,
	"a response": `
{"status":"ok","request_id":"r-1","result":{"total":2,"deliveries":[` + twoRows + `]}}`,
	"columns and arrays": `
{"columns":["id","state","at"],"index":[0,1],"data":[["D-1","배차완료","2026-12-24 14:00:00"],["D-2","NEW","2026-12-24 14:05:00"]]}`,
	"arrays with a header row": `
{"range":"A1:C3","values":[["id","state","at"],["D-1","배차완료","2026-12-24 14:00:00"],["D-2","NEW","2026-12-24 14:05:00"]]}`,
}

const (
	rowOne  = `{"id":"D-1","state":"배차완료","at":"2026-12-24 14:00:00"}`
	rowTwo  = `{"id":"D-2","state":"NEW","at":"2026-12-24 14:05:00"}`
	twoRows = rowOne + ",\n" + rowTwo
)

func TestTheFormsOfDatabaseClients(t *testing.T) {
	for name, text := range clientForms {
		t.Run(name, func(t *testing.T) {
			for _, saved := range []string{text[1:], text + "\n", "\ufeff" + strings.ReplaceAll(text[1:]+"\n", "\n", "\r\n")} {
				values, _, _ := read(t, strings.NewReader(saved))
				require.Equal(t, []string{rowOne, rowTwo}, values)

				values, _, _ = read(t, iotest.OneByteReader(strings.NewReader(saved)))
				require.Equal(t, []string{rowOne, rowTwo}, values, "in small pieces")
			}
		})
	}
}

func TestEmptyCellsAndLongValuesInClientForms(t *testing.T) {
	require.Equal(t, []string{"", "north side"}, column(t, "id  region     state\n--- ---------- -----\nD-1            NEW\nD-2 north side NEW\n", "region"))
	const expanded = "-[ RECORD 1 ]---\nid    | D-1\nnote  | ring   +\n      | state | twice\nstate | NEW\n"
	require.Equal(t, []string{"ring\nstate | twice"}, column(t, expanded, "note"))
	require.Equal(t, []string{"NEW"}, column(t, expanded, "state"))
	for _, line := range []string{"D-2-of-a-kind NEW 14:05", "0042"} {
		require.Contains(t, column(t, "id  state at\n--- ----- -----\nD-1 NEW   14:00\n"+line, "none")[1], "does not fit the columns")
	}
	require.Contains(t, column(t, "id │ state\n───┼───\nD-20… │ NEW\n", "none")[0], "shortened a value")
}

func TestExportsThatCannotBeReadNameTheCause(t *testing.T) {
	for text, want := range map[string]string{
		"│ id │ state │\n├────┼───────┤\n│ a  │ NEW   │\n│ ·  │  ·    │\n":                     "left out rows in line 4",
		"+--+-----+\n|id|state|\n+--+-----+\n|a |NEW  |\n+--+-----+\nonly showing top 1 row\n": "left out rows in line 6",
		"<?xml version=\"1.0\"?>\n<resultset statement=\"select id, state\">\n":                "XML or HTML",
		"INSERT INTO deliveries (id, state) VALUES ('a', 'NEW');\n":                            "SQL statements",
		`{"data":[["D-1","NEW","2026-12-24 14:00:00"]]}`:                                       "no column names",
	} {
		_, err := drain(samples.NewReader(strings.NewReader(text)))
		require.ErrorAs(t, err, new(*samples.FileError), text)
		require.ErrorContains(t, err, want)
	}
}

func TestAnObjectAroundRowsMayExceedARecord(t *testing.T) {
	text := `{"count":30000,"rows":[` + strings.Repeat(twoRows+",", 14_999) + twoRows + `],"next":null}`
	values, _, _ := read(t, strings.NewReader(text))
	require.Len(t, values, 30_000)

	_, err := drain(samples.NewReader(strings.NewReader(text[:strings.LastIndex(text, ",\n")])))
	require.ErrorContains(t, err, "the file was truncated")
}

func TestAnEventWithAListIsNotUnwrapped(t *testing.T) {
	batch := `{"events":[` + rowOne + `]}`
	for _, text := range []string{
		`{"delivery_id":"D-9","status":"NEW","items":[` + rowOne + `]}`,
		`{"parcel":{"no":9},"log":[` + rowOne + `]}`,
		`{"awb":"9","route":[[1,2],[3,4]]}`,
		`{"type":"DELETE","data":[` + rowOne + `]}`,
		batch + "\n" + batch,
	} {
		values, _, _ := read(t, strings.NewReader(text))
		require.Equal(t, strings.Split(text, "\n"), values)
	}
	reader := samples.NewReader(strings.NewReader(batch))
	reader.KeepLists = true
	var record samples.Record
	require.NoError(t, reader.Read(&record))
	require.Equal(t, batch, string(record.Value))
}

func TestBackslashes(t *testing.T) {
	testtier.Slow(t)
	ids := func(cells ...string) []string {
		return column(t, "id\tstate\tnote\n"+strings.Join(cells, "\tNEW\t\\N\n")+"\tNEW\t\\N\n", "id")
	}
	require.Equal(t, []string{`D\3`, "a\tb\nc", `\N`}, ids(`D\\3`, `a\tb\nc`, `\\N`), "mysql and COPY")
	for _, plain := range []string{`D\3`, `D\`, `D\N`} {
		require.Equal(t, []string{`C:\new`, `a\\b`, plain}, ids(`C:\new`, `a\\b`, plain), "one that is no escape makes all literal")
	}
	require.Equal(t, []string{`D\\3`}, column(t, "id,state\n"+`D\\3,NEW`, "id"), "CSV has no escapes")

	_, _, reader := read(t, strings.NewReader("id\tstate\na\\\\b\tNEW\n"+strings.Repeat("a\tNEW\n", 100_000)+"D\\3\tNEW\n"))
	require.Contains(t, fmt.Sprint(reader.Notes()), "but line 100003 has one that is no escape")
}

func TestBlanksAroundAnID(t *testing.T) {
	const rows = "id,state,at\n\n" + `"D-1  ",NEW,14:00` + "\n" + `"D-2  ","NEW",14:00` + "\n" + `D-3  ,NEW,14:00` + "\n"
	require.Equal(t, []string{"D-1  ", "D-2", "D-3"}, column(t, rows, "id"))
	require.Equal(t, []string{"north"}, column(t, "id,state,region\nD-1,NEW,\" north \"\n", "region"))
}
