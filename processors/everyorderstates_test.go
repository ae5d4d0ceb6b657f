package processors

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// storedState is all that a partition with one delivery has committed.
type storedState struct {
	row, ending string
	stream      counting.StreamTime
}

// reachedState is a stored state, with one order of arrival that leads to the state.
type reachedState struct {
	state  storedState
	last   *sample
	before *reachedState
}

func (a *reachedState) String() string {
	var names []string
	for ; a.last != nil; a = a.before {
		names = append(names, a.last.name)
	}
	slices.Reverse(names)
	return strings.Join(names, ", ")
}

// eviction stands for an event of another delivery that advances stream time to evictionMinute.
var eviction = &sample{name: "eviction"}

// explorer finds the states to which the orders of a set of records lead.
type explorer struct {
	t         *testing.T
	partition *partition
	committed storedState
	known     map[string][]*reachedState // by the names of a set

	exemptions []processorstest.Exemption
}

// newExplorer returns an explorer whose partition is old enough to evict rows, or is not.
func newExplorer(t *testing.T, s *counting.Settings, evicts bool) *explorer {
	stream := counting.NewStreamTime()
	if evicts {
		stream.Record(minuteTime(0).UnixNano())
	}
	stream.Record(minuteTime(evictionMinute).UnixNano())
	x := &explorer{t: t, known: map[string][]*reachedState{"": {{state: storedState{stream: stream}}}}}
	x.exemptions = processorstest.Exemptions()
	x.partition = newPartition(s, 2, func(string) ([]byte, error) { return []byte(x.committed.row), nil })
	x.partition.endings = "endings"
	x.partition.ctx.joined = "endings"
	x.partition.ended.readCommitted = func(string) ([]byte, error) {
		return append([]byte(nil), x.committed.ending...), nil // nil without an ending
	}
	return x
}

// reachedStates returns each state that the records reach in some order, with any number of duplicates at any places.
//
// Every order consists of an order of a subset that lacks one record, then that record, and then only duplicates. Most
// orders of a subset lead to the same state. So a set of n records needs about 2n steps, instead of n! orders.
func (x *explorer) reachedStates(set []*sample) (found []*reachedState) {
	extend := func(before *reachedState, next *sample) {
		if x.isExempt(before.state, next) {
			return
		}
		state := x.step(before.state, next)
		if !slices.ContainsFunc(found, func(a *reachedState) bool { return a.state == state }) {
			found = append(found, &reachedState{state, next, before})
		}
	}
	for i, last := range slices.Backward(set) {
		for _, before := range x.reachedStatesOfSubset(slices.Concat(set[:i], set[i+1:])) {
			extend(before, last)
		}
	}
	const maxStates = 500
	for done := 0; done < len(found); done++ {
		require.Less(x.t, done, maxStates, "duplicates keep changing the state: %s", found[done])
		for _, duplicate := range set {
			extend(found[done], duplicate)
		}
	}
	return found
}

// isExempt reports whether an exemption applies to the orders in which a record meets a state.
func (x *explorer) isExempt(before storedState, next *sample) bool {
	if next.Correction == nil { // saves the decoding
		return false
	}
	hasDelivery := before.row != ""
	if hasDelivery {
		row, err := x.partition.decode([]byte(before.row))
		x.check(err)
		hasDelivery = !x.partition.settings.RowState(row, before.stream).Removed
	}
	return slices.ContainsFunc(x.exemptions, func(e processorstest.Exemption) bool {
		return e.ToOrder != nil && e.ToOrder(&next.Event, hasDelivery)
	})
}

func (x *explorer) reachedStatesOfSubset(set []*sample) []*reachedState {
	var key string
	for _, s := range set {
		key += s.name + ","
	}
	if x.known[key] == nil {
		x.known[key] = x.reachedStates(set)
	}
	return x.known[key]
}

// step recovers the partition from a state, processes one record, and commits. So only stored values affect a result.
func (x *explorer) step(from storedState, next *sample) storedState {
	x.restore(from)
	p := x.partition
	if next == eviction {
		p.stream.Time = minuteTime(evictionMinute).UnixNano()
		x.check(p.expire())
		return x.commit()
	}
	record := &input.Record{Timestamp: from.stream.LastRecord}
	verdict, err := p.process(record, &input.Decoded{Event: next.Event}, 0, false)
	x.check(err)
	if verdict.Reason != "" {
		x.t.Fatalf("%s is rejected: %s", next.name, verdict.Detail)
	}
	return x.commit()
}

// restore reuses the partition, because a new one costs much more than a step.
func (x *explorer) restore(from storedState) {
	p := x.partition
	x.committed = from
	p.stream = from.stream
	p.index = newIndex()
	if from.row != "" {
		_, err := p.restore(sampleID, []byte(from.row), false)
		x.check(err)
		p.index.entries.flush()
	}
}

func (x *explorer) commit() storedState {
	written, err := x.partition.endEpoch(math.MaxInt, math.MaxInt)
	x.check(err)
	if len(written.tombstones) > 0 {
		x.committed.row = ""
	}
	for _, change := range written.changes {
		x.committed.row = string(change.row)
	}
	for _, change := range written.endings.all {
		x.committed.ending = string(change.Value)
	}
	x.committed.stream = x.partition.stream
	x.partition.committed()
	return x.committed
}

// check is require.NoError without the cost of t.Helper, which matters in millions of steps.
func (x *explorer) check(err error) {
	if err != nil {
		x.t.Fatal(err)
	}
}

// aspects are those in which the results of two orders are compared, the most important first.
var aspects = []processorstest.Aspects{processorstest.Status, processorstest.Promises, processorstest.Dimensions, processorstest.Since}

// result returns what readers see of a state, by aspect. The result is nil for a delivery that is in no count.
func (x *explorer) result(state storedState) map[processorstest.Aspects]any {
	if state.row == "" {
		return nil
	}
	s := x.partition.settings
	row, err := x.partition.decode([]byte(state.row))
	x.check(err)
	st := s.RowState(row, state.stream)
	since := row.StatusSince()
	if st.Closed {
		since = st.ClosedAt
	}
	beforeWindow := st.Closed && s.CanEvict(state.stream) && since < state.stream.Time-int64(s.Lateness)
	if st.Removed || beforeWindow {
		return nil
	}
	// A delivery that arrives at its closing has one time for both, which is compared as closed_at.
	arrival, promises := s.Arrival(row), row.Schedule.Times()
	punctuality := arrival.Punctuality(promises.FirstPromisedBy)
	if st.Closed && arrival.At == since {
		arrival.At = model.None
	}
	return map[processorstest.Aspects]any{
		processorstest.Status:     s.Lifecycle.Name(st.Status),
		processorstest.Promises:   [...]any{promises, arrival, punctuality},
		processorstest.Dimensions: strings.Clone(row.Dimensions[model.Region].Value),
		processorstest.Since:      counting.FormatTime(since),
	}
}
