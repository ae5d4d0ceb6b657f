package samples

import (
	"bufio"
	"bytes"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
	"golang.org/x/text/transform"
)

// charset converts text to UTF-8. It detects UTF-16 and UTF-32 at the start of the file. All other
// encodings agree on ASCII, so it detects them at the first non-ASCII byte.
type charset struct {
	from    *bufio.Reader
	decided bool
	name    string // of the encoding, if it had to be guessed
}

func newCharset(from io.Reader) (*charset, error) {
	b := bufio.NewReaderSize(from, 64<<10)
	begin, err := b.Peek(6) // less at the end of the file
	if len(begin) == 0 {
		return nil, readError(err)
	}
	c := &charset{from: b}
	if wide := wideEncoding(begin); wide != nil {
		c.from, c.decided = bufio.NewReaderSize(transform.NewReader(b, wide.NewDecoder()), 64<<10), true
	}
	return c, nil
}

// wideEncoding detects UTF-16 or UTF-32 by a byte-order mark or by wide ASCII characters. It
// returns nil for other encodings.
func wideEncoding(b []byte) encoding.Encoding {
	switch {
	case bytes.HasPrefix(b, []byte{0xff, 0xfe, 0, 0}), bytes.HasPrefix(b, []byte{0, 0, 0xfe, 0xff}):
		return utf32.UTF32(utf32.BigEndian, utf32.ExpectBOM)
	case bytes.HasPrefix(b, []byte{0xff, 0xfe}), bytes.HasPrefix(b, []byte{0xfe, 0xff}):
		return unicode.UTF16(unicode.BigEndian, unicode.ExpectBOM)
	case len(b) < 6:
	case b[0] != 0 && b[1] == 0 && b[2] != 0 && b[3] == 0 && b[4] != 0 && b[5] == 0:
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case b[0] == 0 && b[1] != 0 && b[2] == 0 && b[3] != 0 && b[4] == 0 && b[5] != 0:
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	}
	return nil
}

// Read implements io.Reader.
func (c *charset) Read(p []byte) (int, error) {
	if c.decided {
		return c.from.Read(p)
	}
	if _, err := c.from.Peek(1); err != nil {
		return 0, err
	}
	ready, _ := c.from.Peek(c.from.Buffered()) // already buffered
	if ready[0] >= utf8.RuneSelf {
		c.decide()
		return c.from.Read(p)
	}
	ready = ready[:min(len(p), len(ready))]
	ascii := 0
	for ascii < len(ready) && ready[ascii] < utf8.RuneSelf {
		ascii++
	}
	return c.from.Read(p[:ascii])
}

// decide picks the encoding from the buffered text, at least one line. Mostly valid UTF-8 with a
// few truncated characters stays UTF-8, because text in other encodings is rarely valid as UTF-8.
func (c *charset) decide() {
	c.decided = true
	text, _ := c.from.Peek(c.from.Buffered())
	for more := error(nil); more == nil && !bytes.ContainsAny(text, "\r\n"); {
		_, more = c.from.Peek(len(text) + 1) // fails at the end of the file or with a full buffer
		text, _ = c.from.Peek(c.from.Buffered())
	}
	text = withoutFrames(text)
	good, bad := 0, 0
	for rest := text; len(rest) > 0; {
		r, n := utf8.DecodeRune(rest)
		switch {
		case n > 1:
			good++
		case r == utf8.RuneError && utf8.FullRune(rest): // otherwise the character continues beyond the buffer
			bad++
		}
		rest = rest[n:]
	}
	if good >= bad {
		return
	}
	var other encoding.Encoding = charmap.Windows1252
	c.name = "Windows-1252 (Western European)"
	// The buffer may end within a character.
	decoded, err := korean.EUCKR.NewDecoder().Bytes(text)
	if invalid := []byte("\ufffd"); err == nil && !bytes.Contains(bytes.TrimSuffix(decoded, invalid), invalid) {
		other, c.name = korean.EUCKR, "CP949 (Korean Windows)"
	}
	c.from = bufio.NewReaderSize(transform.NewReader(c.from, other.NewDecoder()), 64<<10)
}

// withoutFrames removes schema registry frames, whose bytes would mislead the detection.
func withoutFrames(text []byte) []byte {
	if bytes.IndexByte(text, 0) < 0 {
		return text
	}
	var plain []byte
	for line := range bytes.Lines(text) {
		if len(line) > frameSize && line[0] == 0 {
			line = line[frameSize:]
		}
		plain = append(plain, line...)
	}
	return plain
}

// lineFeeds converts CR LF and CR to LF.
type lineFeeds struct {
	from    io.Reader
	afterCR bool
}

// Read implements io.Reader.
func (l *lineFeeds) Read(p []byte) (int, error) {
	for {
		n, err := l.from.Read(p)
		if !l.afterCR && bytes.IndexByte(p[:n], '\r') < 0 {
			return n, err
		}
		kept := p[:0]
		for _, b := range p[:n] {
			if b == '\r' {
				kept = append(kept, '\n')
			} else if b != '\n' || !l.afterCR {
				kept = append(kept, b)
			}
			l.afterCR = b == '\r'
		}
		if len(kept) > 0 || err != nil || n == 0 {
			return len(kept), err
		}
	}
}
