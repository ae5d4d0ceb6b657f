package archive

import (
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

// lackedColumnsError says that the object must be written again, with more columns.
type lackedColumnsError struct{ needed columns }

func (*lackedColumnsError) Error() string { return "a summary needs a column that the file lacks" }

// object writes rows as Parquet. The same rows give the same bytes.
type object struct {
	writer  io.Closer
	encode  func([]ArrivedRow) (int, error)
	columns columns

	batch    []ArrivedRow
	summary  codecs.Summary // reused for each record
	records  int64
	unparsed int64 // records that are not summaries
}

func newObject(to io.Writer, extent *Extent, has columns) *object {
	options := append([]parquet.WriterOption{
		parquet.Compression(&parquet.Zstd),
		parquet.DataPageVersion(1),
		parquet.MaxRowsPerRowGroup(groupRows),
		parquet.CreatedBy("deliverystat", "1.0.0", "archive"), // not the release, so that every release writes the same bytes
	}, extent.metadata()...)
	o := &object{columns: has, batch: make([]ArrivedRow, 0, batchRows)}
	switch has {
	case ofRow:
		writeAs(o, to, options, func(row *ArrivedRow) Row { return row.Row })
	case ofAttributedRow:
		writeAs(o, to, options, func(row *ArrivedRow) AttributedRow { return row.AttributedRow })
	case ofArrivedRow:
		writer := parquet.NewGenericWriter[ArrivedRow](to, options...)
		o.writer, o.encode = writer, writer.Write
	}
	return o
}

// writeAs makes o write only a part of each row.
func writeAs[T any](o *object, to io.Writer, options []parquet.WriterOption, part func(*ArrivedRow) T) {
	writer, rows := parquet.NewGenericWriter[T](to, options...), make([]T, batchRows)
	o.writer, o.encode = writer, func(batch []ArrivedRow) (int, error) {
		for i := range batch {
			rows[i] = part(&batch[i])
		}
		return writer.Write(rows[:len(batch)])
	}
}

func (o *object) add(r *kafka.Record, partition int32) error {
	n := len(o.batch)
	o.batch = o.batch[:n+1] // reuses the timeline buffer of the previous row
	row := &o.batch[n]
	row.Attributes, row.ArrivedAt = nil, 0
	if row.fill(r, partition, &o.summary) {
		row.Attributes, row.ArrivedAt = o.summary.Attributes, micros(o.summary.ArrivedAt)
	} else {
		o.unparsed++
	}
	if needed := row.needs(); needed > o.columns {
		return &lackedColumnsError{needed}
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
