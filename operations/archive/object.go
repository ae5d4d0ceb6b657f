package archive

import (
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go"

	"deliverystat/codecs"
	"deliverystat/kafka"
)

const (
	// groupRows is the size of a row group, which is buffered in memory and is the unit that query engines read
	// in parallel.
	groupRows = 100_000
	// batchRows is the number of rows per call of the encoder.
	batchRows = 256
)

// errHasAttributes says that the object must be written again, with the column attributes.
var errHasAttributes = errors.New("a summary has named attributes")

// object writes rows as Parquet. The same rows give the same bytes.
type object struct {
	writer     io.Closer
	encode     func([]AttributedRow) (int, error)
	attributed bool // the object has the column attributes

	batch    []AttributedRow
	summary  codecs.Summary // reused for each record
	records  int64
	unparsed int64 // records that are not summaries
}

func newObject(to io.Writer, extent *Extent, attributed bool) *object {
	options := append([]parquet.WriterOption{
		parquet.Compression(&parquet.Zstd),
		parquet.DataPageVersion(1),
		parquet.MaxRowsPerRowGroup(groupRows),
		parquet.CreatedBy("deliverystat", "1.0.0", "archive"), // not the release, so that every release writes the same bytes
	}, extent.metadata()...)
	o := &object{attributed: attributed, batch: make([]AttributedRow, 0, batchRows)}
	if attributed {
		writer := parquet.NewGenericWriter[AttributedRow](to, options...)
		o.writer, o.encode = writer, writer.Write
		return o
	}
	writer, rows := parquet.NewGenericWriter[Row](to, options...), make([]Row, batchRows)
	o.writer, o.encode = writer, func(batch []AttributedRow) (int, error) {
		for i := range batch {
			rows[i] = batch[i].Row
		}
		return writer.Write(rows[:len(batch)])
	}
	return o
}

func (o *object) add(r *kafka.Record, partition int32) error {
	n := len(o.batch)
	o.batch = o.batch[:n+1] // reuses the timeline buffer of the previous row
	row := &o.batch[n]
	row.Attributes = nil
	if row.fill(r, partition, &o.summary) {
		row.Attributes = o.summary.Attributes
	} else {
		o.unparsed++
	}
	if row.Attributes != nil && !o.attributed {
		return errHasAttributes
	}
	o.records++
	if len(o.batch) == batchRows {
		return o.flush()
	}
	return nil
}

func (o *object) flush() error {
	_, err := o.encode(o.batch)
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
