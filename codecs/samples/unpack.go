package samples

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// signature is the magic number of a file type.
type signature struct {
	begins string
	at     int
	unpack func(io.Reader) (io.Reader, error) // nil if the type is unsupported
	is     string                             // the name of the type, with the fix if it is unsupported
}

func signatures() []signature {
	const utf32 = "UTF-32, which --encoding cannot read: pipe it in with iconv -f UTF-32 -t UTF-8 FILE | … -"
	return []signature{
		{begins: "\x1f\x8b", is: "gzip", unpack: func(r io.Reader) (io.Reader, error) { return gzip.NewReader(r) }},
		{begins: "\x28\xb5\x2f\xfd", is: "zstd", unpack: func(r io.Reader) (io.Reader, error) {
			// With one thread there is nothing to close.
			return zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		}},
		{begins: "BZh", is: "bzip2", unpack: func(r io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }},
		{begins: "PK\x03\x04", is: "an Excel workbook or a ZIP archive: save the sheet as CSV (UTF-8), or extract the archive"},
		{begins: "\xd0\xcf\x11\xe0", is: "an old Excel workbook: save the sheet as CSV (UTF-8)"},
		{begins: "PAR1", is: "a Parquet file: convert it to JSON lines, for example with duckdb -c \"COPY 'FILE' TO 'events.json'\""},
		{begins: "Obj\x01", is: "an Avro file: convert it to JSON lines, for example with avro-tools tojson FILE"},
		{begins: "ORC", is: "an ORC file: convert it to JSON lines"},
		{begins: "\xfd7zXZ\x00", is: "an xz file: pipe it in with xz -dc FILE | … -"},
		{begins: "\x04\x22\x4d\x18", is: "an lz4 file: pipe it in with lz4 -dc FILE | … -"},
		{begins: "7z\xbc\xaf\x27\x1c", is: "a 7z archive: extract it first"},
		{begins: "Rar!\x1a\x07", is: "a RAR archive: extract it first"},
		{begins: "ustar", at: 257, is: "a tar archive: pipe its files in with tar -xOf FILE | … -"},
		{begins: "\xff\xfe\x00\x00", is: utf32}, // it begins like the byte-order mark of UTF-16
		{begins: "\x00\x00\xfe\xff", is: utf32},
		{begins: "%PDF-", is: "a PDF: export the events as CSV or JSON"},
	}
}

// unpack decompresses up to maxLayers layers, and names unsupported binary formats in its error.
func unpack(from io.Reader, gaps *gaps) (io.Reader, error) {
	for layers := 0; ; layers++ {
		b := bufio.NewReaderSize(gaps.watch(from), 64<<10)
		found, err := signatureOf(b)
		switch {
		case err != nil:
			return nil, err
		case found == nil:
			return b, nil
		case found.unpack == nil:
			return nil, fileError("the file is %s", found.is)
		case layers == maxLayers:
			return nil, fileError("the file is compressed more than %d times: decompress it first", maxLayers)
		}
		unpacked, err := found.unpack(b)
		if errors.As(err, new(*FileError)) {
			return nil, err
		} else if err != nil {
			return nil, fileError("the file has a %s header but cannot be decompressed: %v", found.is, err)
		}
		from = &damaged{from: unpacked, is: found.is}
	}
}

// signatureOf reads as few bytes as possible, because a pipe may be slow. It waits for the full
// header only if the start looks like tar: a name followed by zeros.
func signatureOf(b *bufio.Reader) (*signature, error) {
	const header = 262 // up to the signature of tar
	begin, err := b.Peek(1)
	if err != nil {
		return nil, readError(err)
	}
	all := signatures()
	for i := range all {
		s := &all[i]
		if s.at > 0 {
			if begin, _ = b.Peek(b.Buffered()); !bytes.Contains(begin[:min(len(begin), s.at)], []byte{0, 0, 0, 0, 0, 0, 0, 0}) {
				continue
			}
			begin, _ = b.Peek(header) // less at the end of the file
		} else if begin[0] == s.begins[0] {
			begin, _ = b.Peek(len(s.begins)) // as above
		}
		if len(begin) > s.at && bytes.HasPrefix(begin[s.at:], []byte(s.begins)) {
			return s, nil
		}
	}
	return nil, nil //nolint:nilnil // most files are of no special kind
}

// readError does not wrap io.EOF: an empty file has no events.
func readError(err error) error {
	if errors.Is(err, io.EOF) {
		return io.EOF
	}
	return fmt.Errorf("reading: %w", err)
}

// damaged explains the errors of a decompressor.
type damaged struct {
	from io.Reader
	is   string
}

// Read implements io.Reader.
func (d *damaged) Read(p []byte) (int, error) {
	n, err := d.from.Read(p)
	switch {
	case err == nil || errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF), errors.As(err, new(*FileError)): // the last is of the layer around this one
		return n, err
	case errors.Is(err, zstd.ErrWindowSizeExceeded):
		return n, fileError("the zstd file needs a window of more than %d MiB: pipe it in with zstd -dc --long=31 FILE | … -", maxWindow>>20)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return n, fileError("the %s file is truncated: it was not copied or written completely", d.is)
	default:
		return n, fileError("the %s file is corrupt: %v", d.is, err)
	}
}
