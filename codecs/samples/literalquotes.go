package samples

import (
	"bufio"
	"bytes"
)

// literalQuotes reads the tab-separated output of mysql and the unaligned output of psql, which
// never quote a cell, beside the files of spreadsheets, which do. It quotes a cell such as
// `"Best" shop`, which a CSV reader would otherwise continue into the following rows.
type literalQuotes struct {
	from      *bufio.Reader
	separator byte
	inQuotes  bool // a quoted cell continues from the previous line
	pending   []byte
	err       error
}

// Read implements io.Reader.
func (q *literalQuotes) Read(p []byte) (int, error) {
	if len(q.pending) == 0 && q.err == nil {
		if q.pending, q.err = q.from.ReadBytes('\n'); bytes.IndexByte(q.pending, '"') >= 0 {
			q.pending = q.requote(q.pending)
		}
	}
	if len(q.pending) == 0 {
		return 0, q.err
	}
	n := copy(p, q.pending)
	q.pending = q.pending[n:]
	return n, nil
}

func (q *literalQuotes) requote(line []byte) (out []byte) {
	ends := string([]byte{q.separator, '\n'})
	for len(line) > 0 {
		end := bytes.IndexAny(line, ends)
		if end < 0 {
			end = len(line)
		}
		if continued := q.inQuotes; continued || line[0] == '"' {
			closing := closingQuote(line, continued)
			switch q.inQuotes = closing < 0; {
			case q.inQuotes:
				return append(out, line...)
			case continued || closing+1 == len(line) || line[closing+1] == q.separator || line[closing+1] == '\n':
				end = closing + 1
			default:
				out = append(append(append(out, '"'), bytes.ReplaceAll(line[:end], []byte(`"`), []byte(`""`))...), '"')
				line, end = line[end:], 0
			}
		}
		end = min(end+1, len(line))
		out, line = append(out, line[:end]...), line[end:]
	}
	return out
}

// closingQuote returns the index of the quote that ends a cell, or -1.
func closingQuote(line []byte, continued bool) int {
	for i := 0; i < len(line); i++ {
		if line[i] != '"' || i == 0 && !continued { // the second opens the cell
			continue
		}
		if i++; i == len(line) || line[i] != '"' {
			return i - 1
		}
	}
	return -1
}
