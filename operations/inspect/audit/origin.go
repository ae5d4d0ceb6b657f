package audit

import (
	"fmt"
	"strconv"
	"strings"

	"deliverystat/kafka"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// Location names a record.
type Location struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

// String returns the location as dead-letters list prints it, such as orders/3/1207.
func (l Location) String() string { return fmt.Sprintf("%s/%d/%d", l.Topic, l.Partition, l.Offset) }

// originOf returns the record that the user's producer has written. That is r itself, unless r was republished from a
// source, published by reread, or forwarded.
func originOf(r *kafka.Record) Location {
	header := func(name string) string { return string(table.Header(r, name)) }
	inSource := []string{header(records.HeaderSourceTopic), header(records.HeaderSourcePartition), header(records.HeaderSourceOffset)}
	for _, parts := range [][]string{inSource, strings.Split(header(records.HeaderReread), "/")} {
		if len(parts) < 3 {
			continue
		}
		partition, partitionErr := strconv.ParseInt(parts[1], 10, 32)
		offset, offsetErr := strconv.ParseInt(parts[2], 10, 64)
		if partitionErr == nil && offsetErr == nil { // any producer of the input can write headers
			return Location{parts[0], int32(partition), offset}
		}
	}
	if original, isCopy := records.OriginalOf(r); isCopy {
		return Location{r.Topic, original.Partition, original.Offset}
	}
	return Location{r.Topic, r.Partition, r.Offset}
}

// locate sets the origin of the step of r, after r was replayed, if r is a record of the delivery.
func (x *DeliveryReport) locate(r *kafka.Record) {
	for i := len(x.Steps) - 1; i >= 0 && x.Steps[i].Offset == r.Offset; i-- {
		if x.Steps[i].Own {
			x.Steps[i].Origin = originOf(r)
		}
	}
}
