package processors

import (
	"unsafe"

	"deliverystat/processors/kafka"
)

// Prefetch implements exactlyonce.Prefetcher. In a backlog, the next event of a delivery comes
// after thousands of others, so a callback waits several times until the processor has
// fetched something from memory. Where nothing else stands between, it fetches for many
// records at once.
func (d *deliveryState) Prefetch(records []kafka.Record) {
	const line = 64 // bytes that are fetched together
	var room [64]*entry
	known := room[:0]
	for i := range records {
		key := records[i].Key
		if e := d.index.entries[unsafe.String(unsafe.SliceData(key), len(key))]; e != nil { //nolint:gosec // not kept
			known = append(known, e)
		}
	}
	var sum byte
	for _, e := range known {
		sum += byte(e.status)
		for row := e.row; len(row) > 0; row = row[min(line, len(row)):] {
			sum += row[0]
		}
	}
	d.fetched = sum
}
