package processors

import (
	"hash/maphash"
	"runtime"

	"deliverystat/kafka"
)

// Prefetch implements exactlyonce.Prefetcher. In a backlog, the next event of a delivery comes
// after thousands of others, so a callback waits for memory four times: for the record, the
// slot of the index, the entry and the row. In a loop that does little else, the CPU waits for
// those of many records at once.
func (d *deliveryState) Prefetch(records []kafka.Record) {
	m := &d.index.entries
	hashes, known := make([]uint64, 0, 64), make([]*entry, 0, 64)
	var sum byte
	for i := range records {
		sum += fetch(records[i].Value)
	}
	for i := range records {
		hashes = append(hashes, maphash.Bytes(m.seed, records[i].Key))
	}
	for _, hash := range hashes {
		sum += byte(m.slots[m.home(hash)].hash)
	}
	for _, hash := range hashes {
		if e := m.slots[m.probe(m.home(hash), hash)].entry; e != nil {
			known = append(known, e)
		}
	}
	for _, e := range known {
		sum += byte(len(e.key)) + byte(e.status) // its two ends
	}
	for _, e := range known {
		sum += fetch(e.key) + fetch(e.row)
	}
	runtime.KeepAlive(sum) // or the compiler would drop the reads
}

// fetch reads the first cache lines of b, without a loop whose end the CPU would have to guess.
func fetch[T ~string | ~[]byte](b T) byte {
	const line = 64
	last := len(b) - 1
	if last < 0 {
		return 0
	}
	return b[0] + b[min(line, last)] + b[min(2*line, last)] + b[last]
}
