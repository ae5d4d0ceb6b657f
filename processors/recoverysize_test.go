package processors_test

import (
	"fmt"
	"iter"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/processors"
	"deliverystat/processors/exactlyonce"
)

// overestimatedTable estimates its rows as a state store does if they are large.
type overestimatedTable struct{ exactlyonce.Table }

func (t overestimatedTable) Rows() (int, iter.Seq2[string, []byte], func() error) {
	n, rows, failed := t.Table.Rows()
	return 10 * n, rows, failed
}

func TestARecoverySizesItsMapFromTheCheckpointRow(t *testing.T) {
	const rows = 400
	f := newFirstStage(t, eternalSettings())
	create := func(from, to int) {
		for i := from; i < to; i++ {
			f.produce(wire(fmt.Sprint("D-", i), "CREATED", 0))
		}
		f.drain()
	}
	f.assign()
	create(0, rows)
	f.adjust = func(a *exactlyonce.Assignment) { a.Table = overestimatedTable{a.Table} }

	f.assign()

	slots := processors.IndexSlots(f.state)
	require.Less(t, slots, 2*rows)
	create(rows, rows+rows/10)
	require.Equal(t, slots, processors.IndexSlots(f.state), "the map has room for new deliveries")
}
