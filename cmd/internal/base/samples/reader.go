package samples

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"

	"deliverystat/codecs"
)

// MaxRecord is the maximum size of a record in bytes. With its key, it fits Kafka's limit of 1 MiB.
const MaxRecord = 1_000_000

// Record is one record of a file.
type Record struct {
	Place Place
	Key   []byte // nil unless the file has keys
	Value []byte // the event as JSON; the raw text if it is invalid
	Time  int64  // timestamp of the record in Unix nanoseconds, 0 unless the file has it

	Headers []codecs.Header // nil unless the file has headers
	Topic   string          // "" unless the file has topics

	Short   bool   // the row has fewer cells than its table has columns
	TooLong bool   // the record exceeds MaxRecord, and Value is not set
	Fault   string // the read error, if the file's structure explains it better than the value
	// UnendedCell is the last cell of a delimited file that has no final line break. That cell may be cut off.
	UnendedCell string
}

// Place is the position of a record in its file or topic, and grows with it.
type Place int64

// nthBits is the width of a record's index within its line.
const nthBits = 24

func placeOf(line int64, nth int) Place {
	return Place(line<<nthBits | int64(min(nth, 1<<nthBits-1)))
}

// PlaceInTopic returns the place of a record of a topic. Such places are negative.
func PlaceInTopic(partition int32, offset int64) Place {
	return Place(math.MinInt64 | offset<<partitionBits | int64(partition))
}

const partitionBits = 18

// Line returns the line, from 1.
func (p Place) Line() int64 { return int64(p >> nthBits) }

// String returns "line 7", or "line 7, record 3" where several begin in it.
func (p Place) String() string {
	if p < 0 {
		return fmt.Sprintf("partition %d, offset %d", p&(1<<partitionBits-1), p&math.MaxInt64>>partitionBits)
	}
	if nth := p & (1<<nthBits - 1); nth > 1 {
		return fmt.Sprintf("line %d, record %d", p.Line(), nth)
	}
	return fmt.Sprintf("line %d", p.Line())
}

// FileError explains why a file has no readable events, and how to fix it.
type FileError struct{ Text string }

// Error implements error.
func (e *FileError) Error() string { return e.Text }

func fileError(format string, args ...any) error {
	return &FileError{fmt.Sprintf(format, args...)}
}

// source reads the records of one file format.
type source interface {
	next(r *Record) error
	notes() []string
}

// Reader reads the records of one file. Set its fields before [Reader.Start]. It is not safe for concurrent
// use.
type Reader struct {
	// NamesAsWritten keeps a table's column names unchanged. Otherwise "Delivery ID" also matches
	// delivery_id.
	NamesAsWritten bool
	// Strict returns a row with only its first cell, such as an ID without a status, instead of
	// skipping it as a footer.
	Strict bool
	// KeepLists returns a file that is one JSON object around an array as one record, if it is small
	// enough. Otherwise each element is a record.
	KeepLists bool
	// Split, if set, splits the value of a record into one value per event. Each becomes a record.
	Split func(value []byte) [][]byte
	// Limit, if set, is the maximum that Read returns in total.
	Limit *Capacity
	// Typed, if set, says that a person types the input, so that no line waits for later ones. It is called for each
	// header row.
	Typed func(at Place, columns []string)

	packed  io.Reader
	file    io.Closer // nil if the caller closes the file
	gaps    gaps
	used    Capacity
	text    *charset
	records source
	last    Place    // of the previous record
	rest    []Record // the remaining events of a split record
	err     error    // the first error of Start or Read
}

// NewReader returns a reader of the records in r. It reads nothing yet.
func NewReader(r io.Reader) *Reader { return &Reader{packed: r} }

// Open opens the file at path, which is stdin if path is "-".
func Open(path string, stdin io.Reader) (*Reader, error) {
	if path == "-" {
		return NewReader(stdin), nil
	}
	file, err := os.Open(path) //nolint:gosec // G304: the user names the file
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err == nil && info.IsDir() {
		_ = file.Close() // only read from
		return nil, fmt.Errorf("%s is a directory: specify one file, or pipe several with cat FILES | … -", path)
	}
	return &Reader{packed: file, file: file}, nil
}

// Close closes what Open opened.
func (r *Reader) Close() error {
	if r.file == nil {
		return nil
	}
	return r.file.Close()
}

// Start reads enough to detect the format. Read calls it too; call it first to get a [FileError]
// early.
func (r *Reader) Start() error {
	if r.records == nil && r.err == nil {
		r.records, r.err = r.start()
	}
	return r.err
}

// Text returns the content of a file as UTF-8 with line feeds, in whatever compression, encoding
// and line endings it was saved.
func Text(file io.Reader) (io.Reader, error) { return NewReader(file).openText() }

func (r *Reader) openText() (io.Reader, error) {
	unpacked, err := unpack(r.packed, &r.gaps)
	if err != nil {
		return nil, err
	}
	if r.text, err = newCharset(unpacked); err != nil {
		return nil, err
	}
	return &lineFeeds{from: r.text}, nil
}

func (r *Reader) start() (source, error) {
	if r.Typed != nil {
		return &typed{reader: r, lines: &window{from: &lineFeeds{from: r.packed}, line: 1}}, nil
	}
	text, err := r.openText()
	if err != nil {
		return nil, err
	}
	w := &window{from: text, line: 1}
	if !w.holdsTable() {
		return r.unwrapRows(&values{window: w, inLead: true}, 0)
	}
	f, err := formOf(w)
	if err != nil {
		return nil, err
	}
	return newTable(f, r)
}

// Read reads the next record, which the caller owns, or returns io.EOF. Every error is final.
func (r *Reader) Read(to *Record) error {
	err := r.read(to)
	if err != nil || r.Limit == nil {
		return err
	}
	if err = r.used.add(to, r.Limit); err != nil {
		r.err, r.rest = err, nil
	}
	return err
}

func (r *Reader) read(to *Record) error {
	if len(r.rest) > 0 {
		*to, r.rest = r.rest[0], r.rest[1:]
		return nil
	}
	if err := r.Start(); err != nil {
		return err
	}
	*to = Record{}
	if r.err = r.records.next(to); r.err != nil && !errors.Is(r.err, io.EOF) && r.last != 0 {
		r.err = fmt.Errorf("reading the record after line %d: %w", r.last.Line(), r.err)
	}
	r.last = to.Place
	r.gaps.reset()
	if r.err == nil && r.Split != nil && !to.TooLong {
		r.split(to)
	}
	return r.err
}

// split reduces a record to its first event, and queues the others.
func (r *Reader) split(to *Record) {
	for i, value := range r.Split(to.Value) {
		if i == 0 {
			to.Value = value
		} else {
			r.rest = append(r.rest, *to)
			r.rest[i-1].Value = value
		}
	}
}

// HasHeader reports whether the file is a table with a header row.
func (r *Reader) HasHeader() bool {
	_, isTable := r.records.(*table)
	return isTable
}

// Columns returns the names in the header row of a table, or nil for any other file. The caller must not change them.
func (r *Reader) Columns() []string {
	if t, isTable := r.records.(*table); isTable {
		return t.names
	}
	return nil
}

// TimeIsUpdatedAt reports whether the event times are those of a table's column updated_at.
func (r *Reader) TimeIsUpdatedAt() bool {
	t, ok := r.records.(*table)
	return ok && t.updated
}

// Notes describes the reader's guesses about the file. It is complete once Read has returned an
// error.
func (r *Reader) Notes() []string {
	var notes []string
	if r.text != nil && r.text.name != "" {
		notes = append(notes, "the file is read as "+r.text.name+" because it is not UTF-8")
	}
	if r.records != nil {
		notes = append(notes, r.records.notes()...)
	}
	return notes
}
