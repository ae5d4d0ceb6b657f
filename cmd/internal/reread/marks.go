package reread

import "slices"

// mark is a fact about one record of a topic.
type mark int

const (
	isReadAgain    mark = iota // it has a new reading, which may be that it is no event
	isRetained                 // the topic still has it
	isLeftOut                  // it is from before --since
	hasEvent                   // the new profile finds an event in it
	isIgnored                  // the new profile ignores it, or an element of it
	wasTaken                   // the processors have counted or rejected it, so they have not ignored it
	wasRejected                // it has a dead letter
	wasTakenBefore             // an earlier profile has counted it
	isCounted                  // the table has an event of it, which no replacement has retracted
	numMarks
)

// marks has a bit for each mark of each record, by offset / 64: compaction leaves gaps of any size.
type marks map[int64]*[numMarks]uint64

func (all marks) set(offset int64, m mark) {
	if offset < 0 { // the origin is unknown
		return
	}
	block := all[offset/64]
	if block == nil {
		block = new([numMarks]uint64)
		all[offset/64] = block
	}
	block[m] |= 1 << (offset % 64)
}

// has reports whether a record has any of the marks.
func (all marks) has(offset int64, oneOf ...mark) bool {
	block := all[offset/64]
	if offset < 0 || block == nil {
		return false
	}
	return slices.ContainsFunc(oneOf, func(m mark) bool { return block[m]>>(offset%64)&1 == 1 })
}

// anyWithout reports whether a record from an offset on has one mark, and lacks another.
func (all marks) anyWithout(from int64, with, without mark) bool {
	for number, block := range all {
		before := max(0, from-64*number)
		if (block[with]&^block[without])>>before != 0 {
			return true
		}
	}
	return false
}
