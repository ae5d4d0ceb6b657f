package report

import (
	"strconv"

	"deliverystat/cmd/internal/command"
	"deliverystat/internal/spreadsheet"
	"deliverystat/internal/terminal"
	"deliverystat/operations/report"
)

// printCSV prints one line for each group, or else the total, so that a column adds up. The text goes to standard error.
func (a *answer) printCSV(p *command.Process) error {
	aside := p.NewPrinter(p.Stderr)
	aside.All = p.Out().All
	a.printHead(aside, p.Parsed)
	a.printFoot(aside)

	out, by := p.Out(), a.query.By
	header := []string{"deliveries", "arrived", "on_time", "late", "on_time_by_latest", "attempted", "first_attempt"}
	for _, outcome := range a.Outcomes {
		header = append(header, textCell(outcome))
	}
	if by == "" {
		out.Raw(spreadsheet.ByteOrderMark + spreadsheet.Line(header) + spreadsheet.Line(a.cells(&a.Total)))
		return aside.Err()
	}
	out.Raw(spreadsheet.ByteOrderMark + spreadsheet.Line(append([]string{string(by)}, header...)))
	for i := range a.Groups {
		value := a.Groups[i].Value
		if by != report.Day { // a day should become a date
			value = textCell(value)
		}
		out.Raw(spreadsheet.Line(append([]string{value}, a.cells(&a.Groups[i].Figures)...)))
	}
	return aside.Err()
}

// textCell returns the cell of a text from Kafka. The CSV may also go to a terminal.
func textCell(text string) string { return spreadsheet.Text(terminal.Escape(text)) }

func (a *answer) cells(f *report.Figures) (cells []string) {
	counts := []int64{f.Deliveries, f.Arrived, f.OnTime, f.Late, f.OnTimeByLatest, f.Attempted, f.FirstAttempt}
	for _, outcome := range a.Outcomes {
		counts = append(counts, f.Closed[outcome])
	}
	for _, n := range counts {
		cells = append(cells, strconv.FormatInt(n, 10))
	}
	return cells
}
