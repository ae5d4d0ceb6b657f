package samples

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// wrapped reads the rows of a file that is one JSON object around an array, as DBeaver, SQL Developer,
// ClickHouse, phpMyAdmin and HTTP APIs write it. The array may be larger than a record.
type wrapped struct {
	*values
	path string
	open []byte // the brackets around the array; nil once it has ended
}

// rowsAt is an array of rows in a JSON text.
type rowsAt struct {
	list  gjson.Result
	path  string
	open  string   // the brackets around it
	names []string // of the columns, if the object lists them
}

var (
	columnsName = regexp.MustCompile(`(?i)^(columns?(_?names)?|cols|fields|headers?|meta(data)?|schema|links)$`)
	statusName  = regexp.MustCompile(`(?i)status|state|상태`)
)

// findRows returns the longest array of rows in object, which may be truncated. An object with an ID or an
// operation of its own is an event, whatever it contains.
func findRows(object gjson.Result, depth int) (best rowsAt) {
	var names []string
	event, members := false, 0
	for key, v := range object.ForEach {
		found := rowsAt{}
		members++
		switch first := v.Get("0"); {
		case v.Type != gjson.JSON:
			event = event || idName.MatchString(key.Str) && !requestID.MatchString(key.Str) || key.Str == "op" || key.Str == "type" && v.Str != "table"
		case columnsName.MatchString(key.Str):
			for _, column := range v.Array() {
				if name := column.Get("name"); v.IsArray() && (name.Exists() || column.Type == gjson.String) {
					names = append(names, name.Str+column.Str)
				}
			}
		case depth == 0:
		case v.IsObject():
			event = event || !requestID.MatchString(key.Str) && slices.ContainsFunc(keysOf(v), idName.MatchString)
			found = findRows(v, depth-1)
		case first.Type == gjson.JSON:
			if found = findRows(first, depth-1); found.open != "" && !v.Get("1").Exists() {
				found.open = "[" + found.open
			} else {
				found = rowsAt{list: v}
			}
		}
		if len(found.list.Raw) > len(best.list.Raw) {
			best = found
			best.path, best.open = strings.TrimSuffix(key.Str+"."+found.path, "."), "{"+found.open
		}
	}
	if best.names == nil {
		best.names = names
	}
	// Beside other members, only its names tell an array of rows from a list within an event.
	names = slices.Concat(best.names, keysOf(best.list.Get("0")))
	for _, cell := range best.list.Get("0").Array() {
		names = append(names, cell.Str)
	}
	if !object.IsObject() || event || members > 1 && (!slices.ContainsFunc(names, statusName.MatchString) || !slices.ContainsFunc(names, idName.MatchString)) {
		return rowsAt{}
	}
	return best
}

// requestID matches the names of what describes a response and not a delivery.
var requestID = regexp.MustCompile(`(?i)request|query|job|statement|trace|page|paging|pagination|status_?code|^code$`)

func keysOf(object gjson.Result) (keys []string) {
	if object.IsObject() {
		for key := range object.ForEach {
			keys = append(keys, key.Str)
		}
	}
	return keys
}

// unwrapRows returns the source of the rows if the file is one object around them, and otherwise v.
func (r *Reader) unwrapRows(v *values, skipped int) (source, error) {
	if !v.toValue() || v.text[0] != '{' {
		return v, nil
	}
	var s scanner
	size := s.scan(v.text)
	for !s.done && s.problem == "" && size <= MaxRecord && v.more() {
		size += s.scan(v.text[size:])
	}
	text := string(v.text[:size])
	if kind := gjson.Get(text, "type").Str; s.done && (kind == "header" && skipped == 0 && strings.Contains(text, "PHPMyAdmin") || kind == "database" && skipped == 1) {
		v.advance(size) // phpMyAdmin describes the export before the table
		return r.unwrapRows(v, skipped+1)
	}
	at := findRows(gjson.Parse(text), 3)
	switch small := size <= MaxRecord; {
	case s.problem != "", at.open == "", small && !s.done:
		return v, nil
	case small && (r.KeepLists && at.list.Get("0").IsObject() || !v.endsAfter(size)):
		return v, nil
	}
	v.advance(at.list.Index + 1)
	w := &wrapped{values: v, path: at.path, open: []byte(at.open)}
	if at.list.Get("0").IsObject() {
		return w, nil
	}
	if at.names == nil { // the first row is the header
		header, err := w.read()
		if err != nil {
			return nil, err
		}
		if at.names = header.cells; !areNames(at.names) {
			return nil, fileError("the rows at %.60q have no column names before them: export them as objects, or as CSV", at.path)
		}
	}
	return newTable(&form{names: at.names, what: w.what(), rows: w}, r)
}

// endsAfter reports whether only blanks and closing brackets follow the first n bytes.
func (v *values) endsAfter(n int) bool {
	for len(bytes.Trim(v.text[n:], " \t\n]")) == 0 && len(v.text) < n+chunk {
		if !v.more() {
			return true
		}
	}
	return false
}

// next implements source.
func (w *wrapped) next(r *Record) error {
	for w.open != nil {
		w.advance(len(w.text) - len(bytes.TrimLeft(w.text, " \t\n,")))
		switch {
		case len(w.text) == 0 && w.more():
		case len(w.text) == 0:
			return w.truncated()
		case w.text[0] == '{' || w.text[0] == '[':
			w.nth++
			r.Place = placeOf(w.line, w.nth)
			if err := w.readValue(r, false); err != nil || w.lost == 0 {
				return err
			}
			if !IsText(r.Value) { // in Shift JIS, the second byte of a character can look like a backslash
				r.Fault = NotUTF8
			}
			return fileError("%s: %s", r.Place, r.Fault)
		case w.text[0] == 0:
			return fileError("line %d: %s", w.line, NotUTF8)
		case w.text[0] != ']':
			return fileError("line %d: an element of %.60q is not a row", w.line, w.path)
		default:
			s := scanner{open: append(w.open, '[')}
			for w.open = nil; !s.done; {
				if w.advance(s.scan(w.text)); s.problem != "" || !s.done && !w.more() {
					return w.truncated()
				}
			}
		}
	}
	if w.toValue() {
		return fileError("line %d: more follows the object with the rows: export one row per line, for example with jq -c '.rows[]'", w.line)
	}
	return w.end()
}

func (w *wrapped) truncated() error {
	if err := w.end(); w.err != nil && err != io.EOF { //nolint:errorlint // window does not wrap it
		return err
	}
	return fileError("the JSON object around the rows does not end properly: the file was truncated")
}

// read reads a row that is an array.
func (w *wrapped) read() (row, error) {
	var record Record
	if err := w.next(&record); err != nil {
		return row{}, err
	}
	r := row{line: record.Place.Line()}
	for _, cell := range gjson.ParseBytes(record.Value).Array() {
		r.cells = append(r.cells, trimCell(string(content(cell))))
	}
	if record.TooLong || !gjson.ValidBytes(record.Value) {
		return r, fileError("%s: the row is too long, or not valid JSON", record.Place)
	}
	return r, nil
}

func (w *wrapped) what() string { return fmt.Sprintf("a JSON object with its rows at %.60q", w.path) }

func (w *wrapped) notes() []string { return []string{"the file is " + w.what()} }
