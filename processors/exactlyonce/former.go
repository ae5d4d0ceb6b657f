package exactlyonce

import (
	"maps"
	"slices"
	"sync"

	"deliverystat/processors/tablestore"
)

// formerStates holds the states of a session that has committed everything, for the next sessions
// of its attempt. A rebalance takes all partitions away, and gives many of them back.
type formerStates struct {
	mu          sync.Mutex
	byPartition map[int32]formerState
}

type formerState struct {
	state State
	at    tablestore.Version // of the table that it reflects
}

// keep keeps the states of partitions whose copies the session still writes.
func (f *formerStates) keep(owned []*ownedPartition) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.byPartition = map[int32]formerState{}
	for _, op := range owned {
		f.byPartition[op.id] = formerState{op.state, op.table.Version()}
	}
}

// dropOthers frees the memory of the partitions that have gone elsewhere.
func (f *formerStates) dropOthers(owned []int32) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.byPartition, func(p int32, _ formerState) bool { return !slices.Contains(owned, p) })
}

// take returns the state of a recovered partition once, or nil if its table has changed: this
// process may have missed a generation, in which another one owned it.
func (f *formerStates) take(op *ownedPartition) State {
	f.mu.Lock()
	defer f.mu.Unlock()
	former := f.byPartition[op.id]
	delete(f.byPartition, op.id)
	if former.at != op.table.Version() {
		return nil
	}
	return former.state
}
