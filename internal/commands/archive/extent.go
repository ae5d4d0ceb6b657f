package archive

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/parquet-go/parquet-go"
)

// Span is a part of a partition: the offsets from From up to and without Till.
type Span struct{ From, Till int64 }

// Extent is what an object holds of a log.
type Extent struct {
	Topic   string
	TopicID string // Kafka's UUID in hex: a topic that was created anew has another log
	Spans   []Span // by partition
}

// Names of the metadata of an object.
const (
	metaTopic   = "deliverystat.topic"
	metaTopicID = "deliverystat.topic_id"
	metaOffsets = "deliverystat.offsets." // and the partition
)

// metadata returns what an object says of itself.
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

// records returns the number of offsets, which are records, markers of
// transactions, and records that were taken back.
func (e *Extent) records() int64 {
	n := int64(0)
	for _, span := range e.Spans {
		n += span.Till - span.From
	}
	return n
}

// sameLog reports whether both are of one log.
func (e *Extent) sameLog(other *Extent) bool {
	return other != nil && e.Topic == other.Topic && e.TopicID == other.TopicID
}

// readExtent reads the metadata of an object. It returns nil if it has none, as
// when somebody wrote the object again without a person's deliveries.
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
		return nil, nil //nolint:nilnil // it says nothing of a log
	}
	return e, nil
}
