package mirror

import (
	"slices"
	"time"

	"deliverystat/model"
)

// checkpoint says that the copy, up to these end offsets, has all that the original had at a time.
type checkpoint struct {
	ends []int64
	at   time.Time
}

// maxCheckpoints cover at least four minutes. The age of an older position is unknown, so that position is stale.
const maxCheckpoints = 1000

func (t *topicCopy) addCheckpoint(at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	kept := t.checkpoints[max(0, len(t.checkpoints)-maxCheckpoints):]
	t.checkpoints = append(kept, checkpoint{ends: slices.Clone(t.ends), at: at})
}

// Age turns the freshness of a response relative to the copy into its age relative to the original.
func (m *Mirror) Age(ofCopy model.SourceFreshness) model.Age {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.Index(m.Topics, ofCopy.Topic)
	if i < 0 || len(m.copies[i].checkpoints) == 0 {
		return model.Age{Lag: -1}
	}
	for _, c := range slices.Backward(m.copies[i].checkpoints) {
		if ofCopy.Known && c.isReachedBy(ofCopy.Position) {
			// The monotonic clock stops while a laptop sleeps, and the wall clock may be set back.
			staleness := max(time.Since(c.at), time.Since(c.at.Round(0)))
			return model.Age{Lag: ofCopy.Lag, Staleness: staleness, Known: true}
		}
	}
	return model.Age{Lag: ofCopy.Lag}
}

func (c checkpoint) isReachedBy(p model.Position) bool {
	return slices.EqualFunc(p.Next, c.ends, func(next, end int64) bool { return next >= end })
}
