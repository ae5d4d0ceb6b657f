package audit

import (
	"fmt"
	"slices"
	"sync"

	"deliverystat/kafka"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// A replay rejects an event with the wrong key or partition, which changes the rows as forwarding it does. Only the copy
// shows that the processors have forwarded the event.

// originals is a set of forwarded records of the input, with one bit for each. It is safe for concurrent use.
type originals struct {
	mu   sync.Mutex
	bits map[offsetBlock]uint64
}

// offsetBlock is blockSize consecutive offsets.
type offsetBlock struct {
	partition int32
	number    int64
}

const blockSize = 64

// addOriginalOf adds the original of r, if r is a forwarded copy, and returns that original.
func (all *originals) addOriginalOf(r *kafka.Record) (records.Original, bool) {
	o, isCopy := records.OriginalOf(r)
	if !isCopy {
		return o, false
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.bits == nil {
		all.bits = map[offsetBlock]uint64{}
	}
	all.bits[offsetBlock{o.Partition, o.Offset / blockSize}] |= 1 << (o.Offset % blockSize)
	return o, true
}

func (all *originals) has(r *kafka.Record) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.bits[offsetBlock{r.Partition, r.Offset / blockSize}]&(1<<(r.Offset%blockSize)) != 0
}

// hasForwarded reports whether a partition has forwarded an event.
func (r *Recounted) hasForwarded() bool {
	return slices.ContainsFunc(r.tables, func(t *table.Snapshot) bool { return t.Checkpoint.Forwarded > 0 })
}

// noteCopy completes the steps after r was replayed, if r is a forwarded copy of an event of the delivery.
func (x *DeliveryReport) noteCopy(r *kafka.Record) {
	if len(x.Steps) == 0 || x.Steps[len(x.Steps)-1].Offset != r.Offset {
		return
	}
	o, isCopy := x.forwarded.addOriginalOf(r)
	if !isCopy {
		return
	}
	for i := range x.Steps {
		switch step := &x.Steps[i]; {
		case !step.Own:
		case step.Offset == r.Offset:
			step.Why += fmt.Sprintf("; forwarded from partition %d, offset %d", o.Partition, o.Offset)
		case o.Partition == x.Partition && step.Offset == o.Offset && step.Reason != "":
			step.What, step.Reason = Forwarded, ""
			step.Why = fmt.Sprintf("its key is not the plain delivery ID, so its copy at offset %d is counted", r.Offset)
		}
	}
}
