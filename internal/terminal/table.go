package terminal

import (
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
)

const columnGap = "  "

// Table prints rows of equal length in aligned columns. If they are too wide for the terminal, the widest cells wrap.
func (p *Printer) Table(rows [][]string) {
	rows = p.escaped(rows)
	widths := widthsOf(rows)
	for p.columns > 0 && totalWidth(widths) > p.columns && slices.Max(widths) > minWidth {
		widths[slices.Index(widths, slices.Max(widths))]--
	}
	p.render(rows, widths, text.AlignLeft)
}

// List is Table for a header and a list of any length, which it cuts.
func (p *Printer) List(header []string, rows [][]string) {
	shown := p.Shown(len(rows))
	p.Table(append([][]string{header}, rows[:shown]...))
	p.More(len(rows) - shown)
}

// Numbers is Table for a column of names and columns of numbers. The columns that do not fit the terminal continue in
// a further table, because a wrapped number is unreadable.
func (p *Printer) Numbers(rows [][]string) {
	rows = p.escaped(rows)
	widths := widthsOf(rows)
	if p.columns > 0 {
		widths[0] = min(widths[0], max(minWidth, p.columns/2))
	}
	for from := 1; from < len(widths); {
		to := from + 1
		for to < len(widths) && (p.columns == 0 || totalWidth(namesAnd(widths, from, to+1)) <= p.columns) {
			to++
		}
		part := make([][]string, len(rows))
		for i, row := range rows {
			part[i] = namesAnd(row, from, to)
		}
		if from > 1 {
			p.Gap()
		}
		p.render(part, namesAnd(widths, from, to), text.AlignRight)
		from = to
	}
}

// namesAnd returns the first column and a range of the others.
func namesAnd[T any](row []T, from, to int) []T { return slices.Concat(row[:1], row[from:to]) }

// render aligns the first column left, and the others as given.
func (p *Printer) render(rows [][]string, widths []int, align text.Align) {
	if len(rows) == 0 {
		return
	}
	t := table.NewWriter()
	t.SetStyle(table.Style{Box: table.BoxStyle{MiddleVertical: columnGap}, Options: table.Options{SeparateColumns: true}})
	t.SuppressTrailingSpaces()
	configs := make([]table.ColumnConfig, len(widths))
	for i, width := range widths {
		configs[i] = table.ColumnConfig{Number: i + 1, Align: align, WidthMax: width, WidthMaxEnforcer: text.WrapSoft}
	}
	configs[0].Align = text.AlignLeft
	t.SetColumnConfigs(configs)
	for _, row := range rows {
		cells := make(table.Row, len(row))
		for i, cell := range row {
			cells[i] = cell
		}
		t.AppendRow(cells)
	}
	p.Raw(strings.TrimRight(t.Render(), "\n") + "\n")
}

func (p *Printer) escaped(rows [][]string) [][]string {
	out := make([][]string, len(rows))
	for i, row := range rows {
		for _, cell := range row {
			out[i] = append(out[i], Escape(p.inZone(cell)))
		}
	}
	return out
}

// widthsOf returns the width of the widest cell of each column.
func widthsOf(rows [][]string) (widths []int) {
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], Width(cell))
		}
	}
	return widths
}

func totalWidth(widths []int) int {
	total := len(columnGap) * (len(widths) - 1)
	for _, width := range widths {
		total += width
	}
	return total
}
