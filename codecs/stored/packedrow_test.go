package stored_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// It makes no difference whether a row comes from memory or from the table, nor what the
// buffers held before.
func TestPropertyPackedRowIsTheRowOfTheTable(t *testing.T) {
	l := model.BuiltinLifecycle()
	testtier.Check(t, func(t *rapid.T) {
		var buffer stored.RowBuffer
		var packed stored.PackedRow
		for _, row := range rapid.SliceOfN(anyRow(l), 1, 4).Draw(t, "rows") {
			stored, err := stored.ReadRow(l, stored.AppendRow(l, nil, row))
			require.NoError(t, err)
			for _, from := range []*model.Row{row, stored} {
				packed = packed.Pack(from)
				require.Empty(t, cmp.Diff(stored, buffer.Unpack(packed), cmpopts.EquateEmpty()))
			}
		}
	})
}
