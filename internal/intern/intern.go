// Package intern gives strings small numbers, in less than half the memory of a map and its inverse.
//
// Every partition has state for each value of a dimension that its deliveries have, and a market has tens
// of thousands of stores. A table has no allocation and no pointer per key, so the garbage collector does not visit them.
package intern

import (
	"hash/maphash"
	"iter"
	"math"
	"unsafe"
)

// ID is the number of a key. It is never 0, and is reused after the key is removed.
type ID uint32

// Table holds keys, each with a value. It is not safe for concurrent use, but its keys are immutable.
type Table[V any] struct {
	seed    maphash.Seed
	entries []entry[V] // by ID
	buckets []ID       // the heads of the hash chains; their number is a power of two
	free    ID         // the head of the chain of unused entries
	used    int

	text    []byte // the keys; only appended to, because callers hold strings that point into it
	garbage int    // bytes of removed keys
}

type entry[V any] struct {
	value V
	next  ID
	// The offset in text has 40 bits, and the length of the key 24. A uint64 would add padding.
	low, high uint32
}

const (
	lengthBits = 24
	unused     = math.MaxUint32 // in high
	// MaxKeyBytes is the length above which Add panics. The value of an attribute has at most 256 bytes.
	MaxKeyBytes = 1<<lengthBits - 1
)

func (e *entry[V]) locate(offset, length int) {
	e.low, e.high = uint32(offset), uint32(uint64(offset)>>32)<<lengthBits|uint32(length)
}

// New returns an empty table.
func New[V any]() *Table[V] {
	return &Table[V]{seed: maphash.MakeSeed(), entries: []entry[V]{{high: unused}}, buckets: make([]ID, 1)}
}

// Len returns the number of keys.
func (t *Table[V]) Len() int { return t.used }

// End returns a number greater than every ID, for sizing a slice that IDs index.
func (t *Table[V]) End() int { return len(t.entries) }

// Key returns the key of id, or "" if id is unused. It stays valid after the key is removed.
func (t *Table[V]) Key(id ID) string {
	e := &t.entries[id]
	if e.high == unused || e.high&MaxKeyBytes == 0 {
		return ""
	}
	return unsafe.String(&t.text[uint64(e.high>>lengthBits)<<32|uint64(e.low)], e.high&MaxKeyBytes) //nolint:gosec // these bytes are never written again
}

// Value returns the value of id. The pointer is valid until the next call of Add.
func (t *Table[V]) Value(id ID) *V { return &t.entries[id].value }

// Find returns the ID of a key, or 0.
func (t *Table[V]) Find(key string) ID {
	id := *t.bucket(key)
	for id != 0 && t.Key(id) != key {
		id = t.entries[id].next
	}
	return id
}

// Add returns the ID of a key. A new key is copied, and has the zero value.
func (t *Table[V]) Add(key string) ID {
	if id := t.Find(key); id != 0 {
		return id
	}
	if len(key) > MaxKeyBytes {
		panic("intern: key exceeds MaxKeyBytes")
	}
	if t.used++; t.used > len(t.buckets) {
		t.buckets = make([]ID, 2*len(t.buckets))
		for id := range t.All() {
			t.link(id)
		}
	}
	id := t.free
	if id == 0 {
		id = ID(len(t.entries))
		t.entries = append(t.entries, entry[V]{})
	}
	t.free = t.entries[id].next
	t.entries[id].locate(len(t.text), len(key))
	t.text = append(t.text, key...)
	t.link(id)
	return id
}

// AddBytes is Add for a key in a buffer.
func (t *Table[V]) AddBytes(key []byte) ID {
	return t.Add(unsafe.String(unsafe.SliceData(key), len(key))) //nolint:gosec // Add does not keep it
}

// Remove removes the key of an ID that is in use.
func (t *Table[V]) Remove(id ID) {
	key := t.Key(id)
	link := t.bucket(key)
	for *link != id {
		link = &t.entries[*link].next
	}
	*link = t.entries[id].next
	t.entries[id], t.free = entry[V]{high: unused, next: t.free}, id
	t.used--
	// Compacting visits every entry, so it waits for at least that much garbage.
	if t.garbage += len(key); t.garbage > max(len(t.text)/2, len(t.entries)) {
		t.compact()
	}
}

// All returns the IDs in use, in ascending order. The caller may remove keys meanwhile.
func (t *Table[V]) All() iter.Seq[ID] {
	return func(yield func(ID) bool) {
		for id := range t.entries {
			if t.entries[id].high != unused && !yield(ID(id)) {
				return
			}
		}
	}
}

func (t *Table[V]) bucket(key string) *ID {
	return &t.buckets[maphash.String(t.seed, key)&uint64(len(t.buckets)-1)]
}

func (t *Table[V]) link(id ID) {
	head := t.bucket(t.Key(id))
	t.entries[id].next, *head = *head, id
}

func (t *Table[V]) compact() {
	text := make([]byte, 0, len(t.text)-t.garbage)
	for id := range t.All() {
		key := t.Key(id)
		t.entries[id].locate(len(text), len(key))
		text = append(text, key...)
	}
	t.text, t.garbage = text, 0
}
