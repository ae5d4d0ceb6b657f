package samples

import (
	"bytes"
	"fmt"
	"io"
	"slices"
)

// frameSize is what a schema registry's client puts before each value: a zero, and
// the ID of the schema in four bytes.
const frameSize = 5

// values finds the JSON values of a text, however they are set out: one a line, over
// several lines, in an array, or one right after another. Arrays and commas between
// values are passed over, so that a part of an array does as well.
//
// Where a value breaks off, the next one is looked for from the line after that in
// which it began: in a line that is indented no deeper, and begins as a value does.
type values struct {
	*window

	nth    int  // of the values that began in this line
	lead   int  // blanks that this line begins with
	inLead bool // nothing else was passed of this line

	// After a broken value: what began it, how deep its line was indented, and how much
	// of the text is looked at for the second time.
	lost   byte
	indent int
	again  int
}

// next implements the reader of records.
func (v *values) next(r *Record) error {
	for {
		// What stands around code in Markdown is no record.
		if err := v.read(r, true); err != nil || !bytes.HasPrefix(r.Value, []byte("```")) {
			return err
		}
		*r = Record{}
	}
}

// read reads the next value. If keyed is set, that may be the key of the value after it.
func (v *values) read(r *Record, keyed bool) error {
	if v.lost != 0 && !v.findNext() || !v.toValue() {
		return v.end()
	}
	v.nth++
	r.Place = placeOf(v.line, v.nth)
	if c := v.text[0]; c == '{' || c == '"' {
		return v.readValue(r, keyed)
	}
	return v.readLine(r)
}

func (v *values) notes() []string { return nil }

// advance passes n bytes.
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

// toValue passes what stands between values, and reports whether there is another.
func (v *values) toValue() bool {
	for {
		n := 0
		for n < len(v.text) && n < chunk && isBetween(v.text[n]) { // frameAt reads on, so the window must move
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
		case len(v.text) > 0: // the mark of a file that was appended, or a blank of a web page
			_, size := firstRune(v.text)
			v.advance(size)
		case !v.more():
			return false
		}
	}
}

// isBetween reports whether c may stand between two values: blanks and other control
// characters, and what an array has there.
func isBetween(c byte) bool { return c <= ' ' || c == ',' || c == '[' || c == ']' }

// frameAt reports whether the frame of a schema registry is there, and a value in it.
func (v *values) frameAt(n int) bool {
	for len(v.text) <= n+frameSize {
		if !v.more() {
			return false
		}
	}
	c := v.text[n+frameSize]
	return c == '{' || c == '"' || c == '['
}

// readValue reads an object or a text.
func (v *values) readValue(r *Record, keyed bool) error {
	begins, indent := v.text[0], v.lead
	s := scanner{oneLine: v.again > 0}
	read := 0
	for !s.done && s.fault == "" {
		read += s.scan(v.text[read:])
		if s.done || s.fault != "" {
			break
		}
		if read > MaxRecord {
			r.TooLong = true
			v.advance(read)
			read = 0
		}
		if !v.more() {
			if err := v.end(); err != io.EOF { //nolint:errorlint // window gives it as it is
				return err
			}
			s.fault = "the file ends in the middle of a value"
		}
	}
	r.TooLong = r.TooLong || read > MaxRecord
	r.Fault = s.fault
	if s.fault != "" {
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

// breakOff gives what there is of a broken value, and goes to its second line, or to
// where it broke off if that is in the first.
func (v *values) breakOff(r *Record, read int) {
	if r.TooLong {
		v.advance(read)
		return
	}
	r.Value = bytes.TrimSpace(v.text[:read:read])
	first := bytes.IndexByte(v.text[:read], '\n') + 1
	if first == 0 {
		first = read
	}
	v.again = max(v.again, read)
	v.advance(first)
}

// isKey reports whether the value that was just passed is the key of a record whose
// value follows in the same line, as Kafka's console consumer prints them.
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
		n := len(v.text) - len(bytes.TrimLeft(v.text, " \t"))
		v.advance(n)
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

// mayBegin reports whether the line, at whose first character the text is, can begin a
// value. A text in quotes is as likely to be the name of a member.
func (v *values) mayBegin() bool {
	for bytes.IndexByte(v.text, '\n') < 0 && len(v.text) < chunk && v.more() {
		continue
	}
	line, _, _ := bytes.Cut(v.text, []byte{'\n'})
	rest := bytes.TrimLeft(line, " \t}],")
	switch {
	case len(rest) == 0:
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

// passLine passes the rest of the line.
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

// readLine reads a line that does not begin with a value: null, a key and a value, or
// what is no event.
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
			if err := v.end(); err != io.EOF { //nolint:errorlint // window gives it as it is
				return err
			}
			break
		}
	}
	line := bytes.TrimSpace(v.advance(n))
	if r.TooLong = r.TooLong || len(line) > MaxRecord; !r.TooLong {
		r.Value = slices.Clip(line)
		r.takeKey()
	}
	return nil
}

// scanner finds the end of a value by its brackets and quotes. It stops early where
// the value cannot go on, so that one that breaks off does not swallow the next.
// Whether the value is JSON is for its reader to say.
type scanner struct {
	open    []byte // brackets
	last    byte   // the last character that is no blank
	inText  bool
	escaped bool
	inLead  bool // this line has had nothing but blanks, and is not the first
	oneLine bool // the value ends in its line, or is broken

	done  bool
	fault string
}

// scan goes on in b, and returns how much of it belongs to the value.
func (s *scanner) scan(b []byte) int {
	for i, c := range b {
		if s.inText {
			s.text(c)
		} else {
			s.between(c)
		}
		if s.fault != "" {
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
		s.fault = "unterminated string: a quote is missing, or the line was truncated"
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
			s.fault = "the line ends in the middle of the value"
		}
		return
	case '"':
		s.inText = true
	case '{', '[':
		if len(s.open) == maxDepth {
			s.fault = fmt.Sprintf("the value is nested deeper than %d levels", maxDepth)
			return
		}
		if s.inLead && !s.goesOn() {
			s.fault = "the value does not end before the next one begins: a bracket is missing, or the line was truncated"
			return
		}
		s.open = append(s.open, c)
	case '}', ']':
		if s.open[len(s.open)-1] != c-2 { // as ASCII has them
			s.fault = "unmatched closing bracket"
			return
		}
		s.open = s.open[:len(s.open)-1]
		s.done = len(s.open) == 0
	}
	s.last, s.inLead = c, false
}

// goesOn reports whether an array or object can follow what was last.
func (s *scanner) goesOn() bool {
	return s.last == ':' || s.last == '[' || s.last == ',' && s.open[len(s.open)-1] == '['
}
