package samples

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// layout is the format of a table.
type layout struct {
	separator rune
	begin     int // byte offset of the header row
	names     []string
}

// The cell separators. otherSeparators also occur in text and times, so they are tried only if no
// likely one fits.
const (
	likelySeparators = "\t;|,"
	otherSeparators  = "\x1f\x01^~¦§#!$%&*=/:- "
)

// layoutOf finds the separator with which the most rows are as wide as the header row.
func layoutOf(text string) (layout, error) {
	var best layout
	maxFitting, unnamed := 0, false
	try := func(separators string) {
		for _, separator := range separators {
			if !strings.ContainsRune(text, separator) {
				continue
			}
			l, fitting, named := trySeparator(text, separator)
			if named && fitting > maxFitting {
				best, maxFitting = l, fitting
			}
			unnamed = unnamed || !named && fitting > 1
		}
	}
	first, rest, _ := strings.Cut(text, "\n")
	if said, ok := strings.CutPrefix(strings.ToLower(strings.TrimFunc(first, isBlank)), "sep="); ok && said != "" {
		text = strings.Repeat(" ", len(first)) + "\n" + rest // Excel's sep= line names the separator
		try(said)
	} else if try(likelySeparators); maxFitting == 0 && !unnamed {
		try(otherSeparators)
	}
	switch {
	case maxFitting > 0:
		return best, nil
	case unnamed:
		return best, fileError("the file is a table without a header row: add one, such as delivery_id,status,occurred_at")
	default:
		first, _, _ := strings.Cut(strings.TrimFunc(text, isBlank), "\n")
		return best, fileError("the file holds no events: it is neither JSON nor a table, and begins with %.60q", first)
	}
}

// trySeparator parses text with one separator. fitting counts the rows of the usual width,
// including the header row; named reports whether there is one.
func trySeparator(text string, separator rune) (l layout, fitting int, named bool) {
	l.separator = separator
	rows := newRows(strings.NewReader(text), separator)
	widths := map[int]int{}
	var all [][]string
	var lines []int
	for {
		row, err := rows.Read()
		if err != nil {
			break // the end
		}
		for i, cell := range row {
			row[i] = trimCell(cell)
		}
		if filled(row) > 1 && !isRuler(row) {
			widths[len(row)]++
			line, _ := rows.FieldPos(0)
			all, lines = append(all, row), append(lines, line)
		}
	}
	width, maxFilled := 0, 0 // the most common width, the first on a tie; the most cells filled in such a row
	for _, row := range all {
		if widths[len(row)] > widths[width] {
			width = len(row)
		}
	}
	for _, row := range all {
		if len(row) == width {
			maxFilled = max(maxFilled, filled(row))
		}
	}
	fitting = widths[width]
	i := slices.IndexFunc(all, func(row []string) bool {
		return len(row) == width && filled(row)*3 >= maxFilled*2 && areNames(row)
	})
	// Rows may omit their empty last cells, so the header may be wider than most.
	if above := slices.IndexFunc(all, func(row []string) bool { return len(row) == width }) - 1; above >= 0 && (i < 0 || i > above+1) &&
		len(all[above]) > width && strings.ContainsRune(likelySeparators, separator) && areNames(all[above]) {
		i = above
	}
	if i < 0 {
		return l, fitting, false
	}
	l.names = all[i]
	for range lines[i] - 1 {
		l.begin += strings.IndexByte(text[l.begin:], '\n') + 1
	}
	return l, fitting, true
}

func filled(row []string) (n int) {
	for _, cell := range row {
		if cell != "" {
			n++
		}
	}
	return n
}

// timeOrLongNumber matches what no name of a column has.
var timeOrLongNumber = regexp.MustCompile(`\d{5}|\d[-/:.]\d+[-/:.]\d|\d:\d`)

// areNames reports whether a row can be a header row. Names such as SLA_2026 or P95 look like data, so a row with such
// cells must have mostly other names, among them that of an ID or a status.
func areNames(row []string) bool {
	data := slices.DeleteFunc(slices.Clone(row), func(cell string) bool { return !isData(cell) })
	isKeyColumn := func(cell string) bool {
		return idName.MatchString(cell) && !strings.EqualFold(cell, "no") || strings.Contains(Fold(cell), "status")
	}
	return len(data) == 0 ||
		2*len(data) <= filled(row) && !slices.ContainsFunc(data, timeOrLongNumber.MatchString) && slices.ContainsFunc(row, isKeyColumn)
}

// isData reports whether a cell looks like a number or a time.
func isData(cell string) bool {
	digits, letters := 0, 0
	for _, r := range cell {
		if unicode.IsDigit(r) {
			digits++
		} else if unicode.IsLetter(r) {
			letters++
		}
	}
	return digits > letters
}

var ruler = regexp.MustCompile(`^[-+=:|\s]*$`)

// isRuler reports whether a row is a line drawn under the header.
func isRuler(row []string) bool {
	return !slices.ContainsFunc(row, func(cell string) bool { return !ruler.MatchString(cell) })
}

func separatorName(separator rune) string {
	names := map[rune]string{'\t': "tabs", ',': "commas", ';': "semicolons", ' ': "spaces", '|': "vertical bars"}
	return cmp.Or(names[separator], fmt.Sprintf("%q", separator))
}
