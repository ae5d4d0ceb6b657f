package reread

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"os"
	"slices"

	"github.com/klauspost/compress/s2"
)

// Ten million events take about 5 MB per bucket, and all buffers together take 32 MB.
const (
	spillBuckets = 1024
	chunkBytes   = 32 << 10
	// maxValues limits the values of one delivery. A delivery is compared in memory, where this many values take about
	// 150 MB.
	maxValues = 100_000
)

// unit is the part of the table that one replacement concerns. An ID can have rows in several partitions,
// if producers have encoded its key in several ways.
type unit struct {
	partition int32
	id        string
}

// spill groups values by their unit in bounded memory. What does not fit goes to a compressed temporary file.
type spill struct {
	seed       maphash.Seed
	buckets    [spillBuckets]bucket
	file       *os.File // nil until a bucket is full
	size       int64
	compressed []byte
	oversized  []string // the IDs that the last scan skipped for having more than maxValues values
	err        error    // the first write error; later values are dropped
}

type bucket struct {
	chunks []chunk // in the file, in order
	buffer []byte  // the values that follow the chunks
}

type chunk struct {
	offset int64
	size   int
}

func newSpill() *spill { return &spill{seed: maphash.MakeSeed()} }

// add copies a value.
func (s *spill) add(u unit, value []byte) {
	b := &s.buckets[maphash.String(s.seed, u.id)%spillBuckets]
	if len(b.buffer)+len(u.id)+len(value)+3*binary.MaxVarintLen32 > chunkBytes && len(b.buffer) > 0 {
		if s.err == nil {
			s.err = s.write(b)
		}
		b.buffer = b.buffer[:0]
	}
	b.buffer = appendField(appendField(binary.AppendVarint(b.buffer, int64(u.partition)), u.id), value)
}

func (s *spill) write(b *bucket) (err error) {
	if s.file == nil {
		if s.file, err = os.CreateTemp("", "deliverystat-reread-"); err != nil {
			return spillError(err)
		}
		// The open file is removed now, so that a killed run leaves nothing behind. On systems that cannot remove open
		// files, close tries again.
		_ = os.Remove(s.file.Name())
	}
	s.compressed = s2.Encode(s.compressed[:cap(s.compressed)], b.buffer)
	if _, err := s.file.Write(s.compressed); err != nil {
		return spillError(err)
	}
	b.chunks, s.size = append(b.chunks, chunk{s.size, len(s.compressed)}), s.size+int64(len(s.compressed))
	return nil
}

func spillError(err error) error {
	return fmt.Errorf("using a temporary file: %w; set TMPDIR to a writable directory with about 300 MB free per million events", err)
}

// each calls visit once for each unit, with the unit's values in the order of their addition. Units with more than
// maxValues values are skipped. Afterwards s is empty.
func (s *spill) each(visit func(u unit, values [][]byte) error) error {
	err := s.scan(visit)
	s.buckets = [spillBuckets]bucket{}
	return err
}

// scan is like each, but s keeps its values.
func (s *spill) scan(visit func(u unit, values [][]byte) error) error {
	s.oversized = nil
	for i := 0; i < spillBuckets && s.err == nil; i++ {
		values, err := s.load(&s.buckets[i])
		if err != nil {
			return spillError(err)
		}
		for u, its := range values {
			if len(its) > maxValues {
				s.oversized = append(s.oversized, u.id)
			} else if err := visit(u, its); err != nil {
				return err
			}
		}
	}
	return s.err
}

// load returns the values of a bucket.
func (s *spill) load(b *bucket) (values map[unit][][]byte, err error) {
	values = map[unit][][]byte{}
	add := func(part []byte) {
		for r := (fieldReader{part}); len(r.rest) > 0; {
			if u, value := (unit{int32(r.number()), string(r.field())}), r.field(); len(values[u]) <= maxValues {
				values[u] = append(values[u], bytes.Clone(value))
			}
		}
	}
	var part []byte
	for _, c := range b.chunks {
		s.compressed = slices.Grow(s.compressed[:0], c.size)[:c.size]
		if _, err = s.file.ReadAt(s.compressed, c.offset); err == nil {
			part, err = s2.Decode(part[:cap(part)], s.compressed)
		}
		if err != nil {
			return nil, err //nolint:wrapcheck // the caller does
		}
		add(part)
	}
	add(b.buffer)
	return values, nil
}

func (s *spill) close() {
	if s.file != nil {
		_, _ = s.file.Close(), os.Remove(s.file.Name()) // nothing depends on either
	}
}

func appendField[T string | []byte](b []byte, value T) []byte {
	return append(binary.AppendVarint(b, int64(len(value))), value...)
}

// fieldReader reads what this process has written, so it checks nothing.
type fieldReader struct{ rest []byte }

func (r *fieldReader) number() int64 {
	value, n := binary.Varint(r.rest)
	r.rest = r.rest[n:]
	return value
}

func (r *fieldReader) field() (value []byte) {
	n := r.number()
	value, r.rest = r.rest[:n:n], r.rest[n:]
	return value
}
