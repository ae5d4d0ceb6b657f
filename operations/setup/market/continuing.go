package market

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"time"

	"deliverystat/kafka"
	"deliverystat/model"
)

const (
	day = 24 * time.Hour
	// warmStart fills the default window of closed deliveries.
	warmStart = day + time.Hour
	// longestBacklog exceeds the default of --abandon-after, so the deliveries of an older run are abandoned at once.
	longestBacklog = 8 * day
	// maxOrdersPerDay keeps the order numbers of two days apart.
	maxOrdersPerDay = 100_000
)

// Continuing returns a market in which it is always evening. Its events depend only on the seed and the clock, so it can
// continue an earlier run, and finish that run's deliveries. sent has the last records of each partition of the topic.
func Continuing(l *model.Lifecycle, seed uint64, sent []*kafka.Record, now time.Time) *Market {
	m := &Market{lifecycle: l, seed: seed}
	prefix := fmt.Sprintf("M%d-", seed)
	from := now.Add(-warmStart)
	m.sentBefore = sentBefore(sent, prefix)
	if !m.sentBefore.IsZero() {
		from = now.Add(-min(now.Sub(m.sentBefore), longestBacklog))
	}
	demandOf := func(midnight time.Time) *demand {
		number := midnight.Unix() / int64(day.Seconds())
		return &demand{
			random: rand.New(rand.NewPCG(seed, uint64(number))), lifecycle: l, prefix: prefix,
			start: midnight, at: midnight, speed: 1, ever: int(number) * maxOrdersPerDay,
		}
	}
	today := demandOf(from.Add(-longestOrder).Truncate(day))
	m.next = func() *order {
		o := today.next()
		if tomorrow := today.start.Add(day); !o.created().Before(tomorrow) {
			today = demandOf(tomorrow)
			o = today.next()
		}
		return o
	}
	m.begin(from, from)
	return m
}

// sentBefore returns the time up to which all partitions have the records of a market, or zero if none has any. A killed
// producer leaves some partitions behind the others.
func sentBefore(sent []*kafka.Record, prefix string) (before time.Time) {
	newest := map[int32]time.Time{}
	for _, r := range sent {
		isOwn := bytes.HasPrefix(r.Key, []byte(prefix)) && len(r.Headers) == 0 // a correction has a header
		if isOwn && r.Timestamp.After(newest[r.Partition]) {
			newest[r.Partition] = r.Timestamp
		}
	}
	for _, at := range newest {
		if before.IsZero() || at.Before(before) {
			before = at
		}
	}
	return before
}
