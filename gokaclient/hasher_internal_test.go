package gokaclient

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func FuzzHasherPartitionsLikeJava(f *testing.F) {
	f.Add([]byte("D-1"), uint8(11))
	// The keys whose hashes are 0, MaxInt32, MinInt32 and -1.
	for _, key := range []string{"\xe3\x87\x18\x44", "\x02\x7d\x53\x43", "\xa7\xd6\x50\x6c", "\xa5\xd4\x30\x5c"} {
		f.Add([]byte(key), uint8(11))
	}
	f.Fuzz(func(t *testing.T, key []byte, n uint8) {
		partitions := int(n) + 1
		h := newMurmur2()
		_, _ = h.Write([]byte("discarded"))
		h.Reset()
		_, _ = h.Write(key[:len(key)/2])
		_, _ = h.Write(key[len(key)/2:])
		require.LessOrEqual(t, h.Sum32(), uint32(math.MaxInt32))
		want := kgo.StickyKeyPartitioner(nil).ForTopic("").Partition(&kgo.Record{Key: append([]byte{}, key...)}, partitions)
		require.Equal(t, want, int(h.Sum32())%partitions)
	})
}
