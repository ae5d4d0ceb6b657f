package reread

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"os"

	"github.com/klauspost/compress/s2"
)

// Ten million events take about 5 MB per bucket, and all buffers together take 32 MB.
const (
	spillBuckets = 1024
	chunkBytes   = 32 << 10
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
	err        error // the first; values are dropped after it
}

type bucket struct {
	chunks []chunk // in the file, in order
	buffer []byte  // what follows them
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
		_ = os.Remove(s.file.Name()) // so that a killed run leaves nothing; close tries again where open files cannot be removed
	}
	s.compressed = s2.Encode(s.compressed[:cap(s.compressed)], b.buffer)
	if _, err := s.file.Write(s.compressed); err != nil {
		return spillError(err)
	}
	b.chunks, s.size = append(b.chunks, chunk{s.size, len(s.compressed)}), s.size+int64(len(s.compressed))
	return nil
}

func spillError(err error) error {
	return fmt.Errorf("using a temporary file: %w; set TMPDIR to a writable directory with about 200 MB free per million events", err)
}

// each calls visit once for each unit, with its values in the order in which they were added. It empties s.
func (s *spill) each(visit func(u unit, values [][]byte) error) error {
	for i := 0; i < spillBuckets && s.err == nil; i++ {
		var units []unit
		values := map[unit][][]byte{}
		for _, rest := range s.take(&s.buckets[i]) {
			for r := (fieldReader{rest}); len(r.rest) > 0; {
				u := unit{int32(r.number()), string(r.field())}
				if values[u] == nil {
					units = append(units, u)
				}
				values[u] = append(values[u], r.field())
			}
		}
		for _, u := range units {
			if err := visit(u, values[u]); err != nil {
				return err
			}
		}
	}
	return s.err
}

// take returns the chunks and the buffer of a bucket, or nothing after an error.
func (s *spill) take(b *bucket) (parts [][]byte) {
	for _, c := range b.chunks {
		compressed := make([]byte, c.size)
		_, err := s.file.ReadAt(compressed, c.offset)
		var part []byte
		if err == nil {
			part, err = s2.Decode(nil, compressed)
		}
		if err != nil {
			s.err = spillError(err)
			return nil
		}
		parts = append(parts, part)
	}
	parts, *b = append(parts, b.buffer), bucket{}
	return parts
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
