package exactlyonce

import (
	"maps"
	"slices"
	"sync"

	"deliverystat/kafka/tablestore"
)

// formerStates holds the states of a fully committed session for the next sessions of its attempt. Goka
// revokes all partitions in a rebalance, and rebuilding the retained ones would delay those that move.
type formerStates struct {
	mu          sync.Mutex
	byPartition map[int32]formerState
}

type formerState struct {
	state State
	at    [2]tablestore.Version // of the tables that it reflects
}

// keep must be called while the session still owns the state stores.
func (f *formerStates) keep(owned []*ownedPartition) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.byPartition = map[int32]formerState{}
	for _, op := range owned {
		f.byPartition[op.id] = formerState{op.state, op.versions()}
	}
}

// dropOthers frees the states of partitions that have moved to other members.
func (f *formerStates) dropOthers(owned []int32) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.byPartition, func(p int32, _ formerState) bool { return !slices.Contains(owned, p) })
}

// pop removes and returns the state of a restored partition, or nil if one of its tables has changed: another
// member may have owned it during a generation that this process missed.
func (f *formerStates) pop(op *ownedPartition) State {
	f.mu.Lock()
	defer f.mu.Unlock()
	former := f.byPartition[op.id]
	delete(f.byPartition, op.id)
	if former.at != op.versions() {
		return nil
	}
	return former.state
}
