package samples

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"unicode"
)

// chunk is the size of one read, in bytes.
const chunk = 64 << 10

// window buffers the text that has been read but not yet consumed.
type window struct {
	from io.Reader
	text []byte
	err  error // from the underlying reader; final
	line int64 // where text begins, from 1
}

// more reads another chunk, and reports whether it got any text.
func (w *window) more() bool {
	for w.err == nil {
		if cap(w.text)-len(w.text) < chunk {
			w.text = append(make([]byte, 0, 2*len(w.text)+2*chunk), w.text...)
		}
		n, err := w.from.Read(w.text[len(w.text) : len(w.text)+chunk])
		w.text, w.err = w.text[:len(w.text)+n], err
		if n > 0 {
			return true
		}
	}
	return false
}

// pass consumes and returns n bytes.
func (w *window) pass(n int) []byte {
	passed := w.text[:n]
	w.text = w.text[n:]
	w.line += int64(bytes.Count(passed, []byte{'\n'}))
	return passed
}

// readLine consumes a line, and returns it without its line feed.
func (w *window) readLine() (string, error) {
	for searched := 0; ; {
		if i := bytes.IndexByte(w.text[searched:], '\n'); i >= 0 {
			return string(w.pass(searched + i + 1)[:searched+i]), nil
		}
		if searched = len(w.text); searched > 2*MaxRecord {
			return "", fileError("line %d has more than %d bytes", w.line, MaxRecord)
		}
		if !w.more() {
			if err := w.end(); searched == 0 || !errors.Is(err, io.EOF) {
				return "", err
			}
			w.line++
			return string(w.pass(searched)), nil
		}
	}
}

// passLines consumes n lines that are in the window.
func (w *window) passLines(n int) {
	for range n {
		_, _ = w.readLine() // the next read returns the error
	}
}

// end returns the error that ended the text: io.EOF at the end of the file.
func (w *window) end() error {
	if errors.Is(w.err, io.ErrUnexpectedEOF) || w.err == nil {
		return io.ErrUnexpectedEOF
	}
	return w.err
}

// Read implements io.Reader.
func (w *window) Read(p []byte) (int, error) {
	if len(w.text) == 0 && !w.more() {
		return 0, w.end()
	}
	return copy(p, w.pass(min(len(p), len(w.text)))), nil
}

// enoughLines is the number of lines that are examined to detect a table.
const enoughLines = 30

// holdsTable distinguishes a table from JSON or an empty file. It waits only for the first line if
// that is JSON.
func (w *window) holdsTable() bool {
	first := w.firstLine()
	if len(first) == 0 || beginsValue(first) {
		return false
	}
	for bytes.Count(w.text, []byte{'\n'}) < enoughLines && len(w.text) < MaxRecord && w.more() {
		continue
	}
	for _, line := range bytes.SplitN(w.text, []byte{'\n'}, enoughLines+1) {
		if line = bytes.TrimSpace(line); len(line) > 0 && (line[0] == '{' || line[0] == '[') {
			return false // the JSON has a preamble
		}
	}
	return true
}

// firstLine returns the first non-blank line, or about MaxRecord bytes of it.
func (w *window) firstLine() []byte {
	for {
		text := bytes.TrimLeftFunc(w.text, isBlank)
		line, _, complete := bytes.Cut(text, []byte{'\n'})
		if complete || len(w.text) > MaxRecord || !w.more() {
			return line
		}
	}
}

// isBlank reports whether r is a space, a control character or a byte-order mark.
func isBlank(r rune) bool { return r <= ' ' || r == '\ufeff' || unicode.IsSpace(r) }

// beginsValue reports whether a file whose first line this is holds JSON.
func beginsValue(line []byte) bool {
	switch line[0] {
	case '{', '[':
		return true
	case '"': // an escaped event, or a name of a table's column
		return json.Valid(line)
	}
	r := Record{Value: bytes.TrimSpace(line)}
	r.splitKey()
	return json.Valid(r.Value)
}
