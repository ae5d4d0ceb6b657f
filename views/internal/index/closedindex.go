package index

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"log/slog"
	"math"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"deliverystat/counting"
	"deliverystat/internal/intern"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// closedRows indexes the closed deliveries of one partition that are still in the table.
//
// They outnumber the live ones and are rarely listed, so their records are appended to the blocks of a
// temporary file, which lists scan. Memory has only hashes of the delivery ID and order ID, and a removal
// bit: 22 bytes per delivery (BenchmarkClosedIndex). Attributes add a [bloomFilter] to each block.
type closedRows struct {
	dir    string
	logger *slog.Logger
	file   *os.File // already unlinked; nil before the first block is full
	warned bool
	err    error // a record could not be read, so the index may be wrong

	blocks  []*closedBlock // by slot in the file
	open    *closedBlock
	unused  []*closedBlock
	scratch []byte // for one record
	longest int    // an upper bound of the size of a record

	seed     maphash.Seed
	ids      map[uint32]closedRef // by the hash of the delivery ID
	collided map[string]closedRef // IDs whose hash is in use

	names      *intern.Table[int32] // of the attributes, with their numbers of records
	values     closedValues         // buffer for addValues
	openHashes []uint64             // of the values in the open block, which has no filter yet

	tally     *closedTally // nil before the first call of counted
	countOnce sync.Once
}

const (
	closedBlockBits = 15
	closedBlockSize = 1 << closedBlockBits
	maxClosedBlocks = 1 << (32 - closedBlockBits)
)

// closedRef is the offset of a record in the file.
type closedRef uint32

// closedBlock describes records that are stored together. They never change once written.
type closedBlock struct {
	slot    int
	size    int
	bytes   []byte      // nil once they are in the file
	orders  []uint16    // by record: the hash of its order ID
	removed []uint64    // by record: one bit
	values  bloomFilter // of the attributes
	current int         // records that are not removed
	oldest  int64       // the earliest closing or arrival
	newest  int64       // the latest closing or arrival
	readers atomic.Int32
}

// closedRecord is a closed delivery. Its slices point into a block.
type closedRecord struct {
	number        int // in its block
	status        model.Status
	arrival       judgedArrival
	closedAt, due int64
	id            []byte
	dimensions    [model.NumDimensions][]byte
	group         []byte // the encoded dimensions after the order ID
	values        closedValues
}

// closedHeader is the size of the number, the status, the three times and the punctuality.
const closedHeader = 2 + 1 + 3*8 + 1

// readClosed decodes the record at an offset, and returns the offset of the next one.
func readClosed(b []byte, at int, r *closedRecord) (next int) {
	r.number, r.status = int(binary.LittleEndian.Uint16(b[at:])), model.Status(b[at+2])
	r.closedAt, r.due = int64(binary.LittleEndian.Uint64(b[at+3:])), int64(binary.LittleEndian.Uint64(b[at+11:]))
	r.arrival = judgedArrival{int64(binary.LittleEndian.Uint64(b[at+19:])), model.Punctuality(b[at+27])}
	r.id, next = readPart(b, at+closedHeader)
	r.dimensions[model.OrderID], next = readPart(b, next)
	dimensions := next
	for a := model.OrderID + 1; a < model.NumDimensions; a++ {
		r.dimensions[a], next = readPart(b, next)
	}
	r.group = b[dimensions:next]
	r.values, next = readPart(b, next)
	return next
}

func newClosedRows() *closedRows {
	return &closedRows{
		logger: slog.New(slog.DiscardHandler), seed: maphash.MakeSeed(),
		ids: map[uint32]closedRef{}, collided: map[string]closedRef{}, names: intern.New[int32](),
	}
}

func (c *closedRows) hash(s string) uint32 { return uint32(maphash.String(c.seed, s)) }

func (c *closedRows) hashBytes(b []byte) uint32 { return uint32(maphash.Bytes(c.seed, b)) }

// add indexes a delivery that is not in the index.
func (c *closedRows) add(id string, dimensions dimensions, values attr.Values, state counting.RowState, arrival judgedArrival) {
	c.scratch = c.appendRecord(c.scratch[:0], id, dimensions, values, state, arrival)
	c.store(c.scratch)
}

// appendRecord appends the record of a delivery, whose number is left to store. It counts the names of the values.
func (c *closedRows) appendRecord(
	b []byte, id string, dimensions dimensions, values attr.Values, state counting.RowState, arrival judgedArrival,
) []byte {
	b = append(binary.LittleEndian.AppendUint16(b, 0), byte(state.Status))
	b = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, uint64(state.ClosedAt)), uint64(state.Due))
	b = append(binary.LittleEndian.AppendUint64(b, uint64(arrival.at)), byte(arrival.punctuality))
	b = append(binary.AppendUvarint(b, uint64(len(id))), id...)
	for _, value := range dimensions {
		b = append(binary.AppendUvarint(b, uint64(len(value))), value...)
	}
	encoded := c.addValues(values)
	return append(binary.AppendUvarint(b, uint64(len(encoded))), encoded...)
}

// store copies a record of appendRecord into the open block.
func (c *closedRows) store(record []byte) {
	if c.open == nil || c.open.size+len(record) > closedBlockSize {
		c.nextBlock()
	}
	if c.err != nil {
		return
	}
	var r closedRecord
	readClosed(record, 0, &r)
	b := c.open
	ref, number := closedRef(b.slot<<closedBlockBits|b.size), len(b.orders)
	b.bytes = append(b.bytes, record...)
	binary.LittleEndian.PutUint16(b.bytes[b.size:], uint16(number))
	b.orders = append(b.orders, uint16(c.hashBytes(r.dimensions[model.OrderID])))
	if number%64 == 0 {
		b.removed = append(b.removed, 0)
	}
	for name, text := range r.values.all() {
		c.openHashes = append(c.openHashes, c.hashValue(name, text))
	}
	c.count(record, +1)
	b.size, b.current, c.longest = len(b.bytes), b.current+1, max(c.longest, len(record))
	arrivedAt := cmp.Or(r.arrival.at, r.closedAt)
	b.oldest, b.newest = min(b.oldest, r.closedAt, arrivedAt), max(b.newest, r.closedAt, arrivedAt)

	hash := c.hashBytes(r.id)
	if _, inUse := c.ids[hash]; inUse {
		c.collided[string(r.id)] = ref
	} else {
		c.ids[hash] = ref
	}
}

func (c *closedRows) remove(id string) {
	hash := c.hash(id)
	ref, collided := c.collided[id]
	if !collided {
		var found bool
		if ref, found = c.ids[hash]; !found {
			return
		}
	}
	b, offset := c.blocks[ref>>closedBlockBits], int(ref%closedBlockSize)
	var got []byte
	if b.bytes != nil {
		got = b.bytes[offset:]
	} else {
		c.scratch = slices.Grow(c.scratch[:0], c.longest)
		got = c.scratch[:min(c.longest, b.size-offset)]
		if _, err := c.file.ReadAt(got, int64(ref)); err != nil {
			c.fail(fmt.Errorf("reading the index of closed deliveries: %w", err))
			return
		}
	}
	if stored, _ := readPart(got, closedHeader); string(stored) != id {
		return
	}
	c.count(got, -1)
	c.removeValues(got)
	if collided {
		delete(c.collided, id)
	} else {
		delete(c.ids, hash)
	}
	number := binary.LittleEndian.Uint16(got)
	b.removed[number/64] |= 1 << (number % 64)
	if b.current--; b.current == 0 && b != c.open {
		c.free(b)
	}
}

// count adds the record at the start of b to the tally, if there is one.
func (c *closedRows) count(b []byte, n int32) {
	if c.tally != nil {
		var r closedRecord
		readClosed(b, 0, &r)
		c.tally.add(&r, n)
	}
}

func (c *closedRows) free(b *closedBlock) {
	b.bytes, b.orders, b.values = nil, nil, nil
	c.unused = append(c.unused, b)
}

// nextBlock writes the open block to the file and opens another.
func (c *closedRows) nextBlock() {
	// Reusing the buffers matters: their garbage would raise the peak memory of a start by a third.
	next := &closedBlock{slot: len(c.blocks), oldest: math.MaxInt64, newest: math.MinInt64}
	if full := c.open; full != nil && full.current == 0 {
		c.free(full)
	} else if full != nil {
		full.values = newBloomFilter(c.openHashes, len(full.orders))
		next.orders, full.orders = full.orders[:0], slices.Clone(full.orders)
		if err := c.write(full); err == nil {
			if full.readers.Load() == 0 {
				next.bytes = full.bytes[:0]
			}
			full.bytes = nil
		} else if !c.warned {
			c.warned = true
			c.logger.Warn("failed to write the index of closed deliveries; keeping it in memory", "err", err)
		}
	}
	c.open, c.openHashes = next, c.openHashes[:0]
	if i := slices.IndexFunc(c.unused, func(b *closedBlock) bool { return b.readers.Load() == 0 }); i >= 0 {
		c.open.slot = c.unused[i].slot
		c.blocks[c.open.slot], c.unused = c.open, slices.Delete(c.unused, i, i+1)
	} else if len(c.blocks) < maxClosedBlocks {
		c.blocks = append(c.blocks, c.open)
	} else {
		c.fail(errors.New("the index of closed deliveries exceeds 4 GiB in one partition: use more partitions or a shorter --keep-closed"))
	}
}

func (c *closedRows) write(b *closedBlock) error {
	if c.file == nil {
		file, err := os.CreateTemp(c.dir, "closed-index-")
		if err != nil {
			return err
		}
		// Unlinked, it cannot outlive the process.
		if err := os.Remove(file.Name()); err != nil {
			return errors.Join(err, file.Close())
		}
		c.file = file
	}
	_, err := c.file.WriteAt(b.bytes, int64(b.slot)<<closedBlockBits)
	return err
}

func (c *closedRows) fail(err error) {
	if c.err == nil {
		c.err = err
		c.logger.Error("closed deliveries cannot be listed until a restart", "err", err)
	}
}

// close releases the file. Running scans fail.
func (c *closedRows) close() {
	if c.file != nil {
		_ = c.file.Close() // nothing in it is kept
	}
}

// closedSnapshot is a part of the index at one moment. It can be scanned while the index changes.
type closedSnapshot struct {
	file   io.ReaderAt
	blocks []pinnedBlock
}

// pinnedBlock is a block whose slot in the file is not reused until the snapshot is released.
type pinnedBlock struct {
	block   *closedBlock
	size    int
	bytes   []byte
	removed []uint64

	oldest, newest int64
}

// snapshot pins the blocks that may have deliveries of an order, if it is not "", that have these values, and that closed
// at or after since. The caller holds the partition's lock.
func (c *closedRows) snapshot(order string, values closedValueFilter, since int64) closedSnapshot {
	s, hash := closedSnapshot{file: c.file}, uint16(c.hash(order))
	for _, b := range c.blocks {
		if b.current == 0 || b.newest < since {
			continue
		}
		if (order == "" || slices.Contains(b.orders, hash)) && c.mayMatch(b, values) {
			b.readers.Add(1)
			s.blocks = append(s.blocks, pinnedBlock{b, b.size, b.bytes, slices.Clone(b.removed), b.oldest, b.newest})
		}
	}
	return s
}

func (s *closedSnapshot) release() {
	for _, b := range s.blocks {
		b.block.readers.Add(-1)
	}
}

// scan calls visit with each current record of a block. The record is valid during the call.
func (s *closedSnapshot) scan(b *pinnedBlock, buffer []byte, visit func(*closedRecord)) error {
	records := b.bytes
	if records == nil {
		records = buffer[:b.size]
		if _, err := s.file.ReadAt(records, int64(b.block.slot)<<closedBlockBits); err != nil {
			return fmt.Errorf("reading the index of closed deliveries: %w", err)
		}
	}
	var r closedRecord
	for offset := 0; offset < len(records); {
		if offset = readClosed(records, offset, &r); !bitSet(b.removed, r.number) {
			visit(&r)
		}
	}
	return nil
}

func bitSet(bits []uint64, n int) bool { return bits[n/64]>>(n%64)&1 != 0 }
