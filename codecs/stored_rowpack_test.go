package codecs_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs"
	"deliverystat/internal/testtier"
)

// It makes no difference whether a row comes from memory or from the table, nor what the
// buffers held before.
func TestPropertyPackedRowIsTheRowOfTheTable(t *testing.T) {
	l := codecs.BuiltinLifecycle()
	testtier.Check(t, func(t *rapid.T) {
		var buffer codecs.RowBuffer
		var packed codecs.PackedRow
		for _, row := range rapid.SliceOfN(anyRow(l), 1, 4).Draw(t, "rows") {
			stored, err := codecs.ReadRow(l, codecs.AppendRow(l, nil, row))
			require.NoError(t, err)
			for _, from := range []*codecs.Row{row, stored} {
				packed = packed.Pack(from)
				require.Empty(t, cmp.Diff(stored, buffer.Unpack(packed), cmpopts.EquateEmpty()))
			}
		}
	})
}
