package archive

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/parquet-go/parquet-go"
)

// Span is a range of offsets in a partition, from From (inclusive) to Till (exclusive).
type Span struct{ From, Till int64 }

// Extent is the part of a topic that an object contains.
type Extent struct {
	Topic   string
	TopicID string // Kafka's UUID in hex, which changes when the topic is recreated
	Spans   []Span // by partition
}

// Names of the metadata of an object.
const (
	metaTopic   = "deliverystat.topic"
	metaTopicID = "deliverystat.topic_id"
	metaOffsets = "deliverystat.offsets." // and the partition
)

// metadata returns the options that store e in the Parquet metadata.
func (e *Extent) metadata() []parquet.WriterOption {
	options := []parquet.WriterOption{
		parquet.KeyValueMetadata(metaTopic, e.Topic),
		parquet.KeyValueMetadata(metaTopicID, e.TopicID),
	}
	for p, span := range e.Spans {
		options = append(options, parquet.KeyValueMetadata(metaOffsets+strconv.Itoa(p), fmt.Sprintf("%d-%d", span.From, span.Till)))
	}
	return options
}

// records returns the number of offsets, including transaction markers and aborted records.
func (e *Extent) records() int64 {
	n := int64(0)
	for _, span := range e.Spans {
		n += span.Till - span.From
	}
	return n
}

// sameLog reports whether both extents are of the same topic, by name and ID.
func (e *Extent) sameLog(other *Extent) bool {
	return other != nil && e.Topic == other.Topic && e.TopicID == other.TopicID
}

// readExtent reads the metadata of an object. It returns nil if there is none, for example after the object
// was rewritten to erase a person's deliveries.
func readExtent(from io.ReaderAt, size int64) (*Extent, error) {
	file, err := parquet.OpenFile(from, size, parquet.SkipMagicBytes(true), parquet.SkipPageIndex(true),
		parquet.SkipBloomFilters(true), parquet.OptimisticRead(true), parquet.ReadBufferSize(64<<10))
	if err != nil {
		return nil, fmt.Errorf("not a Parquet file: %w", err)
	}
	e := &Extent{}
	e.Topic, _ = file.Lookup(metaTopic)
	e.TopicID, _ = file.Lookup(metaTopicID)
	for {
		text, ok := file.Lookup(metaOffsets + strconv.Itoa(len(e.Spans)))
		if !ok {
			break
		}
		from, till, _ := strings.Cut(text, "-")
		var span Span
		if span.From, err = strconv.ParseInt(from, 10, 64); err == nil {
			span.Till, err = strconv.ParseInt(till, 10, 64)
		}
		if err != nil {
			return nil, fmt.Errorf("parsing the offsets of partition %d in the metadata: %w", len(e.Spans), err)
		}
		e.Spans = append(e.Spans, span)
	}
	if len(e.Spans) == 0 {
		return nil, nil //nolint:nilnil // the object has no extent
	}
	return e, nil
}

// discontinuities describes each partition in which the second of two consecutive days does not begin where
// the first ends.
func discontinuities(first, second *Extent) []string {
	var found []string
	if first == nil || !first.sameLog(second) {
		return nil
	}
	for p := range min(len(first.Spans), len(second.Spans)) {
		if till, from := first.Spans[p].Till, second.Spans[p].From; till != from {
			found = append(found, fmt.Sprintf("partition %d ends at offset %d and continues at %d", p, till, from))
		}
	}
	return found
}

// stillInLog reports whether a log still has any record of an object.
func stillInLog(starts []logStart, e *Extent) bool {
	for p := range min(len(starts), len(e.Spans)) {
		if starts[p].oldest < e.Spans[p].Till {
			return true
		}
	}
	return false
}
