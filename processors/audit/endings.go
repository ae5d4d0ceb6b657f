package audit

import (
	"context"
	"errors"
	"hash/maphash"
	"slices"
	"sync"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/internal/table"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// Ending is what a partition remembers of an evicted delivery.
type Ending struct {
	Status   codecs.Status
	ClosedAt int64
	Until    int64 // it is remembered at least until stream time reaches this
}

// endingOf returns nil unless row, which may be an ending, has a terminal status and is within the reach.
func endingOf(s *processors.Settings, row *codecs.Row, at processors.StreamTime) *Ending {
	if row == nil || !s.HasEndings() || !s.Lifecycle.Terminal(row.Winner.Status) || s.GreatestOrderTime(row) <= at.Reach || s.RowState(row, at).Removed {
		return nil
	}
	return &Ending{row.Winner.Status, s.RowState(row, at).ClosedAt, s.GreatestOrderTime(row) + int64(s.RememberEndings)}
}

// readEndings passes the records of a partition of the endings topic up to a checkpoint row to visit.
func (s *Source) readEndings(ctx context.Context, partition int32, checkpoint *codecs.Progress, visit func(id string, value []byte)) error {
	err := table.NewEndingsReader(s.Client, s.Topics.Endings, partition).Advance(ctx, checkpoint, func(id string, value []byte) error {
		visit(id, value)
		return nil
	})
	if _, unavailable := errors.AsType[*table.UnavailableError](err); unavailable {
		return &UnusableError{err}
	}
	return err
}

// endingSet has the endings of the deliveries that some logs name. The logs are usually retained for a
// fraction of --remember-endings, so it is much smaller than the topic. It keeps a hash in place of an ID.
type endingSet struct {
	seed maphash.Seed

	mu     sync.Mutex // until all endings are added
	stored map[uint64]storedEnding
}

type storedEnding struct {
	value     string // "" if there is none
	partition int32
}

func newEndingSet() *endingSet {
	return &endingSet{seed: maphash.MakeSeed(), stored: map[uint64]storedEnding{}}
}

// want makes add keep the ending of a delivery.
func (set *endingSet) want(id string) {
	set.mu.Lock()
	defer set.mu.Unlock()
	set.stored[maphash.String(set.seed, id)] = storedEnding{}
}

// add applies a record of the endings topic.
func (set *endingSet) add(partition int32, id string, value []byte) {
	key := maphash.String(set.seed, id)
	set.mu.Lock()
	defer set.mu.Unlock()
	if known, wanted := set.stored[key]; wanted && (value != nil || known.partition == partition) {
		set.stored[key] = storedEnding{string(value), partition}
	}
}

// find returns the stored ending of a delivery. set may be nil.
func (set *endingSet) find(id string) (ending storedEnding, found bool) {
	if set != nil {
		ending = set.stored[maphash.String(set.seed, id)]
	}
	return ending, ending.value != ""
}

// collectEndings returns the endings of the deliveries that have an event in the given parts of the input and
// the sources, or nil if the table has none. That takes one more pass over those logs.
func (s *Source) collectEndings(ctx context.Context, rows *Recounted, input []inputPartition, sources *consumed) (*endingSet, error) {
	if !slices.ContainsFunc(rows.tables, func(t *DeliveryTable) bool {
		return t.Progress().Endings.Generation > 0 && t.Progress().Endings.Until != codecs.None
	}) {
		return nil, nil
	}
	set := newEndingSet()
	if err := s.inputIDs(ctx, input, set.want); err != nil {
		return nil, err
	}
	if err := s.readSources(ctx, rows.Settings[0], sources, func(_ *kafka.Record, d *codecs.Decoded) error {
		if d.Outcome == codecs.IsEvent {
			set.want(d.Event.DeliveryID)
		}
		return nil
	}); err != nil {
		return nil, err
	}
	return set, inParallel(ctx, len(rows.tables), func(ctx context.Context, p int) error {
		return s.readEndings(ctx, int32(p), rows.tables[p].Progress(), func(id string, value []byte) { set.add(int32(p), id, value) })
	})
}

// delivery returns the row and the ending of a delivery; see [table.Delivery]. ending is its stored value, or nil.
func (t *DeliveryTable) delivery(s *counting.Settings, id string, ending []byte) (_, _ *codecs.Row, _ error) {
	return table.Delivery(s, t.Progress(), table.Stored{ID: id, Row: t.Value(id), Ending: ending})
}
