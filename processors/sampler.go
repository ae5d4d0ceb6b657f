package processors

import (
	"time"

	"deliverystat/health/feed"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

const (
	// A scan ends at either limit. The index has its entries in the order of a random hash, so they are a random sample.
	maxSampled, maxScanned = 1024, 100_000

	// A scan is repeated once that costs at most scannedPerRecord entries for each record since the last one, or after sampleEvery.
	scannedPerRecord, sampleEvery = 4, 15 * time.Second
	// freeScan is so many entries that scanning them costs less than the commit of an epoch.
	freeScan = 256
)

// sampler takes the samples of when the live deliveries of a partition had their last events. They decide nothing but the
// warning source_gap.
type sampler struct {
	records int       // consumed since the last sample
	scanned int       // entries, for the last sample
	taken   time.Time // when that was
	times   []int64
}

// due reports whether the next tally should have a sample.
func (s *sampler) due(now time.Time) bool {
	return s.records > 0 && (s.scanned <= freeScan+scannedPerRecord*s.records || now.Sub(s.taken) >= sampleEvery)
}

// take returns a sample of the entries of x and the cold rows, of which so many are live.
func (s *sampler) take(x *index, cold *coldRows, live int64, a *exactlyonce.Assignment, now time.Time) model.LastEvents {
	*s = sampler{taken: now, times: s.times[:0]}
	share := int(min(live, maxSampled) * int64(len(cold.orderTimes)) / max(1, live))
	for _, at := range cold.orderTimes {
		if len(s.times) == share {
			break
		}
		s.scanned, s.times = s.scanned+1, append(s.times, at)
	}
	for e := range x.entries.all() {
		s.scanned++
		if !e.closed {
			s.times = append(s.times, e.orderTime)
		}
		if len(s.times) >= maxSampled || s.scanned == maxScanned {
			break
		}
	}
	return feed.Sample(s.times, live, a.Partition, a.Partitions)
}
