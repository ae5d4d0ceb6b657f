package archive

import (
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go"

	"deliverystat/codecs"
	"deliverystat/processors/kafka"
)

const (
	// groupRows are the rows of a row group. A group is in memory while it is
	// written, compressed; and it is what engines read in parallel.
	groupRows = 100_000
	// batchRows are handed to the encoder at once.
	batchRows = 256
)

// object writes rows as Parquet. The same rows give the same bytes.
type object struct {
	writer  *parquet.GenericWriter[Row]
	batch   []Row
	summary codecs.Summary // reused for each record
	records int64
	strange int64 // of them no summaries
}

func newObject(to io.Writer, extent *Extent) *object {
	options := append([]parquet.WriterOption{
		parquet.Compression(&parquet.Zstd),
		parquet.DataPageVersion(1),
		parquet.MaxRowsPerRowGroup(groupRows),
		parquet.CreatedBy("deliverystat", "1.0.0", "archive"), // not the release: its bytes would differ from those of the last
	}, extent.metadata()...)
	return &object{writer: parquet.NewGenericWriter[Row](to, options...), batch: make([]Row, 0, batchRows)}
}

func (o *object) add(r *kafka.Record, partition int32) error {
	n := len(o.batch)
	o.batch = o.batch[:n+1] // with the timeline that the row had before, to be filled again
	if !o.batch[n].fill(r, partition, &o.summary) {
		o.strange++
	}
	o.records++
	if len(o.batch) == batchRows {
		return o.flush()
	}
	return nil
}

func (o *object) flush() error {
	_, err := o.writer.Write(o.batch)
	o.batch = o.batch[:0]
	return err
}

func (o *object) close() error {
	err := o.flush()
	if err == nil {
		err = o.writer.Close()
	}
	if err != nil {
		return fmt.Errorf("writing Parquet: %w", err)
	}
	return nil
}
