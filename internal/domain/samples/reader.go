package samples

import (
	"errors"
	"fmt"
	"io"
	"os"

	"deliverystat/codecs"
)

// MaxRecord is the greatest size of a record in bytes: what a topic takes beside a
// key, where it takes 1 MiB.
const MaxRecord = 1_000_000

// Record is one record of a file.
type Record struct {
	Place Place
	Key   []byte // nil unless the file has keys
	Value []byte // the event as JSON; what stands there if that is broken
	Time  int64  // timestamp of the record in Unix nanoseconds, 0 unless the file has it

	Headers []codecs.Header // where the file has them
	Topic   string          // likewise

	TooLong bool   // it has more than MaxRecord bytes: there is no value
	Fault   string // why it cannot be read, where the file tells more than the value
}

// Place says where in a file a record begins. A later one is greater. That of a record
// which is in no file is 0.
type Place int64

// nthBits hold which of the records it is that begin in one line.
const nthBits = 24

func placeOf(line int64, nth int) Place {
	return Place(line<<nthBits | int64(min(nth, 1<<nthBits-1)))
}

// Line returns the line, from 1.
func (p Place) Line() int64 { return int64(p >> nthBits) }

// String returns "line 7", or "line 7, record 3" where several begin in it.
func (p Place) String() string {
	if p == 0 {
		return "the topic"
	}
	if nth := p & (1<<nthBits - 1); nth > 1 {
		return fmt.Sprintf("line %d, record %d", p.Line(), nth)
	}
	return fmt.Sprintf("line %d", p.Line())
}

// FileError says why a file holds no events that can be read, and what to do.
type FileError struct{ Text string }

// Error implements error.
func (e *FileError) Error() string { return e.Text }

func fileError(format string, args ...any) error {
	return &FileError{fmt.Sprintf(format, args...)}
}

// source is what a file was found to be.
type source interface {
	next(r *Record) error
	notes() []string
}

// Reader reads the records of one file. It is not safe for concurrent use.
type Reader struct {
	// NamesAsWritten leaves the names of a table's columns alone. Otherwise "Delivery ID"
	// is also taken for delivery_id.
	NamesAsWritten bool
	// Strict returns a row with only its first cell, such as an ID without a status, instead of
	// skipping it as a footer.
	Strict bool
	// Split, if it is set, gives the values of the events that the value of a record holds:
	// each is then a record.
	Split func(value []byte) [][]byte
	// Limit, if it is set, is the most that Read returns.
	Limit *Capacity

	packed  io.Reader
	file    io.Closer // nil if it is the caller's
	gaps    gaps
	taken   Capacity
	text    *charset
	records source
	last    Place    // of the previous record
	rest    []Record // of a record that was split
	err     error    // what Start or Read returned, other than nil
}

// NewReader returns a reader of what r gives. It reads nothing yet.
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

// Start reads as much as tells what the file is. Read does so too; who calls Start
// learns of a [FileError] before anything else is done.
func (r *Reader) Start() error {
	if r.records != nil || r.err != nil {
		return r.err
	}
	r.err = r.start()
	return r.err
}

func (r *Reader) start() error {
	unpacked, err := unpack(r.packed, &r.gaps)
	if err != nil {
		return err
	}
	if r.text, err = newCharset(unpacked); err != nil {
		return err
	}
	w := &window{from: &lineFeeds{from: r.text}, line: 1}
	if !w.holdsTable() {
		r.records = &values{window: w, inLead: true}
		return nil
	}
	t, err := newTable(w, r.NamesAsWritten)
	if err == nil {
		r.records, t.strict = t, r.Strict
	}
	return err
}

// Read gives the next record, or io.EOF. The record's parts are its own. After an
// error there is no more to read.
func (r *Reader) Read(to *Record) error {
	err := r.read(to)
	if err != nil || r.Limit == nil {
		return err
	}
	if err = r.taken.take(to, r.Limit); err != nil {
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
	if r.err = r.records.next(to); r.err != nil && !errors.Is(r.err, io.EOF) {
		r.err = fmt.Errorf("reading the record after line %d: %w", r.last.Line(), r.err)
		if r.last == 0 {
			r.err = errors.Unwrap(r.err)
		}
	}
	r.last = to.Place
	r.gaps.reset()
	if r.err == nil && r.Split != nil && !to.TooLong {
		r.split(to)
	}
	return r.err
}

// split leaves the first event of a record that holds several, and keeps the rest.
func (r *Reader) split(to *Record) {
	values := r.Split(to.Value)
	for i, value := range values {
		one := *to
		one.Value = value
		if i > 0 {
			r.rest = append(r.rest, one)
		}
	}
	if len(values) > 0 {
		to.Value = values[0]
	}
}

// TimeIsUpdatedAt reports whether the event times are those of a table's column updated_at.
func (r *Reader) TimeIsUpdatedAt() bool {
	t, ok := r.records.(*table)
	return ok && t.updated
}

// Notes says what the reader has taken the file for, where that could be otherwise.
// It is complete once Read has returned an error.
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
