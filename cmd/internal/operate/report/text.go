package report

import (
	"cmp"
	"fmt"
	"strings"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
	"deliverystat/operations/report"
)

func (a *answer) printText(p *command.Process) {
	out := p.Out()
	a.printHead(out, p.Parsed)
	out.Gap()
	a.printTable(out)
	out.Gap()
	a.printFoot(out)
}

// printHead prints the answer, and the reasons to doubt it.
func (a *answer) printHead(out *terminal.Printer, parsed *config.Parsed) {
	out.Line("%s", a.headline())
	a.doubts.Print(out, parsed)
	command.PrintWarnings(out, "", a.warnings)
}

func (a *answer) headline() string {
	total := &a.Total
	deliveries := humanize.Thousands(total.Deliveries) + " deliveries"
	if total.Deliveries == 1 {
		deliveries = "1 delivery"
	}
	var filters []string
	for _, f := range a.query.Where {
		filters = append(filters, a.labels.Label(string(f.Field))+"="+f.Value)
	}
	if len(filters) > 0 {
		deliveries += " with " + strings.Join(filters, " and ")
	}
	text := fmt.Sprintf("%s, %s closed.", a.query.Period, deliveries)
	switch {
	case total.Promised() > 0:
		text += " " + percent(total.OnTime, total.Promised()) + " arrived on time."
	case total.Arrived > 0:
		text += " No arrival has a promised time to compare with."
	}
	return text
}

func (a *answer) printFoot(out *terminal.Printer) {
	text := "Failed attempts: " + strings.Join(a.query.Failed, ", ") + "."
	if len(a.query.Failed) == 0 {
		text = "No status is known as a failed attempt: name yours with --failed."
	}
	if a.mayChange {
		text += " Delayed events can still change these figures."
	}
	out.Line("%s", text)
}

// column is a column of figures in the table.
type column struct {
	title string
	cell  func(*report.Figures) string
}

// columns leaves out the outcomes that no delivery has.
func (a *answer) columns() []column {
	columns := []column{
		{"DELIVERIES", func(f *report.Figures) string { return humanize.Thousands(f.Deliveries) }},
		{"ARRIVED", func(f *report.Figures) string { return humanize.Thousands(f.Arrived) }},
		{"ON TIME", func(f *report.Figures) string { return percent(f.OnTime, f.Promised()) }},
		{"BY LATEST PROMISE", func(f *report.Figures) string { return percent(f.OnTimeByLatest, f.Promised()) }},
		{"PROMISED", func(f *report.Figures) string { return percent(f.Promised(), f.Arrived) }},
	}
	if len(a.query.Failed) > 0 { // the rate would always be 100%
		columns = append(columns, column{"FIRST ATTEMPT", func(f *report.Figures) string { return percent(f.FirstAttempt, f.Attempted) }})
	}
	for _, outcome := range a.Outcomes {
		if a.Total.Closed[outcome] > 0 {
			columns = append(columns, column{outcome, func(f *report.Figures) string { return humanize.Thousands(f.Closed[outcome]) }})
		}
	}
	return columns
}

// printTable prints the groups, and then the total.
func (a *answer) printTable(out *terminal.Printer) {
	if a.Total.Deliveries == 0 {
		return
	}
	columns := a.columns()
	rows := [][]string{{strings.ToUpper(a.labels.Label(string(a.query.By)))}}
	for _, c := range columns {
		rows[0] = append(rows[0], c.title)
	}
	addRow := func(name string, figures *report.Figures) {
		row := []string{name}
		for _, c := range columns {
			row = append(row, c.cell(figures))
		}
		rows = append(rows, row)
	}
	shown := out.Shown(len(a.Groups))
	if a.query.By == report.Day { // the first half of a month is no answer
		shown = len(a.Groups)
	}
	for i := range shown {
		addRow(cmp.Or(a.Groups[i].Value, "(none)"), &a.Groups[i].Figures)
	}
	addRow("(all)", &a.Total)
	out.Numbers(rows)
	out.More(len(a.Groups) - shown)
}

// percent rounds a half up, as SQL does.
func percent(part, whole int64) string {
	if whole == 0 {
		return "-"
	}
	tenths := (2000*part + whole) / (2 * whole)
	return fmt.Sprintf("%d.%d%%", tenths/10, tenths%10)
}
