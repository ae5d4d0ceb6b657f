package processors_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/exactlyonce"
)

func TestAByteBudgetSpreadsTombstonesOverEpochs(t *testing.T) {
	var records []fakeRecord
	for i := range 100 {
		records = append(records, wire(fmt.Sprint("d", i), "DELIVERED", 1))
	}
	f := run(t, shortSettings(), records...)
	f.state.(exactlyonce.Budgeted).SetBudget(6000)
	f.input.records = append(f.input.records, wire("later", "CREATED", 1000))
	f.step(1)
	require.Len(t, f.table, 90+2, "with the new row and the checkpoint row")
	f.drain()
	require.Len(t, f.table, 2)
}
