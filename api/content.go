package api

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"hash/crc32"
	"math"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
)

const (
	// minGzipSize is the smallest body that is compressed, in bytes. A smaller one fits into one packet.
	minGzipSize = 1400
	// largeContent is the size in bytes above which a content is not copied for each response.
	largeContent = 64 << 10
)

// content is a body, or the start of one, that many responses can share. It is compressed at most once.
// It is safe for concurrent use.
type content struct {
	bytes []byte

	once       sync.Once
	compressed atomic.Bool
	gzipped    []byte // a gzip stream without its final block and trailer
	checksum   uint32 // of bytes
}

// respond sends c followed by tail, or 304 if the client has the representation, or only the headers for HEAD.
func (c *content) respond(w http.ResponseWriter, r *http.Request, contentType, etag string, tail []byte) {
	h := w.Header()
	if notModified(r, etag) {
		set(h, "Etag", etag, "Vary", varies(h))
		w.WriteHeader(http.StatusNotModified)
		return
	}
	head := c.bytes
	if len(head)+len(tail) >= minGzipSize && acceptsGzip(r) {
		if len(tail) > len(head) { // as with many partitions; gzip would leave most of the body uncompressed
			c, tail = &content{bytes: slices.Concat(head, tail)}, nil
		}
		head, tail = c.gzip(tail)
		h.Set("Content-Encoding", "gzip")
	}
	set(h, "Etag", etag, "Vary", varies(h), "Content-Type", contentType, "Content-Length", strconv.Itoa(len(head)+len(tail)))
	w.WriteHeader(http.StatusOK)
	if r.Method == http.MethodHead {
		return
	}
	if len(tail) > 0 && len(head) <= largeContent { // the copy costs less than another system call
		whole := buffers.Get().(*bytes.Buffer)
		defer putBuffer(whole)
		whole.Write(head)
		whole.Write(tail)
		head, tail = whole.Bytes(), nil
	}
	if _, err := w.Write(head); err == nil { // it fails only if the client has disconnected
		_, _ = w.Write(tail)
	}
}

// gzip returns the gzip encoding (RFC 1952) of c followed by tail, in two parts. The first is shared. The
// second has tail in uncompressed blocks (RFC 1951, section 3.2.4), which need no state of the compressor.
func (c *content) gzip(tail []byte) (shared, end []byte) {
	c.once.Do(c.compress)
	checksum, size := crc32.Update(c.checksum, crc32.IEEETable, tail), len(c.bytes)+len(tail)
	end = make([]byte, 0, len(tail)+16)
	for final := byte(0); final == 0; {
		n := min(len(tail), math.MaxUint16)
		if n == len(tail) {
			final = 1
		}
		end = binary.LittleEndian.AppendUint16(append(end, final), uint16(n))
		end = binary.LittleEndian.AppendUint16(end, ^uint16(n))
		end, tail = append(end, tail[:n]...), tail[n:]
	}
	return c.gzipped, binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(end, checksum), uint32(size))
}

// gzipHeader says: deflate, no flags, no time, unknown operating system.
const gzipHeader = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"

var compressors = sync.Pool{New: func() any {
	z, _ := flate.NewWriter(nil, flate.DefaultCompression) // fails only for an invalid level
	return z
}}

func (c *content) compress() {
	out := bytes.NewBufferString(gzipHeader)
	z := compressors.Get().(*flate.Writer)
	defer compressors.Put(z)
	z.Reset(out)
	_, _ = z.Write(c.bytes) // writes to a buffer cannot fail
	_ = z.Flush()           // ends at a byte boundary
	c.gzipped, c.checksum = out.Bytes(), crc32.ChecksumIEEE(c.bytes)
	c.compressed.Store(true)
}
