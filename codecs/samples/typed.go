package samples

import (
	"errors"
	"io"
	"slices"
	"strings"
)

// typed reads what a person types or pastes. Each line decides its own format: JSON, a header row, or a row below
// the latest header row. So a mistyped line does not affect the next one.
type typed struct {
	reader  *Reader
	lines   *window
	header  string
	layout  layout
	current source // the records of the latest line; nil if there are no more
}

// next implements source.
func (t *typed) next(r *Record) error {
	for {
		if t.current != nil {
			if err := t.current.next(r); !errors.Is(err, io.EOF) {
				return err
			}
			t.current = nil
		}
		number := t.lines.line
		line, err := t.lines.readLine()
		if err != nil {
			return err
		}
		switch text := strings.TrimFunc(line, isBlank); {
		case text == "":
		case beginsValue([]byte(text)):
			t.current = &values{window: windowOf(t.completed(text), number), inLead: true}
		case t.takeHeader(text):
			t.reader.Typed(placeOf(number, 1), t.layout.names)
		default:
			if t.header == "" || t.readRow(line, number, r) != nil {
				*r = Record{Place: placeOf(number, 1), Value: []byte(text), Fault: "the line is neither JSON nor a row " +
					"below a header row such as delivery_id,status,occurred_at"}
			}
			return nil
		}
	}
}

func (t *typed) notes() []string { return nil }

func windowOf(text string, line int64) *window {
	return &window{text: []byte(text + "\n"), err: io.EOF, line: line}
}

// completed returns a line of JSON. If the line begins a pretty-printed value, the further lines are added, up to a
// blank one.
func (t *typed) completed(first string) string {
	if !strings.ContainsAny(first[:1], "{[") || !strings.ContainsAny(first[len(first)-1:], "{[,") {
		return first
	}
	var s scanner
	lines := []string{first}
	for size := s.scan([]byte(first)); !s.done && s.problem == "" && size <= MaxRecord; {
		line, err := t.lines.readLine()
		if err != nil || strings.TrimSpace(line) == "" {
			break // the next read returns the error again
		}
		lines = append(lines, line)
		size += s.scan([]byte("\n" + line))
	}
	return strings.Join(lines, "\n")
}

// takeHeader reports whether a line is a header row, and keeps it if so. A further header row must name a status,
// because a row without digits looks like one too.
func (t *typed) takeHeader(line string) bool {
	l, err := layoutOf(line)
	if err != nil || !strings.ContainsRune(likelySeparators, l.separator) {
		return false
	}
	if t.header != "" && !slices.ContainsFunc(l.names, statusName.MatchString) {
		return false
	}
	t.header, t.layout = line, l
	return true
}

func (t *typed) readRow(line string, number int64, r *Record) error {
	f, err := newDelimited(windowOf(t.header+"\n"+line, number-1), t.layout)
	if err != nil {
		return err
	}
	rows, err := newTable(f, t.reader)
	if err != nil {
		return err
	}
	return rows.next(r)
}
