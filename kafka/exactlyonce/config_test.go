package exactlyonce

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAFetchFromASourceHoldsAWholeBatchAndIsBounded(t *testing.T) {
	fetch := (&Config{}).member().Consumer.Fetch
	require.EqualValues(t, 1<<20, fetch.Default)
	require.EqualValues(t, 8<<20, fetch.MaxBytes)
	require.Zero(t, fetch.Max, "Sarama would skip a larger batch")
	require.EqualValues(t, batchBytes, (&Config{hasTable: true}).member().Consumer.Fetch.Default, "the input has the batches of this package")
}
