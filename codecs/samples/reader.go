package samples

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"os"

	"deliverystat/codecs/input"
	"deliverystat/internal/humanize"
)

// MaxRecord is the maximum size of a record in bytes. With its key, it fits Kafka's limit of 1 MiB.
const MaxRecord = 1_000_000

// Record is one record of a file.
type Record struct {
	Place Place
	Key   []byte // nil unless the file has keys
	Value []byte // the event as JSON; the raw text if it is invalid
	Time  int64  // timestamp of the record in Unix nanoseconds, 0 unless the file has it

	Headers []input.Header // nil unless the file has headers
	Topic   string         // "" unless the file has topics

	Short   bool   // the row has fewer cells than its table has columns
	TooLong bool   // the record exceeds MaxRecord, and Value is not set
	Fault   string // the read error, if the file's structure explains it better than the value
	// UnendedCell is the last cell of a delimited file that has no final line break. That cell may be cut off.
	UnendedCell string

	needsNoEncoding bool // Value was taken from a dump in which it is sound, even if it is no text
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
	// Encoding is that of a file without a byte-order mark.
	Encoding Encoding
	// ReplaceDamaged puts U+FFFD in place of bytes that are not UTF-8, so that the other values of their record can
	// be decoded. The record still has the fault [NotUTF8].
	ReplaceDamaged bool
	// NamesAsWritten keeps a table's column names unchanged. Otherwise "Delivery ID" also matches
	// delivery_id.
	NamesAsWritten bool
	// Strict returns a row with only its first cell, such as an ID without a status, instead of
	// skipping it as a footer. It also refuses a JSON array that does not end.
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
	damaged count // the records with the fault NotUTF8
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

// Text returns the content of a file with line feeds, in whatever compression and line endings it was saved.
// Bytes that are not UTF-8 are kept; see [IsText]. The error of an empty file is io.EOF.
func Text(file io.Reader, e Encoding) (io.Reader, error) {
	return (&Reader{packed: file, Encoding: e}).openText()
}

func (r *Reader) openText() (io.Reader, error) {
	unpacked, err := unpack(r.packed, &r.gaps)
	if err != nil {
		return nil, err
	}
	text, err := r.Encoding.decode(unpacked)
	return &lineFeeds{from: text}, err
}

func (r *Reader) start() (source, error) {
	if r.Typed != nil {
		text, err := r.Encoding.decode(r.packed)
		return &typed{reader: r, lines: &window{from: &lineFeeds{from: text}, line: 1}}, err
	}
	text, err := r.openText()
	if err != nil {
		return nil, err
	}
	w := &window{from: text, line: 1}
	if !w.holdsTable() {
		return r.unwrapRows(&values{window: w, strict: r.Strict, inLead: true}, 0)
	}
	if !IsText(w.firstLine()) {
		return nil, fileError("%s", NotUTF8)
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
	if r.err == nil {
		r.checkText(to)
	}
	if r.err == nil && r.Split != nil && !to.TooLong {
		r.split(to)
	}
	return r.err
}

// checkText sets Fault to NotUTF8 if the value of a record is not valid text. It counts all records with that Fault, also
// those for which the reader of the format has set it.
func (r *Reader) checkText(to *Record) {
	if !to.needsNoEncoding && !IsText(to.Value) {
		to.Fault = NotUTF8
		if r.ReplaceDamaged {
			to.Value = bytes.ToValidUTF8(to.Value, []byte("\ufffd"))
		}
	}
	if to.Fault == NotUTF8 {
		r.damaged.add(to.Place, "")
	}
}

// Omissions returns those notes that are about records which give no event.
func (r *Reader) Omissions() (notes []string) {
	if note := r.encodingNote(); note != "" {
		notes = append(notes, note)
	}
	if t, ok := r.records.(*table); ok && t.alone > 0 {
		notes = append(notes, fmt.Sprintf("%d rows have only one cell", t.alone))
	}
	return notes
}

// encodingNote returns a sentence about the records so far that are not UTF-8, or "" if there are none.
func (r *Reader) encodingNote() string {
	if r.damaged.n == 0 {
		return ""
	}
	return fmt.Sprintf("the text of %s is not UTF-8, such as in %s: unless those characters are damaged, %s",
		humanize.Count(r.damaged.n, "record"), r.damaged.first, EncodingAdvice)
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
	if note := r.encodingNote(); note != "" {
		notes = append(notes, note)
	}
	if r.records != nil {
		notes = append(notes, r.records.notes()...)
	}
	return notes
}
