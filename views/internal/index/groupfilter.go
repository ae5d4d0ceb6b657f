package index

import "deliverystat/model"

// addGroup records what queries need to know of a new group, which may have the number of a removed one.
func (t *liveRows) addGroup(group uint32, values *dimensions) {
	t.codes.add(group, values)
	t.stuckClasses.addGroup(group, values)
	t.marginClasses.addGroup(group, values)
}

// setAt sets an element, and extends the slice if necessary.
func setAt[T any](s []T, i uint32, value T) []T {
	if missing := int(i) + 1 - len(s); missing > 0 {
		s = append(s, make([]T, missing)...)
	}
	s[i] = value
	return s
}

// groupSet has the groups that match a filter. The nil set has all groups. A set is valid while the partition stays locked.
type groupSet struct {
	codes []byte // by group; the groups beyond its end do not match
	code  byte   // of the matching groups
}

func (s *groupSet) has(group uint32) bool {
	return s == nil || int(group) < len(s.codes) && s.codes[group] == s.code
}

// groupsWith returns the groups that have all these values.
func (t *liveRows) groupsWith(where []model.DimensionValue) *groupSet {
	if len(where) == 0 {
		return nil
	}
	d := &t.codes[where[0].Dimension]
	if code := d.exact[where[0].Value]; code != 0 && len(where) == 1 {
		return &groupSet{d.ofGroup, code}
	}
	set := &groupSet{make([]byte, t.groups.End()), 1}
	t.codes.find(where, len(set.codes), t.values, func(group uint32) { set.codes[group] = set.code })
	return set
}

// eachRow yields the rows of a set of groups.
func (t *liveRows) eachRow(groups *groupSet, yield func(n uint32)) {
	for n := range t.rows {
		if r := &t.rows[n]; groups.has(r.group) && r.text != 0 {
			yield(uint32(n))
		}
	}
}
