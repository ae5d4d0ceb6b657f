package index

import (
	"cmp"
	"slices"

	"deliverystat/counting"
	"deliverystat/model/attr"
)

// closedBatchSize bounds the memory of a build. A page of a list reads about one block of each batch.
const closedBatchSize = 32 * closedBlockSize

// closedAdder is [closedRows] or a [closedBatch].
type closedAdder interface {
	add(id string, dimensions dimensions, values attr.Values, state counting.RowState, arrival judgedArrival)
}

// closedBatch sorts the closed deliveries of a build by their closing time. A build reads the table in the order of
// the IDs, so each block would otherwise span all closing times, and each page of a list would read all blocks.
type closedBatch struct {
	rows    *closedRows
	bytes   []byte
	records []batchedRecord
}

type batchedRecord struct {
	closedAt int64
	from, to int32 // in closedBatch.bytes
}

// add is [closedRows.add], but the delivery is indexed only by the next flush.
func (b *closedBatch) add(id string, dimensions dimensions, values attr.Values, state counting.RowState, arrival judgedArrival) {
	if b.bytes == nil {
		b.bytes = make([]byte, 0, closedBatchSize+closedBlockSize) // growing would leave several times that as garbage
	}
	from := len(b.bytes)
	b.bytes = b.rows.appendRecord(b.bytes, id, dimensions, values, state, arrival)
	b.records = append(b.records, batchedRecord{state.ClosedAt, int32(from), int32(len(b.bytes))})
}

func (b *closedBatch) full() bool { return len(b.bytes) >= closedBatchSize }

// flush indexes the deliveries, except those of which the index has received a newer row meanwhile.
func (b *closedBatch) flush(newer map[string]struct{}) {
	slices.SortFunc(b.records, func(x, y batchedRecord) int { return cmp.Compare(x.closedAt, y.closedAt) })
	for _, r := range b.records {
		record := b.bytes[r.from:r.to]
		id, _ := readPart(record, closedHeader)
		if _, outdated := newer[string(id)]; outdated {
			b.rows.removeValues(record)
		} else {
			b.rows.store(record)
		}
	}
	b.bytes, b.records = b.bytes[:0], b.records[:0]
}
