package archive

import (
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go"

	"deliverystat/codecs"
	"deliverystat/processors/kafka"
)

const (
	// groupRows is the size of a row group, which is buffered in memory and is the unit that query engines read
	// in parallel.
	groupRows = 100_000
	// batchRows is the number of rows per call of the encoder.
	batchRows = 256
)

// object writes rows as Parquet. The same rows give the same bytes.
type object struct {
	writer   *parquet.GenericWriter[Row]
	batch    []Row
	summary  codecs.Summary // reused for each record
	records  int64
	unparsed int64 // records that are not summaries
}

func newObject(to io.Writer, extent *Extent) *object {
	options := append([]parquet.WriterOption{
		parquet.Compression(&parquet.Zstd),
		parquet.DataPageVersion(1),
		parquet.MaxRowsPerRowGroup(groupRows),
		parquet.CreatedBy("deliverystat", "1.0.0", "archive"), // not the release, so that every release writes the same bytes
	}, extent.metadata()...)
	return &object{writer: parquet.NewGenericWriter[Row](to, options...), batch: make([]Row, 0, batchRows)}
}

func (o *object) add(r *kafka.Record, partition int32) error {
	n := len(o.batch)
	o.batch = o.batch[:n+1] // reuses the timeline buffer of the previous row
	if !o.batch[n].fill(r, partition, &o.summary) {
		o.unparsed++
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
