package codecs

import "deliverystat/internal/base/logposition"

// firstPosition is before all others in a log. A snapshot reads all events of an outbox at
// one position, which is later than where they were written: it says nothing of their order,
// and must not put them above those that were read from the log.
const firstPosition = `{"lsn":0}`

// sequenceOf returns the position in a source block as a sequence.
//
// It orders the events of one delivery, which is all that a sequence is for: two
// transactions that change the row of a delivery cannot overlap, since the second waits
// for the lock of the first, so its changes are later in the log. The same holds for rows
// of an outbox that are written in the transaction that changes the delivery. Positions of
// different deliveries may be in another order than their commits, and those of different
// databases, or of one that was restored, have nothing to do with each other.
func sequenceOf(source string) (int64, bool) {
	p := logposition.Parse(source)
	return p.Sequence()
}
