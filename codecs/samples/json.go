package samples

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"
)

// frameSize is the length of a schema registry frame: a zero byte and a four-byte schema ID.
const frameSize = 5

// values finds the JSON values of a text in any layout: one per line, pretty-printed, in an array,
// or concatenated. Brackets and commas between values are skipped, so a fragment of an array works
// too, unless strict is set and the array does not end.
//
// After a truncated value, the search resumes at its second line. The next value must start on a
// line that is indented no deeper.
type values struct {
	*window
	strict bool // see Reader.Strict
	arrays int  // that have begun between the values, and have not ended

	nth    int  // number of values that began in this line
	lead   int  // indentation of this line
	inLead bool // only indentation of this line has been consumed

	// After a broken value: its first byte, its indentation, and the bytes that are being
	// rescanned.
	lost   byte
	indent int
	again  int
}

// next implements source.
func (v *values) next(r *Record) error {
	for {
		// Markdown code fences are not records.
		if err := v.read(r, true); err != nil || !bytes.HasPrefix(r.Value, []byte("```")) {
			return err
		}
		*r = Record{}
	}
}

// read reads the next value. If keyed is set, that may be the key of the value after it.
func (v *values) read(r *Record, keyed bool) error {
	if v.lost != 0 && !v.findNext() || !v.toValue() {
		return v.endOfValues()
	}
	v.nth++
	r.Place = placeOf(v.line, v.nth)
	if c := v.text[0]; c == '{' || c == '"' {
		return v.readValue(r, keyed)
	}
	return v.readLine(r)
}

// endOfValues returns the error that follows the last value.
func (v *values) endOfValues() error {
	err := v.end()
	if v.strict && v.arrays > 0 && errors.Is(err, io.EOF) {
		return fileError("the JSON array does not end with ]: the file was truncated, so export it again")
	}
	return err
}

// countArrays notes the brackets in a text that belongs to no value.
func (v *values) countArrays(text ...byte) {
	for _, c := range text {
		if c == '[' {
			v.arrays++
		} else if c == ']' && v.arrays > 0 {
			v.arrays--
		}
	}
}

func (v *values) notes() []string { return nil }

// advance consumes n bytes, and tracks the indentation.
func (v *values) advance(n int) []byte {
	passed := v.pass(n)
	v.again = max(0, v.again-n)
	rest := passed
	if i := bytes.LastIndexByte(passed, '\n'); i >= 0 {
		rest, v.nth, v.lead, v.inLead = passed[i+1:], 0, 0, true
	}
	if v.inLead {
		blanks := len(rest) - len(bytes.TrimLeft(rest, " \t"))
		v.lead += blanks
		v.inLead = blanks == len(rest)
	}
	return passed
}

// toValue skips separators, and reports whether another value follows.
func (v *values) toValue() bool {
	for {
		n := 0
		for n < len(v.text) && n < chunk && isBetween(v.text[n]) { // frameAt reads on, so the window must move
			v.countArrays(v.text[n])
			if v.text[n] == 0 && v.frameAt(n) {
				n += frameSize - 1
			}
			n++
		}
		v.advance(n)
		switch {
		case n >= chunk:
		case len(v.text) > 0 && !bytes.HasPrefix(v.text, []byte("\ufeff")) && !bytes.HasPrefix(v.text, []byte("\u00a0")):
			return true
		case len(v.text) > 0: // the byte-order mark of a concatenated file, or a no-break space
			_, size := utf8.DecodeRune(v.text)
			v.advance(size)
		case !v.more():
			return false
		}
	}
}

// isBetween reports whether c may separate values: a space, control character, comma or bracket.
func isBetween(c byte) bool { return c <= ' ' || c == ',' || c == '[' || c == ']' }

// frameAt reports whether a schema registry frame, followed by JSON, starts at offset n.
func (v *values) frameAt(n int) bool {
	for len(v.text) <= n+frameSize {
		if !v.more() {
			return false
		}
	}
	c := v.text[n+frameSize]
	return c == '{' || c == '"' || c == '['
}

// readValue reads an object or a string.
func (v *values) readValue(r *Record, keyed bool) error {
	begins, indent := v.text[0], v.lead
	s := scanner{oneLine: v.again > 0}
	read := 0
	for !s.done && s.problem == "" {
		read += s.scan(v.text[read:])
		if s.done || s.problem != "" {
			break
		}
		if read > MaxRecord {
			r.TooLong = true
			v.advance(read)
			read = 0
		}
		if !v.more() {
			if err := v.end(); err != io.EOF { //nolint:errorlint // window does not wrap it
				return err
			}
			s.problem = "the file ends in the middle of a value"
		}
	}
	r.TooLong = r.TooLong || read > MaxRecord
	r.Fault = s.problem
	if s.problem != "" {
		v.lost, v.indent = begins, indent
		v.breakOff(r, read)
		return nil
	}
	value := v.advance(read)
	if r.TooLong {
		return nil
	}
	if keyed && v.isKey() {
		key, place := value, r.Place
		err := v.read(r, false)
		r.Place = place
		if r.Key == nil {
			r.Key = withoutQuotes(key)
		}
		return err
	}
	r.Value = slices.Clip(value)
	r.unwrap()
	return nil
}

// breakOff returns the fragment of a broken value in r, and advances to its second line or, if it
// has none, to its end.
func (v *values) breakOff(r *Record, read int) {
	if r.TooLong {
		v.advance(read)
		return
	}
	r.Value = bytes.TrimSpace(v.text[:read:read])
	first := cmp.Or(bytes.IndexByte(v.text[:read], '\n')+1, read)
	v.again = max(v.again, read)
	v.advance(first)
}

// isKey reports whether the value just consumed is a key whose value follows on the same line, as
// Kafka's console consumer prints them.
func (v *values) isKey() bool {
	for len(v.text) < 2 {
		if len(v.text) > 0 && v.text[0] != '\t' || !v.more() {
			return false
		}
	}
	return v.text[0] == '\t' && v.text[1] > ' '
}

// findNext goes to the line in which the next value begins after a broken one.
func (v *values) findNext() bool {
	for {
		if !v.inLead && !v.passLine() {
			return false
		}
		v.advance(len(v.text) - len(bytes.TrimLeft(v.text, " \t")))
		if len(v.text) == 0 {
			if !v.more() {
				return false
			}
			continue
		}
		if v.lead <= v.indent && v.mayBegin() {
			v.lost = 0
			return true
		}
		if !v.passLine() {
			return false
		}
	}
}

// mayBegin reports whether the current line can begin a value. A quoted string counts only after a
// broken string, because it is otherwise likely to be a member name.
func (v *values) mayBegin() bool {
	for bytes.IndexByte(v.text, '\n') < 0 && len(v.text) < chunk && v.more() {
		continue
	}
	line, _, _ := bytes.Cut(v.text, []byte{'\n'})
	rest := bytes.TrimLeft(line, " \t}],")
	switch {
	case len(rest) == 0:
		v.countArrays(line...)
		return false
	case rest[0] == '{':
		v.advance(len(line) - len(rest))
		return true
	case rest[0] == '"':
		return v.lost == '"'
	default:
		return len(rest) == len(line)
	}
}

func (v *values) passLine() bool {
	for {
		if i := bytes.IndexByte(v.text, '\n'); i >= 0 {
			v.advance(i + 1)
			return true
		}
		v.advance(len(v.text))
		if !v.more() {
			return false
		}
	}
}

// readLine reads a line that does not begin with a value: null, a key and a value, or other text.
func (v *values) readLine(r *Record) error {
	n := 0
	for {
		if i := bytes.IndexByte(v.text[n:], '\n'); i >= 0 {
			n += i
			break
		}
		if n = len(v.text); n > MaxRecord {
			r.TooLong = true
			v.advance(n)
			n = 0
		}
		if !v.more() {
			if err := v.end(); err != io.EOF { //nolint:errorlint // window does not wrap it
				return err
			}
			break
		}
	}
	line := bytes.TrimSpace(v.advance(n))
	if r.TooLong = r.TooLong || len(line) > MaxRecord; !r.TooLong {
		r.Value = slices.Clip(line)
		r.splitKey()
	}
	if r.TooLong || len(r.Value) == len(line) { // a key and a value may have any brackets
		v.countArrays(line...)
	}
	return nil
}

// scanner finds the end of a value by its brackets and quotes, without validating it. It stops
// where the value cannot continue, so that a truncated one does not swallow the next.
type scanner struct {
	open    []byte // brackets
	last    byte   // the last non-blank character
	inText  bool
	escaped bool
	inLead  bool // in the indentation of a continuation line
	oneLine bool // the value must end on its first line

	done    bool
	problem string
}

// scan continues with b, and returns how many of its bytes belong to the value.
func (s *scanner) scan(b []byte) int {
	for i, c := range b {
		if s.inText {
			s.text(c)
		} else {
			s.between(c)
		}
		if s.problem != "" {
			return i
		}
		if s.done {
			return i + 1
		}
	}
	return len(b)
}

func (s *scanner) text(c byte) {
	switch {
	case c == '\n':
		s.problem = "unterminated string: a quote is missing, or the line was truncated"
	case s.escaped:
		s.escaped = false
	case c == '\\':
		s.escaped = true
	case c == '"':
		s.inText, s.last = false, c
		s.done = len(s.open) == 0
	}
}

func (s *scanner) between(c byte) {
	switch c {
	case ' ', '\t':
		return
	case '\n':
		s.inLead = true
		if s.oneLine {
			s.problem = "the line ends in the middle of the value"
		}
		return
	case '"':
		s.inText = true
	case '{', '[':
		if len(s.open) == maxDepth {
			s.problem = fmt.Sprintf("the value is nested deeper than %d levels", maxDepth)
			return
		}
		if s.inLead && !s.expectsValue() {
			s.problem = "the value does not end before the next one begins: a bracket is missing, or the line was truncated"
			return
		}
		s.open = append(s.open, c)
	case '}', ']':
		if s.open[len(s.open)-1] != c-2 { // in ASCII, each opening bracket is 2 below its closing one
			s.problem = "unmatched closing bracket"
			return
		}
		s.open = s.open[:len(s.open)-1]
		s.done = len(s.open) == 0
	}
	s.last, s.inLead = c, false
}

// expectsValue reports whether an array or object can follow the last character.
func (s *scanner) expectsValue() bool {
	return s.last == ':' || s.last == '[' || s.last == ',' && s.open[len(s.open)-1] == '['
}
