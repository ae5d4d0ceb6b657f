package index

import (
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
)

func TestTheMarkFitsIntoThePaddingOfALiveRow(t *testing.T) {
	require.EqualValues(t, 48, unsafe.Sizeof(liveRow{}))
}
