package audit

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestASetKeepsTheLastEndingOfEachWantedDelivery(t *testing.T) {
	t.Parallel()
	set := newEndingSet()
	long := strings.Repeat("x", endingChunkSize+1)
	for _, id := range []string{"replaced", "deleted", "moved", "long", "absent"} {
		set.want(id)
	}

	set.add(1, "replaced", []byte("first"))
	set.add(1, "deleted", []byte("first"))
	set.add(1, "long", []byte(long))
	set.add(1, "unwanted", []byte("first"))
	set.add(1, "replaced", []byte("second"))
	set.add(1, "deleted", nil)
	set.add(300, "moved", []byte("first"))
	set.add(1, "moved", nil) // of another partition

	for id, want := range map[string]storedEnding{
		"replaced": {[]byte("second"), 1}, "moved": {[]byte("first"), 300}, "long": {[]byte(long), 1},
		"deleted": {}, "absent": {}, "unwanted": {},
	} {
		got, found := set.find(id)
		require.Equal(t, want, got, id)
		require.Equal(t, want.value != nil, found, id)
	}
}

func TestEndingsShareTheirAllocations(t *testing.T) { //nolint:paralleltest // it counts the allocations of the process
	const endings = 20_000
	set := newEndingSet()
	var ids []string
	var values [][]byte
	for i := range endings {
		ids, values = append(ids, strconv.Itoa(i)), append(values, fmt.Appendf(nil, "%050d", i))
		set.want(ids[i])
	}

	allocations := testing.AllocsPerRun(1, func() {
		for i, id := range ids {
			set.add(0, id, values[i])
		}
	})

	require.Less(t, allocations, float64(endings/100))
	for i, id := range ids {
		got, _ := set.find(id)
		require.Equal(t, values[i], got.value)
	}
}
