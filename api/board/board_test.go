package board

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestThePageChangesWithEachFileThatItLoads(t *testing.T) {
	t.Parallel()
	require.Equal(t, Page(), pageFor(Files()))
	for i, f := range Files() {
		changed := Files()
		changed[i].Content[0]++
		require.NotEqual(t, Page(), pageFor(changed), f.Name)
	}
}
