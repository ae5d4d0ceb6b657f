package samples

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// layout is how a table is written.
type layout struct {
	separator rune
	begin     int // bytes above the row of names
	names     []string
}

// likelySeparators and otherSeparators are what may stand between cells. The others also
// stand within texts and times, so they are tried where no likely one fits.
const (
	likelySeparators = "\t;|,"
	otherSeparators  = "\x1f\x01^~¦§#!$%&*=/:- "
)

// layoutOf finds the separator by which the most rows have as many cells as there are
// names above them.
func layoutOf(text string) (layout, error) {
	var best layout
	most, unnamed := 0, false
	try := func(separators string) {
		for _, separator := range separators {
			if !strings.ContainsRune(text, separator) {
				continue
			}
			l, fitting, named := lookAt(text, separator)
			if named && fitting > most {
				best, most = l, fitting
			}
			unnamed = unnamed || !named && fitting > 1
		}
	}
	first, rest, _ := strings.Cut(text, "\n")
	if said, ok := strings.CutPrefix(strings.ToLower(strings.TrimFunc(first, isBlank)), "sep="); ok && said != "" {
		text = strings.Repeat(" ", len(first)) + "\n" + rest // as Excel says which it is
		try(said)
	} else if try(likelySeparators); most == 0 && !unnamed {
		try(otherSeparators)
	}
	switch {
	case most > 0:
		return best, nil
	case unnamed:
		return best, fileError("the file is a table without a header row: add one, such as delivery_id,status,occurred_at")
	default:
		first, _, _ := strings.Cut(strings.TrimFunc(text, isBlank), "\n")
		return best, fileError("the file holds no events: it is neither JSON nor a table, and begins with %.60q", first)
	}
}

// lookAt reads text as a table with this separator. It returns how many rows fit the
// names, the names included.
func lookAt(text string, separator rune) (l layout, fitting int, named bool) {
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
	width, most := 0, 0 // of most rows, else of the first; the most cells that one of them fills
	for _, row := range all {
		if widths[len(row)] > widths[width] {
			width = len(row)
		}
	}
	for _, row := range all {
		if len(row) == width {
			most = max(most, filled(row))
		}
	}
	fitting = widths[width]
	i := slices.IndexFunc(all, func(row []string) bool {
		return len(row) == width && filled(row)*3 >= most*2 && !slices.ContainsFunc(row, isData)
	})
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

// isData reports whether a cell is a number or a time, which no column is named.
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

// isRuler reports whether a row is a line that was drawn below the names.
func isRuler(row []string) bool {
	return !slices.ContainsFunc(row, func(cell string) bool { return !ruler.MatchString(cell) })
}

func separatorName(separator rune) string {
	names := map[rune]string{'\t': "tabs", ',': "commas", ';': "semicolons", ' ': "spaces", '|': "vertical bars"}
	if name, ok := names[separator]; ok {
		return name
	}
	return fmt.Sprintf("%q", separator)
}
