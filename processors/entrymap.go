package processors

import (
	"hash/maphash"
	"iter"
	"math/bits"
	"runtime"
)

// entryMap finds entries by their keys: a hash table with linear probing. Unlike Go's map it
// lets a lookup be done in steps, so that Prefetch can do each step for many keys at once, and
// it does not hold each key a second time.
type entryMap struct {
	seed  maphash.Seed // random, so that no producer can choose keys that collide
	slots []entrySlot  // at most three quarters are used
	used  int

	loading []entrySlot // see load
}

type entrySlot struct {
	hash  uint64
	entry *entry // nil if the slot is free
}

func newEntryMap() entryMap {
	return entryMap{seed: maphash.MakeSeed(), slots: make([]entrySlot, 8)}
}

// home returns the slot at which the search for a hash begins.
func (m *entryMap) home(hash uint64) int {
	i, _ := bits.Mul64(hash, uint64(len(m.slots)))
	return int(i)
}

func (m *entryMap) after(i int) int {
	if i+1 == len(m.slots) {
		return 0
	}
	return i + 1
}

// probe returns the first slot from i on that has this hash or is free.
func (m *entryMap) probe(i int, hash uint64) int {
	for m.slots[i].entry != nil && m.slots[i].hash != hash {
		i = m.after(i)
	}
	return i
}

// find returns the slot of a key, or else a free one.
func (m *entryMap) find(key string) int {
	hash := maphash.String(m.seed, key)
	i := m.probe(m.home(hash), hash)
	for m.slots[i].entry != nil && m.slots[i].entry.key != key {
		i = m.probe(m.after(i), hash)
	}
	return i
}

// get returns the entry of a key, or nil.
func (m *entryMap) get(key string) *entry { return m.slots[m.find(key)].entry }

// add adds e, whose key the map does not have.
func (m *entryMap) add(e *entry) { m.insert(entrySlot{maphash.String(m.seed, e.key), e}) }

// load is add for one of very many entries, which is found only after flush. They are added in groups
// whose cache misses overlap.
func (m *entryMap) load(e *entry) {
	const group = 256
	if m.loading = append(m.loading, entrySlot{maphash.String(m.seed, e.key), e}); len(m.loading) == group {
		m.flush()
	}
}

// flush adds the entries that load has collected.
func (m *entryMap) flush() {
	var sum uint64
	for _, s := range m.loading {
		sum += m.slots[m.home(s.hash)].hash
	}
	runtime.KeepAlive(sum)
	for _, s := range m.loading {
		m.insert(s)
	}
	clear(m.loading)
	m.loading = m.loading[:0]
}

func (m *entryMap) insert(added entrySlot) {
	if m.used++; 4*m.used > 3*len(m.slots) {
		old := m.slots
		m.slots = make([]entrySlot, 2*len(old))
		for _, s := range old {
			if s.entry != nil {
				m.place(s)
			}
		}
	}
	m.place(added)
}

func (m *entryMap) place(s entrySlot) {
	i := m.home(s.hash)
	for m.slots[i].entry != nil {
		i = m.after(i)
	}
	m.slots[i] = s
}

// remove removes e, which the map has.
func (m *entryMap) remove(e *entry) {
	gap := m.find(e.key)
	// A search ends at a free slot, so what was placed past the gap moves into it.
	for i := m.after(gap); m.slots[i].entry != nil; i = m.after(i) {
		if m.distance(m.home(m.slots[i].hash), i) >= m.distance(gap, i) {
			m.slots[gap], gap = m.slots[i], i
		}
	}
	m.slots[gap] = entrySlot{}
	m.used--
}

// distance returns how many steps a search takes from one slot to another.
func (m *entryMap) distance(from, to int) int {
	if to < from {
		to += len(m.slots)
	}
	return to - from
}

// all yields the entries in no particular order.
func (m *entryMap) all() iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		for _, s := range m.slots {
			if s.entry != nil && !yield(s.entry) {
				return
			}
		}
	}
}
