package corrections_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// withDamage returns a file of ASCII rows. The column of the first row has a character that was cut in half.
func withDamage(rows int, column string, asJSON bool) *samples.Reader {
	names := []string{"delivery_id", "status", "occurred_at", "region", "attr_courier", "address", "kind"}
	var text strings.Builder
	if !asJSON {
		text.WriteString(strings.Join(names, ",") + "\n")
	}
	for n := range rows {
		cells := []string{fmt.Sprint("D-", n), "PICKED_UP", "2025-11-30T10:05:00Z", "seoul", "Kim", "Main Street", "parcel"}
		for i, name := range names {
			if n == 0 && name == column {
				cells[i] += "\xec"
			}
			if asJSON {
				cells[i] = `"` + name + `":"` + cells[i] + `"`
			}
		}
		format := map[bool]string{false: "%s\n", true: "{%s}\n"}[asJSON]
		fmt.Fprintf(&text, format, strings.Join(cells, ","))
	}
	return samples.NewReader(strings.NewReader(text.String()))
}

func TestAFewDamagedCharactersStopNoComparison(t *testing.T) {
	profile, err := input.ParseProfile([]byte("name: parcels\nextends: built-in\nevent: {only: {kind: [parcel]}}\n"))
	require.NoError(t, err)
	const (
		invalidRow  = "invalid row"
		refusedFile = "refused file"
	)
	for _, c := range []struct {
		column  string
		rows    int
		imports bool
		want    string // the ID, region and courier of the first row, and the columns that it does not prove
	}{
		{"address", 2, false, "D-0 seoul Kim []"},
		{"address", 2, true, "D-0 seoul Kim []"},
		{"region", 100, false, "D-0  Kim [region]"},
		{"attr_courier", 100, false, "D-0 seoul  []"},
		{"kind", 100, false, "D-1 seoul Kim []"},
		{"region", 99, false, refusedFile},
		{"attr_courier", 99, false, refusedFile},
		{"kind", 99, false, refusedFile},
		{"delivery_id", 100, false, invalidRow},
		{"status", 100, false, invalidRow},
		{"occurred_at", 100, false, invalidRow},
		{"region", 100, true, invalidRow},
		{"attr_courier", 100, true, invalidRow},
		{"kind", 100, true, invalidRow},
	} {
		for _, asJSON := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s of %d rows, import %t, JSON %t", c.column, c.rows, c.imports, asJSON), func(t *testing.T) {
				format := corrections.Format{Profile: profile, Import: c.imports}

				file, err := corrections.ReadFile(t.Context(), withDamage(c.rows, c.column, asJSON), format, counting.DefaultSettings(), nil, nil)

				if c.want == refusedFile {
					require.ErrorContains(t, err, "--encoding")
					return
				}
				require.NoError(t, err)
				if c.want == invalidRow {
					require.Equal(t, 1, file.Invalid.Count)
					require.Contains(t, file.Invalid.String(), "--encoding")
					require.Len(t, file.Rows, c.rows-1)
					return
				}
				require.Empty(t, file.Invalid.String())
				row := &file.Rows[0]
				got := fmt.Sprint(row.ID(), " ", row.Event().Dimensions[model.Region], " ", row.Attributes().Get("courier"), " ", file.Unread[row.ID()])
				require.Equal(t, c.want, got)
				require.Contains(t, file.Notes[0], "--encoding")
			})
		}
	}
}
