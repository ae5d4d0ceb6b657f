package proposal

import (
	"bytes"
	"math/bits"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/tidwall/gjson"
)

// maxFollowing is how many records of a delivery are kept from a rare value on. They show what follows a rare status.
const maxFollowing = 20

// fieldValue is a value of a field, as hashes of the path and of the text.
type fieldValue struct{ path, text uint64 }

// rareValues keeps the first record with each value of each field that has few values. A sample of the deliveries
// would otherwise miss a rare status, or the only soft delete.
type rareValues struct {
	values    map[uint64][]uint64 // by path; a field with more than fewValues is no longer followed
	following map[uint64]int      // how many more records to keep, by priority
	kept      []*entry
	size      int
}

func newRareValues() rareValues {
	return rareValues{values: map[uint64][]uint64{}, following: map[uint64]int{}}
}

// scan sets the size of e, and lists the values that no earlier record had.
func (r *rareValues) scan(e *entry) {
	e.size = len(e.Key) + len(e.Value)
	for _, h := range e.Headers {
		e.size += len(h.Value) + valueSize
	}
	e.scalars(func(path uint64, text []byte) {
		e.size += valueSize
		known := r.values[path]
		if len(known) > fewValues || (known == nil && len(r.values) == maxFields) {
			return
		}
		if hash := xxhash.Sum64(text); !slices.Contains(known, hash) {
			r.values[path] = append(known, hash)
			e.news = append(e.news, fieldValue{path, hash})
		}
	})
}

func (r *rareValues) hasFewValues(v fieldValue) bool { return len(r.values[v.path]) <= fewValues }

// offer keeps e if it has a new value, or follows such a record in its delivery.
func (r *rareValues) offer(e *entry) {
	switch {
	case r.size > 2*maxKept:
		return
	case slices.ContainsFunc(e.news, r.hasFewValues):
		r.following[e.priority] = maxFollowing
	case r.following[e.priority] == 0 || r.size > maxKept:
		return
	}
	r.following[e.priority]--
	kept := e.clone()
	kept.partial = true
	r.kept = append(r.kept, kept)
	r.size += e.size
}

// missingFrom returns the kept records of the deliveries that have a value which the sample lacks.
func (r *rareValues) missingFrom(sample []*entry) []*entry {
	sampled := newRareValues()
	for _, e := range sample {
		sampled.scan(&entry{Record: e.Record})
	}
	wanted := map[uint64]bool{}
	for _, e := range r.kept {
		for _, v := range e.news {
			if r.hasFewValues(v) && !slices.Contains(sampled.values[v.path], v.text) {
				wanted[e.priority] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(r.kept), func(e *entry) bool { return !wanted[e.priority] })
}

// scalars calls each for the topic, the headers and the values in the JSON of e. The absent value of a tombstone
// counts as a value too.
func (e *entry) scalars(each func(path uint64, text []byte)) {
	const inValue, inHeader, inTopic = 1, 2, 3
	each(childPath(inTopic, xxhash.Sum64String(e.Topic)), nil)
	for _, h := range e.Headers {
		each(childPath(inHeader, xxhash.Sum64String(h.Key)), h.Value)
	}
	if len(e.Value) == 0 {
		each(inValue, nil)
	}
	scanJSON(e.Value, inValue, each)
}

func childPath(parent, name uint64) uint64 { return bits.RotateLeft64(parent, 7) ^ name }

// scanJSON calls each for the scalars in a JSON text, also inside strings that hold JSON. The elements of a list share
// a path. Every record of a source passes through here, so the function makes a single pass and validates nothing.
func scanJSON(text []byte, path uint64, each func(path uint64, text []byte)) {
	parents := append(make([]uint64, 0, 2*maxNesting), path)
	var scalar []byte // the last token, which a colon turns into a name
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case ' ', '\t', '\r', '\n', '[':
		case '{':
			parents = append(parents, path)
		case ':':
			path = childPath(parents[len(parents)-1], xxhash.Sum64(scalar))
			scalar = nil
		case ',', ']', '}':
			if scalar != nil {
				each(path, scalar)
				scalar = nil
			}
			if text[i] == '}' && len(parents) > 1 {
				path = parents[len(parents)-1]
				parents = parents[:len(parents)-1]
			}
		default:
			scalar = firstToken(text[i:])
			i += len(scalar) - 1
			if len(scalar) > 2 && scalar[0] == '"' && (scalar[1] == '{' || scalar[1] == '[') {
				scanJSON([]byte(gjson.ParseBytes(scalar).Str), childPath(path, 0), each)
			}
		}
	}
}

// firstToken returns the string with its quotes, the number or the literal with which text begins.
func firstToken(text []byte) []byte {
	if text[0] != '"' {
		if end := bytes.IndexAny(text, ",]}{"); end > 0 {
			return text[:end]
		}
		return text
	}
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return text[:i+1]
		}
	}
	return text
}
