package input

import "deliverystat/codecs/changeevent"

// firstPosition precedes every log position. A snapshot reads all outbox rows at one late position,
// which does not order them and must not rank them above events from the log.
const firstPosition = `{"lsn":0}`

// sequenceOf returns the position in a source block as a sequence.
//
// Log positions order the events of one delivery: transactions that change its row are serialized
// by the row lock, and so are the outbox rows that they write. Positions of different deliveries
// need not follow commit order, and those of different or restored databases are unrelated.
func sequenceOf(source string) (int64, bool) {
	p := changeevent.ParseLogPosition(source)
	return p.Sequence()
}
