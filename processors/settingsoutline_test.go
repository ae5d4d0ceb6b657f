package processors_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func TestCheckpointRowsRememberARecreatedInput(t *testing.T) {
	f := run(t, shortSettings(), wire("a", "CREATED", 1))
	require.Empty(t, f.checkpointRow().Described, "the built-in profile costs no bytes")
	f.input.id = "another"
	for range 2 {
		f.assign()
		f.drain()
		require.Equal(t, []codecs.Setting{{Name: codecs.FormerInput, Value: "true"}}, f.checkpointRow().Described)
	}
}
