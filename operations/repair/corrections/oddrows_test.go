package corrections_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// readOddExport reads an export with the native names or those of a profile. $T stands for a valid time.
func readOddExport(t *testing.T, text string) (*corrections.File, error) {
	t.Helper()
	profile, err := input.ParseProfile([]byte("name: p\nevent: {delivery_id: id, status: state, occurred_at: ts}"))
	require.NoError(t, err)
	from := samples.NewReader(strings.NewReader(strings.ReplaceAll(text, "$T", "2025-11-30T10:05:00Z")))
	return corrections.ReadFile(t.Context(), from, corrections.Format{Profile: profile}, counting.DefaultSettings(), nil, nil)
}

func TestWhichRowsWithoutATimeLeaveAnExportValid(t *testing.T) {
	for rows, invalid := range map[string]int{
		"b,CREATED,":                       0,
		"b,CREATED,0000-00-00 00:00:00":    0,
		"b,CREATED,2014-03-01T10:00:00Z":   0,
		"b,CREATED,2200-03-01T10:00:00Z":   0,
		"b,CREATED,infinity":               0,
		"b,CREATED\nc,CREATED,$T":          0,
		"b,CREATED":                        1, // cut off
		"b,SOMETHING,":                     1,
		",CREATED,never":                   1,
		"b,CREATED,\nc,CREATED,":           2, // most rows
		"b,CREATED,\nc,,$T\nd,CREATED,$T ": 2,
	} {
		for _, header := range []string{"delivery_id,status,updated_at", "id,state,ts"} {
			file, err := readOddExport(t, header+"\na,CREATED,$T\n"+rows)

			require.NoError(t, err)
			require.Equal(t, invalid, file.Invalid.Count, "%s\n%s", header, rows)
			if invalid == 0 {
				require.Equal(t, map[string]model.Status{"b": file.Rows[0].Status}, file.Timeless, rows)
			}
		}
	}
	file, err := readOddExport(t, "delivery_id,status,updated_at\na,CREATED,$T\nb,CREATED,2025-11-3")
	require.NoError(t, err)
	require.Equal(t, 1, file.Invalid.Count, "the file is cut off within a time")
}

func TestTheErrorOfAClientIsQuoted(t *testing.T) {
	for _, line := range []string{
		"ERROR: canceling statement due to conflict with recovery",
		"psql:export.sql:4: FATAL: terminating connection due to administrator command",
		"ERROR 2013 (HY000) at line 1: Lost connection to MySQL server during query",
		"Msg 1205, Level 13, State 51, Server db, Line 1",
		"ORA-01555: snapshot too old",
	} {
		for _, table := range []string{
			"",
			"id,state,ts\na,CREATED,$T\nb,CREATED,$T\n",
			"id state   ts\n-- ------- --------------------\na  CREATED $T\n",
			" id | state | ts\n----+-------+---\n a | CREATED | $T\n",
			`{"id":"a","state":"CREATED","ts":"$T"}` + "\n",
		} {
			file, err := readOddExport(t, table+line+"\n")

			if err == nil {
				require.Contains(t, file.Invalid.String(), line, table)
			} else {
				require.ErrorContains(t, err, line, table)
			}
		}
	}
	file, err := readOddExport(t, "note,id,state,ts\nERROR: wrong door,a,CREATED,$T\n")
	require.NoError(t, err)
	require.Len(t, file.Rows, 1)
}

func TestEachWayToSayNoValue(t *testing.T) {
	const header = "delivery_id,status,updated_at,region,closed_at,removed\n"
	for _, cells := range []string{
		"[NULL],[NULL],[NULL]", "(null),<null>,∅", ",0000-00-00 00:00:00,0000-00-00 00:00:00",
		",9999-12-31 23:59:59,9999-12-31", ",1970-01-01T00:00:00Z,0001-01-01 00:00:00", ",0,N",
	} {
		file, err := readOddExport(t, header+"a,DELIVERED,$T,"+cells+"\n")

		require.NoError(t, err, cells)
		require.Len(t, file.Rows, 1, cells)
		row := file.Rows[0]
		require.Equal(t, []any{"", int64(0), false}, []any{row.Event().Dimensions[model.Region], row.ClosedAt, row.Removed}, cells)
	}
}
