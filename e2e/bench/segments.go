package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"

	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	segmentBytes  = 128 << 20
	indexInterval = 4096

	// The attributes of a record batch.
	batchLZ4           = 3
	batchTransactional = 1 << 4
	batchControl       = 1 << 5
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// logWriter replaces the files of a partition while its broker is stopped. A month of steady traffic has millions of
// transactions, which a producer would take days to commit.
type logWriter struct {
	dir  string
	next int64 // the offset of the next record
	err  error // the first failure

	records []byte // of the open batch
	count   int32

	file             *os.File // of the segment, or nil
	base, timestamp  int64
	size             int
	pending          []byte // not yet written to the file
	indexed          int    // the size at the last entry of the indexes
	index, timeIndex []byte

	compressor lz4.Compressor
	scratch    []byte
}

func newLogWriter(dir string, first int64) *logWriter {
	w := &logWriter{dir: dir, next: first}
	files, _ := filepath.Glob(filepath.Join(dir, "0*")) // the pattern is valid
	for _, file := range files {
		w.err = errors.Join(w.err, os.Remove(file))
	}
	return w
}

// add adds a record to the open transaction.
func (w *logWriter) add(key string, value []byte) {
	r := kmsg.Record{OffsetDelta: w.count, Key: []byte(key), Value: value}
	w.scratch = r.AppendTo(w.scratch[:0])
	body := w.scratch[1:] // after the length 0
	w.records = append(binary.AppendVarint(w.records, int64(len(body))), body...)
	w.count++
	w.next++
}

// commit writes the open transaction and its marker. removed is the number of its records that compaction has taken.
func (w *logWriter) commit(timestamp, removed int64) {
	w.timestamp = timestamp
	if w.count > 0 {
		w.writeBatch(batchTransactional|batchLZ4, w.compress())
	}
	w.next += removed
	w.add("\x00\x00\x00\x01", make([]byte, 6)) // version 0 of a commit marker
	w.writeBatch(batchTransactional|batchControl, w.records)
	if w.size >= segmentBytes {
		w.closeSegment()
	}
}

// compress returns the records as an LZ4 frame of one block, with the options of Kafka's log cleaner.
func (w *logWriter) compress() []byte {
	const header, uncompressed = "\x04\x22\x4d\x18\x60\x40\x82", 1 << 31
	block := make([]byte, len(w.records))
	size, err := w.compressor.CompressBlock(w.records, block)
	block = block[:size]
	if size == 0 || err != nil { // it would not be shorter
		block = w.records
		size = len(block) | uncompressed
	}
	w.scratch = binary.LittleEndian.AppendUint32(append(w.scratch[:0], header...), uint32(size))
	w.scratch = append(append(w.scratch, block...), 0, 0, 0, 0)
	return w.scratch
}

func (w *logWriter) writeBatch(attributes int16, records []byte) {
	const headerAfterLength, crcStart, crcEnd = 49, 17, 21
	first := w.next - int64(w.count)
	if w.file == nil && w.err == nil {
		w.base = first
		w.file, w.err = os.Create(w.path("log"))
	}
	if attributes&batchControl != 0 && w.size-w.indexed >= indexInterval {
		w.addToIndexes()
	}
	batch := kmsg.RecordBatch{
		FirstOffset: first, Length: int32(headerAfterLength + len(records)), Magic: 2, Attributes: attributes,
		LastOffsetDelta: w.count - 1, FirstTimestamp: w.timestamp, MaxTimestamp: w.timestamp,
		ProducerID: 1 << 40, NumRecords: w.count, Records: records,
	}
	start := len(w.pending)
	w.pending = batch.AppendTo(w.pending)
	encoded := w.pending[start:]
	binary.BigEndian.PutUint32(encoded[crcStart:], crc32.Checksum(encoded[crcEnd:], castagnoli))
	w.size += len(encoded)
	w.records = w.records[:0]
	w.count = 0
	if len(w.pending) >= 1<<20 {
		w.flush()
	}
}

// addToIndexes adds the batch that is written next. Without indexes, the broker would read all segments at its start.
func (w *logWriter) addToIndexes() {
	offset := uint32(w.next - 1 - w.base)
	w.index = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(w.index, offset), uint32(w.size))
	w.timeIndex = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(w.timeIndex, uint64(w.timestamp)), offset)
	w.indexed = w.size
}

func (w *logWriter) flush() {
	if w.err == nil {
		_, w.err = w.file.Write(w.pending)
	}
	w.pending = w.pending[:0]
}

func (w *logWriter) closeSegment() {
	if w.file == nil {
		return
	}
	w.flush()
	err := errors.Join(w.err, w.file.Close(),
		os.WriteFile(w.path("index"), w.index, 0o600), os.WriteFile(w.path("timeindex"), w.timeIndex, 0o600))
	*w = logWriter{dir: w.dir, next: w.next, err: err}
}

func (w *logWriter) path(extension string) string {
	return filepath.Join(w.dir, fmt.Sprintf("%020d.%s", w.base, extension))
}
