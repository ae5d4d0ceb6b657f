package spreadsheet_test

import (
	"encoding/csv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/spreadsheet"
)

func TestTextStaysText(t *testing.T) {
	long := strings.Repeat("1", 256)
	for text, want := range map[string]string{
		"": "", "Kim": "Kim", "서울 2": "서울 2", "Marchand": "Marchand",
		"=1+1": "'=1+1", "+82 2": "'+82 2", "-x": "'-x", "@SUM(A1)": "'@SUM(A1)", "＝1": "'＝1",
		"007": `="007"`, "3-1": `="3-1"`, "MAR1": `="MAR1"`, "true": `="true"`, "#N/A": `="#N/A"`, " =1": `=" =1"`,
		`1"&A1&"`: `="1""&A1&"""`,
		long:      "'" + long,
	} {
		require.Equal(t, want, spreadsheet.Text(text))
	}
}

func TestASemicolonBeginsNoCell(t *testing.T) {
	require.Equal(t, `"a;=1","b,c",d`+"\n", spreadsheet.Line([]string{"a;=1", "b,c", "d"}))
}

func FuzzLine(f *testing.F) {
	f.Add(`a,"b"`, "c;\n")
	f.Fuzz(func(t *testing.T, first, second string) {
		want := []string{strings.ReplaceAll(first, "\r", ""), strings.ReplaceAll(second, "\r", "")} // the reader drops some

		got, err := csv.NewReader(strings.NewReader(spreadsheet.Line(want))).ReadAll()

		require.NoError(t, err)
		require.Equal(t, [][]string{want}, got)
	})
}
