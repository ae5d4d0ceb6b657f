package processors

import (
	"sync"

	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors/records"
	"deliverystat/processors/republish"
)

// NewDeliveryState is the state that NewLatestDelivery gives the runtime.
func NewDeliveryState(cfg LatestDeliveryConfig) (exactlyonce.State, error) {
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	return newDeliveryState(&cfg), nil
}

// DeliveryStates is NewDeliveryState for many assignments. It completes cfg only once, which is slow.
func DeliveryStates(cfg LatestDeliveryConfig) func() (exactlyonce.State, error) {
	err := cfg.complete()
	return func() (exactlyonce.State, error) { return newDeliveryState(&cfg), err }
}

// ShareDrifts lets all states of cfg know what audits found, as those of one
// process do.
func ShareDrifts(cfg *LatestDeliveryConfig) { cfg.drifts = &sync.Map{} }

// AwaitRecount waits for the recount of the rows that is under way.
func AwaitRecount(s exactlyonce.State) {
	if done := s.(*deliveryState).audit.done; done != nil {
		<-done
	}
}

// CorruptCounts makes the running counts of the first stage wrong by n.
func CorruptCounts(s exactlyonce.State, scope string, status model.Status, n int64) {
	scopes := s.(*deliveryState).tally.scopes
	scopes.unpack(scopes.Add(scope)).counts.add(status, false, int32(n))
}

// NewCountsState is the state that NewCountPerStatus gives the runtime.
func NewCountsState(cfg CountPerStatusConfig) (exactlyonce.State, error) {
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	return newCountsState(&cfg), nil
}

// NewNormalizeState is the state that NewNormalize gives the runtime.
func NewNormalizeState(cfg NormalizeConfig) exactlyonce.State {
	cfg.Runtime.Logger = nil
	return republish.NewState(cfg.complete())
}

// ShareChains lets all states of cfg know what was republished, as those of one process do.
func ShareChains(cfg *NormalizeConfig) { cfg.chains = &republish.Chains{} }

// Consume is the callback of a state.
func Consume(s exactlyonce.State, r *kafka.Record) error {
	switch s := s.(type) {
	case *deliveryState:
		return s.consume(r)
	case *countsState:
		return s.consume(r)
	case *republish.State:
		return s.Consume(r)
	}
	panic("unknown state")
}

// MaxValueBytes is the limit for what is written of a record.
const MaxValueBytes = records.MaxValueBytes

// Entries returns how many rows of the first stage are not cold.
func Entries(s exactlyonce.State) int { return s.(*deliveryState).index.entries.used }

// Collide gives key the hash of the cold row of another key.
func Collide(s exactlyonce.State, key, other string) {
	c := &s.(*deliveryState).cold
	c.orderTimes[c.hash(key)] = c.orderTimes[c.hash(other)]
}
