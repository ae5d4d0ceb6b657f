package samples_test

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/samples"
)

// column returns one column of each row of a table, or the row's error.
func column(t *testing.T, text, name string) (values []string) {
	t.Helper()
	reader := samples.NewReader(strings.NewReader(text))
	for {
		var r samples.Record
		err := reader.Read(&r)
		if errors.Is(err, io.EOF) {
			return values
		}
		require.NoError(t, err)
		values = append(values, r.Fault+gjson.GetBytes(r.Value, name).Str)
	}
}

func TestDatabaseClientsDoNotQuote(t *testing.T) {
	const tabs = "delivery_id\tstatus\tshop\n" + "a\tCREATED\t\"Best\" shop\n" + "b\tCREATED\t\"two\nlines \"\"quoted\"\"\"\n" + "c\tCREATED\t5\" nails\n"
	for _, text := range []string{tabs, strings.ReplaceAll(tabs, "\t", "|")} {
		require.Equal(t, []string{`"Best" shop`, "two\nlines \"quoted\"", `5" nails`}, column(t, text, "shop"))
	}
	everyRow := "delivery_id\tstatus\tshop\n" + strings.Repeat("a\tCREATED\t\"Best\" shop, rear\n", 9)
	require.Equal(t, slices.Repeat([]string{"a"}, 9), column(t, everyRow, "delivery_id"))
}

func TestAnUnclosedQuoteDoesNotHideRows(t *testing.T) {
	for _, separator := range []string{"\t", "|", ",", ";"} {
		text := "delivery_id,status,shop\nz,CREATED,x\na,CREATED,\"Best\nb,CREATED,other\nc,CREATED,5\"\nd,CREATED,x\n"

		got := column(t, strings.ReplaceAll(text, ",", separator), "none")

		require.Len(t, got, 3)
		require.Contains(t, got[1], "a quote is not closed")
	}
	for _, text := range []string{
		"delivery_id|status|shop\nz|CREATED|x\na|CREATED|\"Best\nb|CREATED|other\n(3 rows)\n",
		"delivery_id\tshop\tstatus\nz\tx\tCREATED\na\t\"Best\tCREATED\nb\t5\"\tFAILED\n",
	} {
		require.Contains(t, column(t, text, "none")[1], "a quote is not closed")
	}
	require.Equal(t, []string{"1 Main St,\nfloor 2, rear"}, column(t, "delivery_id,status,address\na,CREATED,\"1 Main St,\nfloor 2, rear\"\n", "address"))
}

func TestATableOfDeliveriesHasItsTimeInUpdatedAt(t *testing.T) {
	const psql = " delivery_id | status  |       updated_at       \n-------------+---------+------------------------\n" +
		" a           | CREATED | 2026-12-25 10:00:00+00\n(1 row)\n\n"
	require.Equal(t, []string{"2026-12-25 10:00:00+00"}, column(t, psql, "occurred_at"))
	require.Equal(t, []string{"first"}, column(t, "delivery_id,updated_at,occurred_at\na,second,first\n", "occurred_at"))
}

// FuzzUnquotedCell checks that a cell of mysql's output never costs another row.
func FuzzUnquotedCell(f *testing.F) {
	for _, cell := range []string{`"Best" shop`, `"`, `""`, `"a""`, `"a" "b"`, `a"`} {
		f.Add(cell)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		if strings.ContainsFunc(cell, func(r rune) bool { return r < ' ' || r > '~' }) || len(cell) > 100 {
			t.Skip("mysql escapes control characters")
		}
		got := column(t, "delivery_id\tstatus\tshop\n"+strings.Repeat("a\tCREATED\tx\n", 5)+"b\tCREATED\t"+cell+"\nc\tCREATED\tx\n", "delivery_id")
		if last := got[len(got)-1]; !strings.Contains(last, "a quote is not closed") {
			require.Equal(t, []string{"b", "c"}, got[5:])
		}
	})
}
