package index

import (
	"hash/maphash"

	"deliverystat/model"
)

// groupNumbers merges the groups of all samples by their values, and numbers the resulting groups from 1.
//
// A tracking number makes a group of each delivery. So a resulting group only points to the values in a sample, and
// the hash table has only numbers: a Go map with the values as keys would take several times the memory.
type groupNumbers struct {
	samples []liveSample
	by      []model.Dimension

	ofGroup [][]int32     // by sample and its group; 0 for a group without deliveries
	origins []groupOrigin // by number, less 1
	others  int32         // the number of the values that GroupQuery.Select has rejected, or 0

	seed  maphash.Seed
	slots []int32 // a hash table with linear probing, at most half full; its length is a power of two
}

// groupOrigin is the first group of a sample that has the values of a resulting group.
type groupOrigin struct{ sample, group uint32 }

func numberGroups(samples []liveSample, by []model.Dimension, selected func(model.Dimension, string) bool) *groupNumbers {
	g := &groupNumbers{samples: samples, by: by, ofGroup: make([][]int32, len(samples)), seed: maphash.MakeSeed()}
	g.grow(64)
	for i := range samples {
		numbers := make([]int32, samples[i].groups)
		add := func(group uint32) {
			if numbers[group] == 0 {
				numbers[group] = g.number(groupOrigin{uint32(i), group}, selected)
			}
		}
		for _, r := range samples[i].rows {
			add(r.group)
		}
		for _, c := range samples[i].tallies {
			add(c.group)
		}
		g.ofGroup[i] = numbers
	}
	g.slots = nil
	return g
}

func (g *groupNumbers) values(origin groupOrigin) (values [2]string) {
	for i, dimension := range g.by {
		values[i] = g.samples[origin.sample].values[dimension][origin.group]
	}
	return values
}

// number returns the number of the resulting group to which a group of a sample belongs, and adds one if necessary.
func (g *groupNumbers) number(origin groupOrigin, selected func(model.Dimension, string) bool) int32 {
	if len(g.by) == 0 && len(g.origins) > 0 {
		return 1 // the total is one group, which needs no hashing
	}
	if len(g.origins) == cap(g.origins) {
		g.grow(2 * len(g.origins))
	}
	values, number := g.values(origin), &g.others
	if selected == nil || len(g.by) != 1 || selected(g.by[0], values[0]) {
		number = g.slot(values)
	}
	if *number == 0 {
		g.origins = append(g.origins, origin)
		*number = int32(len(g.origins))
	}
	return *number
}

// slot returns the slot that has the number of these values, or the empty slot for it.
func (g *groupNumbers) slot(values [2]string) *int32 {
	for i := maphash.Comparable(g.seed, values); ; i++ {
		slot := &g.slots[i&uint64(len(g.slots)-1)]
		if *slot == 0 || g.values(g.origins[*slot-1]) == values {
			return slot
		}
	}
}

// grow makes room for a number of groups, which is a power of two.
func (g *groupNumbers) grow(groups int) {
	g.origins, g.slots = append(make([]groupOrigin, 0, groups), g.origins...), make([]int32, 2*groups)
	for i, origin := range g.origins {
		if number := int32(i + 1); number != g.others {
			*g.slot(g.values(origin)) = number
		}
	}
}
