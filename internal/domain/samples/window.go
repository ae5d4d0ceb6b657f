package samples

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"unicode"
)

// chunk is how much is read at once.
const chunk = 64 << 10

// window is the part of a text that is looked at: what was read and not yet passed.
type window struct {
	from io.Reader
	text []byte
	err  error // of from; there is no more
	line int64 // where text begins, from 1
}

// more reads on and reports whether there is more text.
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

// pass goes on by n bytes, and returns them.
func (w *window) pass(n int) []byte {
	passed := w.text[:n]
	w.text = w.text[n:]
	w.line += int64(bytes.Count(passed, []byte{'\n'}))
	return passed
}

// end returns why there is no more: io.EOF at the end of the file.
func (w *window) end() error {
	if errors.Is(w.err, io.ErrUnexpectedEOF) || w.err == nil {
		return io.ErrUnexpectedEOF
	}
	return w.err
}

// Read implements io.Reader: it passes the text.
func (w *window) Read(p []byte) (int, error) {
	if len(w.text) == 0 && !w.more() {
		return 0, w.end()
	}
	return copy(p, w.pass(min(len(p), len(w.text)))), nil
}

// enoughLines are as many as tell a table from other text.
const enoughLines = 30

// holdsTable tells a table from JSON. It waits for no more than the first line if that is
// JSON. A text without anything is no table.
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
			return false // something stands before the JSON
		}
	}
	return true
}

// firstLine returns the first line that has anything in it, or as much of it as a record
// may have.
func (w *window) firstLine() []byte {
	for {
		text := bytes.TrimLeftFunc(w.text, isBlank)
		line, _, whole := bytes.Cut(text, []byte{'\n'})
		if whole || len(w.text) > MaxRecord || !w.more() {
			return line
		}
	}
}

// isBlank reports whether r shows nothing: a space, a control character, the mark of
// a file's beginning.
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
	r.takeKey()
	return json.Valid(r.Value)
}
