package processors_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestCheckpointRowsRememberARecreatedInput(t *testing.T) {
	f := run(t, shortSettings(), wire("a", "CREATED", 1))
	require.Equal(t, usualEntries(), f.checkpointRow().Described)
	f.input.id = "another"
	for range 2 {
		f.assign()
		f.drain()
		require.Equal(t, append([]model.Setting{{Name: model.FormerInput, Value: "true"}}, usualEntries()...), f.checkpointRow().Described)
	}
}
