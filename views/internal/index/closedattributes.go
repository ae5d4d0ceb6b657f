package index

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"iter"
	"math/bits"
	"slices"

	"deliverystat/internal/fold"
	"deliverystat/internal/intern"
	"deliverystat/model/attr"
)

// closedValues is the attributes in the record of a closed delivery. Each is the ID of its name in closedRows.names
// as a varint, and then its text with a length prefix.
type closedValues []byte

// all yields the ID of each name, and its text.
func (v closedValues) all() iter.Seq2[intern.ID, []byte] {
	return func(yield func(intern.ID, []byte) bool) {
		for at := 0; at < len(v); {
			name, size := binary.Uvarint(v[at:])
			text, next := readPart(v, at+size)
			if !yield(intern.ID(name), text) {
				return
			}
			at = next
		}
	}
}

// text returns the text of an attribute, or nil.
func (v closedValues) text(name intern.ID) []byte {
	for its, text := range v.all() {
		if its == name {
			return text
		}
	}
	return nil
}

// include reports whether a search finds the value of an attribute.
func (v closedValues) include(p *fold.Pattern) bool {
	for _, text := range v.all() {
		if fold.Ends(p, text) {
			return true
		}
	}
	return false
}

// addValues encodes the values of a new record, and counts their names. The result is valid until the next call.
func (c *closedRows) addValues(values attr.Values) closedValues {
	c.values = c.values[:0]
	for v := range values.All() {
		name := c.names.Add(v.Name)
		*c.names.Value(name)++
		c.values = binary.AppendUvarint(binary.AppendUvarint(c.values, uint64(name)), uint64(len(v.Text)))
		c.values = append(c.values, v.Text...)
	}
	return c.values
}

// removeValues undoes the counting of addValues for the record at the start of b.
func (c *closedRows) removeValues(b []byte) {
	if c.names.Len() == 0 {
		return
	}
	var r closedRecord
	readClosed(b, 0, &r)
	for name := range r.values.all() {
		release(c.names, name)
	}
}

func (c *closedRows) hashValue(name intern.ID, text []byte) uint64 {
	return maphash.Bytes(c.seed, text) + uint64(name)
}

// closedValueFilter selects closed deliveries by their attributes. The ID of a name is reused only after the last
// record with that name is removed, so a filter is valid for a snapshot that was taken under the same lock.
type closedValueFilter []wantedValue

type wantedValue struct {
	name intern.ID // 0 if no record has the name
	text []byte    // empty stands for no value
}

// valueFilter returns the filter for the records that have all these texts. The caller holds the partition's lock.
func (c *closedRows) valueFilter(texts map[string]string) (f closedValueFilter) {
	for name, text := range texts {
		f = append(f, wantedValue{c.names.Find(name), []byte(text)})
	}
	return f
}

func (f closedValueFilter) matches(values closedValues) bool {
	return !slices.ContainsFunc(f, func(w wantedValue) bool { return !bytes.Equal(values.text(w.name), w.text) })
}

// mayMatch reports whether a block may have a record that matches f.
func (c *closedRows) mayMatch(b *closedBlock, f closedValueFilter) bool {
	lacks := func(w wantedValue) bool {
		switch {
		case len(w.text) == 0:
			return false
		case b == c.open:
			return !slices.Contains(c.openHashes, c.hashValue(w.name, w.text))
		}
		return !b.values.mayHave(c.hashValue(w.name, w.text))
	}
	return !slices.ContainsFunc(f, lacks)
}

// bloomFilter has the hashes of the values in a full block. Without it, each filter by an attribute would read the whole file.
type bloomFilter []uint64

// bloomBitsPerRecord fixes the memory, however many attributes the records have. With one value that is unique to each
// delivery, a lookup reads less than one block in a hundred in vain; with eight such values, one in five.
const bloomBitsPerRecord = 32

// newBloomFilter returns the filter of a block, which is empty if the records have no values.
func newBloomFilter(hashes []uint64, records int) bloomFilter {
	if len(hashes) == 0 {
		return nil
	}
	f := make(bloomFilter, (records*bloomBitsPerRecord+63)/64)
	for _, hash := range hashes {
		word, mask := f.place(hash)
		f[word] |= mask
	}
	return f
}

// place returns three bits in one word. The high bits of the hash choose the word, and the low bits the mask.
func (f bloomFilter) place(hash uint64) (word, mask uint64) {
	word, _ = bits.Mul64(hash, uint64(len(f)))
	return word, 1<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63)
}

func (f bloomFilter) mayHave(hash uint64) bool {
	if len(f) == 0 {
		return false
	}
	word, mask := f.place(hash)
	return f[word]&mask == mask
}
