package audit

import (
	"encoding/binary"
	"hash/maphash"
	"sync"
)

// endingSet has the endings of the deliveries that some logs name. The logs are usually retained for a
// fraction of --remember-endings, so it is much smaller than the topic. It keeps a hash in place of an ID.
//
// It still has millions of endings. They share large chunks, so that the garbage collector need not visit each.
type endingSet struct {
	seed maphash.Seed

	mu     sync.Mutex // until all endings are added
	places map[uint64]endingPlace
	chunks [][]byte // each ending follows its partition and its length
}

const endingChunkSize = 256 << 10

// endingPlace is where an ending is. The zero value stands for none.
type endingPlace struct {
	chunk  uint32 // counted from 1
	offset uint32
}

type storedEnding struct {
	value     []byte // must not be modified
	partition int32
}

func newEndingSet() *endingSet {
	return &endingSet{seed: maphash.MakeSeed(), places: map[uint64]endingPlace{}}
}

// want makes add keep the ending of a delivery. set may be nil.
func (set *endingSet) want(id string) {
	if set == nil {
		return
	}
	set.mu.Lock()
	defer set.mu.Unlock()
	set.places[maphash.String(set.seed, id)] = endingPlace{}
}

// add applies a record of the endings topic.
func (set *endingSet) add(partition int32, id string, value []byte) {
	key := maphash.String(set.seed, id)
	set.mu.Lock()
	defer set.mu.Unlock()
	switch known, wanted := set.places[key]; {
	case !wanted:
	case value != nil:
		set.places[key] = set.store(partition, value)
	case set.at(known).partition == partition:
		set.places[key] = endingPlace{}
	}
}

func (set *endingSet) store(partition int32, value []byte) endingPlace {
	size := 2*binary.MaxVarintLen32 + len(value)
	if n := len(set.chunks); n == 0 || len(set.chunks[n-1])+size > cap(set.chunks[n-1]) {
		set.chunks = append(set.chunks, make([]byte, 0, max(endingChunkSize, size)))
	}
	chunk := &set.chunks[len(set.chunks)-1]
	place := endingPlace{uint32(len(set.chunks)), uint32(len(*chunk))}
	*chunk = binary.AppendUvarint(*chunk, uint64(partition))
	*chunk = append(binary.AppendUvarint(*chunk, uint64(len(value))), value...)
	return place
}

func (set *endingSet) at(place endingPlace) storedEnding {
	if place.chunk == 0 {
		return storedEnding{}
	}
	b := set.chunks[place.chunk-1][place.offset:]
	partition, n := binary.Uvarint(b)
	length, m := binary.Uvarint(b[n:])
	return storedEnding{b[n+m:][:length:length], int32(partition)}
}

// find returns the stored ending of a delivery. set may be nil.
func (set *endingSet) find(id string) (ending storedEnding, found bool) {
	if set != nil {
		ending = set.at(set.places[maphash.String(set.seed, id)])
	}
	return ending, len(ending.value) > 0
}
