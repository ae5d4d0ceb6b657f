package reread

import "slices"

// mark is a fact about one record of a topic.
type mark int

const (
	isReadAgain    mark = iota // the run has read the record again, and found a valid event or ignored the record
	isRetained                 // the topic still has the record
	isLeftOut                  // the record is from before --since
	hasEvent                   // the new profile finds an event in the record
	isIgnored                  // the new profile ignores the record, or an element of the record
	wasTaken                   // the processors have counted or rejected the record, and not ignored it
	wasRejected                // the record has a dead letter
	wasTakenBefore             // an earlier profile has counted the record
	isCounted                  // the table has an event of the record, which no replacement has retracted
	numMarks
)

// marks has a bit for each mark of each record, in blocks of 64 offsets. The blocks are in a map, keyed by offset / 64,
// because compaction leaves gaps of any size.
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

// anyWithout reports whether any record at or after the offset from has the mark with, and lacks the mark without.
func (all marks) anyWithout(from int64, with, without mark) bool {
	for number, block := range all {
		before := max(0, from-64*number)
		if (block[with]&^block[without])>>before != 0 {
			return true
		}
	}
	return false
}
