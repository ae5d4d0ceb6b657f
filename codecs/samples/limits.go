package samples

import "io"

// The limits of a file. None depends on its size, so any number of records streams through.
const (
	// maxGap is the maximum number of bytes from the end of one record to the end of the next,
	// including blanks and skipped rows. A spreadsheet may export a million empty rows.
	maxGap = 64_000_000
	// maxLayers is how often a file may be compressed. A file can decompress to itself.
	maxLayers = 2
	// maxWindow is the largest zstd window, which is held in memory: that of zstd --long.
	maxWindow = 128 << 20
	// maxDepth is the deepest nesting of a JSON value, as in the decoder.
	maxDepth = 1000
	// maxColumns and maxHeader bound the work for each row of a table.
	maxColumns = 4096
	maxHeader  = 256 << 10
)

// gaps enforces maxGap on each layer of a file, because an inner layer of compression can
// consume any amount of input without producing output.
type gaps []*gap

// watch returns a reader of from that fails after maxGap bytes without a record.
func (all *gaps) watch(from io.Reader) io.Reader {
	g := &gap{from: from}
	*all = append(*all, g)
	return g
}

// reset is called after each record.
func (all gaps) reset() {
	for _, g := range all {
		g.size = 0
	}
}

type gap struct {
	from io.Reader
	size int
}

// Read implements io.Reader.
func (g *gap) Read(p []byte) (int, error) {
	if g.size > maxGap {
		return 0, fileError("no record ends within %d MB: the file is padded with blanks, has an unclosed string, or is one large JSON object; "+
			"export one event per line, for example with jq -c '.events[]'", maxGap/1_000_000)
	}
	n, err := g.from.Read(p)
	g.size += n
	return n, err
}

// Capacity limits an entire file, for a caller that keeps its records in memory.
type Capacity struct {
	Records int
	Bytes   int64
	Advice  string // what to do with a larger file
}

// add counts a record in c, and fails once c exceeds limit.
func (c *Capacity) add(r *Record, limit *Capacity) error {
	c.Records++
	c.Bytes += int64(len(r.Key) + len(r.Value))
	for _, h := range r.Headers {
		c.Bytes += int64(len(h.Key) + len(h.Value))
	}
	if c.Records > limit.Records || c.Bytes > limit.Bytes {
		return fileError("the file has more than %d records or %d MB by %s: %s", limit.Records, limit.Bytes/1_000_000, r.Place, limit.Advice)
	}
	return nil
}
