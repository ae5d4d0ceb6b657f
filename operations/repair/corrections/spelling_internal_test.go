package corrections

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheShortcutForUUIDsFoldsLikeAnyText(t *testing.T) {
	const uuid = "0f8fad5b-d9cb-469f-a165-70867728950e"
	require.True(t, isLowerCaseUUID(uuid))
	for i := range len(uuid) {
		for c := range 256 {
			id := uuid[:i] + string([]byte{byte(c)}) + uuid[i+1:]
			require.Equal(t, appendFoldedText(nil, id), appendFolded(nil, id), "%q", id)
		}
	}
}
