package hanging

import (
	"cmp"
	"slices"
)

// This file has the rules of the package's documentation. Its functions are pure: evidence.go reads their input.

// transactionKey identifies a transaction of one producer in all its partitions.
type transactionKey struct {
	epoch     int16
	timestamp int64 // the first timestamp of its batches, in Unix milliseconds
}

func (k transactionKey) compare(other transactionKey) int {
	return cmp.Or(cmp.Compare(k.epoch, other.epoch), cmp.Compare(k.timestamp, other.timestamp))
}

// evidence is what is known of one transaction.
type evidence struct {
	commitMarker, abortMarker bool // another partition has received it
	acknowledged              bool // as a state store or a committed offset shows
}

// openPartition has the transactions of one producer that hang in a readable partition, oldest first.
type openPartition struct {
	Transaction

	keys       []transactionKey
	repeatable bool // the topic tolerates the records of an aborted transaction
}

// outcomes says of each transaction that hangs in a readable partition whether it commits.
type outcomes map[transactionKey]bool

// decide returns one outcome for each transaction.
func decide(partitions []openPartition, known map[transactionKey]evidence) outcomes {
	var keys []transactionKey
	for _, p := range partitions {
		keys = append(keys, p.keys...)
	}
	slices.SortFunc(keys, transactionKey.compare)
	commits := outcomes{}
	for _, key := range slices.Backward(keys) { // a transaction shares the marker of a later one in its partition
		e := known[key]
		for _, p := range partitions {
			if last := p.keys[len(p.keys)-1]; last != key && slices.Contains(p.keys, key) {
				e.commitMarker = e.commitMarker || commits[last]
				e.abortMarker = e.abortMarker || !commits[last] && !p.repeatable
			}
		}
		commits[key] = e.commitMarker || e.acknowledged && !e.abortMarker
	}
	return commits
}

// ofPartition reports whether a readable partition gets a commit marker.
func (o outcomes) ofPartition(p *openPartition) bool {
	if p.repeatable {
		return slices.ContainsFunc(p.keys, func(key transactionKey) bool { return o[key] })
	}
	return o[p.keys[len(p.keys)-1]]
}

// lastOutcome is the outcome of a producer's last transaction in one readable partition.
type lastOutcome struct {
	epoch     int32
	committed bool
}

// commitsOffsets reports whether pending offsets get a commit marker, if the coordinator no longer knows the last outcome.
// Every transaction has offsets, so pending ones belong to the last. Only the last transaction of an epoch can be aborted.
func commitsOffsets(outcomes []lastOutcome) bool {
	if len(outcomes) == 0 {
		return false
	}
	last := slices.MaxFunc(outcomes, func(a, b lastOutcome) int { return cmp.Compare(a.epoch, b.epoch) })
	return !slices.Contains(outcomes, lastOutcome{epoch: last.epoch, committed: false})
}

// ofWriteOnly reports whether a write-only partition gets a commit marker. timestamp is that of its first open record, and e
// has the markers of the transaction with that timestamp.
func (o outcomes) ofWriteOnly(timestamp int64, e evidence) bool {
	for key, commits := range o {
		if key.timestamp == timestamp {
			return commits
		}
	}
	return e.commitMarker || !e.abortMarker
}
