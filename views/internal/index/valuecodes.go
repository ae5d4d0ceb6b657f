package index

import (
	"bytes"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"deliverystat/model"
)

// exactCodes is the number of codes that stand for one value each. Code 0 is the empty value. The other codes are hashes.
const exactCodes = 192

// valueCodes finds groups by their values, with one byte for each group and dimension. With stores as a dimension, there are
// almost as many groups as rows, and decoding the key of a group takes two cache misses. The zero value is ready to use.
type valueCodes [model.NumDimensions]dimensionCodes

type dimensionCodes struct {
	exact   map[string]byte // of the values that came first
	ofGroup []byte          // may end before groups with the code 0
}

func (d *dimensionCodes) of(value string) byte {
	if code, ok := d.exact[value]; ok || value == "" {
		return code
	}
	return exactCodes + byte(xxhash.Sum64String(value)%(256-exactCodes))
}

// add records a new group, which may have the number of a removed one.
func (c *valueCodes) add(group uint32, values *dimensions) {
	for dimension, value := range values {
		d := &c[dimension]
		if value == "" && d.exact == nil {
			continue
		}
		if d.exact == nil {
			d.exact = map[string]byte{"": 0}
		}
		if len(d.exact) < exactCodes && d.of(value) >= exactCodes {
			d.exact[strings.Clone(value)] = byte(len(d.exact))
		}
		d.ofGroup = setAt(d.ofGroup, group, d.of(value))
	}
}

// find yields the groups below end that have all values of where, and perhaps some removed groups. It calls values
// only if the codes leave a doubt.
func (c *valueCodes) find(where []model.DimensionValue, end int, values func(group uint32) dimensions, yield func(group uint32)) {
	if len(where) == 0 || where[0].Value == "" {
		for g := range uint32(end) {
			if len(where) == 0 || matchesAll(where, new(values(g))) {
				yield(g)
			}
		}
		return
	}
	d := &c[where[0].Dimension]
	code := d.of(where[0].Value)
	certain := code < exactCodes && len(where) == 1
	for g := 0; ; g++ {
		skipped := bytes.IndexByte(d.ofGroup[g:], code)
		if skipped < 0 {
			return
		}
		g += skipped
		if certain || matchesAll(where, new(values(uint32(g)))) {
			yield(uint32(g))
		}
	}
}

func matchesAll(where []model.DimensionValue, values *dimensions) bool {
	return !slices.ContainsFunc(where, func(w model.DimensionValue) bool { return values[w.Dimension] != w.Value })
}
