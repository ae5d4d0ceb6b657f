package reread

import (
	"fmt"
	"strconv"
	"strings"

	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

type topicPartition struct {
	topic     string
	partition int32
}

// wholeRecord is the index of an event that is alone in a record. As an index, wholeRecord also stands for all events
// of a record.
const wholeRecord = -1

// place is an event within a partition.
type place struct {
	offset int64
	index  int // among the events of the record, or wholeRecord
}

// overlaps reports whether p and q may be the same event. Another profile may split a record differently.
func (p place) overlaps(q place) bool {
	sameEvent := p.index == q.index || p.index == wholeRecord || q.index == wholeRecord
	return p.offset == q.offset && sameEvent
}

// origin is where an event was read.
type origin struct {
	topicPartition
	place
}

func originOf(r *kafka.Record, index int) origin {
	return origin{topicPartition{r.Topic, r.Partition}, place{r.Offset, index}}
}

// firstOrigin returns where the event in a record of the input was first read. If the record was copied from a source,
// or by an earlier run, the headers name the original. Otherwise the origin is the record itself. The result is zero
// for a replacement that was written directly to the input, because each event in a replacement has its own origin.
func firstOrigin(r *kafka.Record) origin {
	source := table.Header(r, records.HeaderSourceTopic)
	if source == nil {
		if o, isCopy := parseOrigin(string(table.Header(r, records.HeaderReread))); isCopy || replacement.Is(r.Value) {
			return o
		}
		return originOf(r, wholeRecord)
	}
	number := func(name string) int {
		if n, err := strconv.Atoi(string(table.Header(r, name))); err == nil {
			return n
		}
		return wholeRecord // no partition or offset has that number
	}
	return origin{
		topicPartition{string(source), int32(number(records.HeaderSourcePartition))},
		place{int64(number(records.HeaderSourceOffset)), number(records.HeaderSourceIndex)},
	}
}

// String returns the value of the header records.HeaderReread, such as orders/3/1207/-1, or "" if o is zero.
func (o origin) String() string {
	if o == (origin{}) {
		return ""
	}
	return fmt.Sprintf("%s/%d/%d/%d", o.topic, o.partition, o.offset, o.index)
}

// parseOrigin reads what String returns.
func parseOrigin(text string) (o origin, ok bool) {
	if strings.Count(text, "/") != 3 {
		return o, false
	}
	parts := strings.Split(text, "/")
	// An invalid number does not survive the comparison below.
	partition, _ := strconv.ParseInt(parts[1], 10, 32)
	offset, _ := strconv.ParseInt(parts[2], 10, 64)
	index, _ := strconv.Atoi(parts[3])
	o = origin{topicPartition{parts[0], int32(partition)}, place{offset, index}}
	return o, o.String() == text
}
