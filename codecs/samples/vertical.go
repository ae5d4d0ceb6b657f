package samples

import (
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
)

// vertical reads a table with one line for each cell, as psql -x, mysql -E, sqlite3 -line, ClickHouse and
// PowerShell print it. A row ends where the first name recurs.
type vertical struct {
	w         *window
	separator string
	field     *regexp.Regexp // matches a line through the separator, and captures the name
	labels    []string       // those matches, whose padding tells a name from a line of a value
	ahead     string         // the first line of the next row, if it was read
}

var (
	rowMark = regexp.MustCompile(`^([-+\x{2500}-\x{257f}]*\[ RECORD \d+ \]|\*+ \d+\. row \*+$|\* Record \d+\s*$|Row \d+:$)`)
	rowRule = regexp.MustCompile(`^[-+\x{2500}-\x{257f}]{3,}$`)
)

func isBetweenRows(line string) bool {
	return strings.TrimSpace(line) == "" || rowMark.MatchString(line) || rowRule.MatchString(line) || isRemark(line) || line == "SET"
}

// newVertical detects the form by the marks between rows, or else by names that recur in the same order.
func newVertical(w *window, head []string) *form {
	mark := slices.IndexFunc(head[:min(len(head), enoughLines)], rowMark.MatchString)
	begin := slices.IndexFunc(head[mark+1:], func(line string) bool { return !isBetweenRows(line) })
	if begin < 0 {
		return nil
	}
	begin += mark + 1
	for _, separator := range []string{"|", "│", "║", ":", "=", ",", "\t", " "} {
		v := &vertical{w: w, separator: separator, field: regexp.MustCompile(`^(?:[|│║] )? *([\pL_?][\pL\pN_.?() -]*?) *` + regexp.QuoteMeta(separator))}
		if separator == " " && mark < 0 || !v.field.MatchString(head[begin]) {
			continue
		}
		if names := v.learn(head[begin:], mark >= 0); names != nil {
			w.passLines(begin)
			return &form{names: names, what: "a table with one line for each column", rows: v}
		}
	}
	return nil
}

// learn returns the names in the first row, or nil if the lines have another form.
func (v *vertical) learn(lines []string, marked bool) (names []string) {
	spaced := v.separator == ":" || v.separator == "=" // with the space after them, no other form has these
	recurring := 0
	for _, line := range lines {
		if isBetweenRows(line) {
			continue
		}
		label, name, value := v.cut(line)
		switch {
		case marked && label == "":
		case label == "", spaced && value != "" && value[0] != ' ', !marked && !spaced && strings.Contains(value, v.separator) && !strings.HasPrefix(value, `"`):
			if !marked {
				return nil
			}
		case len(names) > 0 && label == v.labels[recurring]:
			if recurring++; marked || recurring == len(names) {
				return atLeast(names, marked)
			}
		case recurring > 0 || len(names) > maxColumns:
			return nil
		default:
			v.labels, names = append(v.labels, label), append(names, name)
		}
	}
	if !marked && !spaced {
		return nil
	}
	return atLeast(names, marked)
}

// atLeast returns names, or nil if they are too few to be evidence.
func atLeast(names []string, marked bool) []string {
	if len(names) < 2 || len(names) < 3 && !marked {
		return nil
	}
	return names
}

func (v *vertical) cut(line string) (label, name, value string) {
	m := v.field.FindStringSubmatch(line)
	if m == nil {
		return "", "", line
	}
	return strings.TrimRight(m[0], " "), m[1], line[len(m[0]):]
}

func (v *vertical) read() (row, error) {
	r, column, size := row{cells: make([]string, len(v.labels))}, -1, 0
	for size <= MaxRecord {
		line := v.ahead
		if v.ahead = ""; line == "" {
			var err error
			if line, err = v.w.readLine(); errors.Is(err, io.EOF) && column >= 0 {
				return r, nil
			} else if err != nil {
				return r, err
			}
		}
		if isBetweenRows(line) {
			continue
		}
		if size += len(line); strings.HasPrefix(line, v.separator+" ") { // a frame
			line = strings.TrimSuffix(line, v.separator)
		}
		label, _, value := v.cut(line)
		at := slices.Index(v.labels[column+1:], label)
		switch {
		case label == v.labels[0] && column >= 0:
			v.ahead = line
			return r, nil
		case at >= 0:
			if column < 0 {
				r.line = v.w.line - 1
			}
			column += at + 1
			r.cells[column] = trimCell(v.unquote(value))
		case column >= 0 && strings.Count(r.cells[column], "\n") < maxValueLines: // psql marks the line before with + or ↵
			rest := strings.TrimPrefix(strings.TrimLeft(line, " |│"), v.separator)
			r.cells[column] = strings.TrimRight(r.cells[column], " +↵") + "\n" + strings.TrimSpace(rest)
		}
	}
	return r, fileError("the row in line %d has more than %d bytes", r.line, MaxRecord)
}

// maxValueLines limits the lines that are kept of one value, each of which copies it.
const maxValueLines = 100

// unquote removes the quotes of psql -x --csv.
func (v *vertical) unquote(value string) string {
	if v.separator != "," || len(value) < 2 || value[0] != '"' || value[len(value)-1] != '"' {
		return value
	}
	return strings.ReplaceAll(value[1:len(value)-1], `""`, `"`)
}
