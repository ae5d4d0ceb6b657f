package gokaclient

import (
	"encoding/binary"
	"hash"
	"math"

	"deliverystat/kafka"
)

// murmur2 is the key hash of Kafka's Java client and so of Debezium, with the sign bit cleared.
// Goka takes the absolute value of a hash where Java clears that bit, so the plain hash would
// misplace keys.
type murmur2 struct{ key []byte }

func newMurmur2() hash.Hash32 { return new(murmur2) }

func (m *murmur2) Write(p []byte) (int, error) {
	m.key = append(m.key, p...)
	return len(p), nil
}

func (m *murmur2) Sum32() uint32 {
	// The partition among MaxInt32 is the hash itself, except that the hash MaxInt32 becomes 0.
	// Unlike 0, that one is odd.
	sum := kafka.Murmur2.Partition(m.key, math.MaxInt32)
	if sum == 0 && kafka.Murmur2.Partition(m.key, 2) == 1 {
		sum = math.MaxInt32
	}
	return uint32(sum)
}

func (m *murmur2) Sum(b []byte) []byte { return binary.BigEndian.AppendUint32(b, m.Sum32()) }
func (m *murmur2) Reset()              { m.key = m.key[:0] }
func (*murmur2) Size() int             { return 4 }
func (*murmur2) BlockSize() int        { return 4 }
