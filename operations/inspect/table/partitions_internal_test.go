package table

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
)

func TestThePlacementOfRowsRevealsAFormerPartitionCount(t *testing.T) {
	testtier.Slow(t)
	for _, hasher := range []kafka.Hasher{"murmur2", "crc32", "fnv1a"} {
		for n := int32(2); n <= 24; n++ {
			place := func(keyFormat string, rows int, counts ...int32) int {
				keys := make([][]string, n)
				for i := range rows {
					id := fmt.Sprintf("D-%d", i)
					for _, count := range counts {
						p := hasher.Partition(fmt.Appendf(nil, keyFormat, id), count)
						keys[p] = append(keys[p], id)
					}
				}
				return placedFor(keys, hasher)
			}
			for was := int32(1); was < n; was++ {
				require.EqualValues(t, was, place("%s", 150, was, n), "%s, %d partitions", hasher, n)
			}
			for _, keyFormat := range []string{"%s", "%q", `{"id":%q}`} {
				for _, rows := range []int{0, 1, 3, 10, 40, 1000} {
					require.Zero(t, place(keyFormat, rows, n), "%s, %d partitions, %d keys as %s", hasher, n, rows, keyFormat)
				}
			}
		}
	}
}
