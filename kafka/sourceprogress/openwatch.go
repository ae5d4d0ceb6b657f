package sourceprogress

import "time"

// OpenWatch dates the open transactions of a topic for a caller that polls its end offsets. It has the oldest
// open transaction of each partition.
type OpenWatch map[int32]firstSeen

type firstSeen struct {
	offset int64 // the last stable offset
	at     time.Time
}

// Observe notes the last stable offset and the high watermark of a partition. It returns for how long the same
// transaction has blocked the partition, or 0. A busy producer has another open transaction at each poll.
func (w OpenWatch) Observe(partition int32, stable, high int64, now time.Time) time.Duration {
	if stable >= high {
		delete(w, partition)
		return 0
	}
	if known, ok := w[partition]; !ok || known.offset != stable {
		w[partition] = firstSeen{stable, now}
	}
	return now.Sub(w[partition].at)
}
