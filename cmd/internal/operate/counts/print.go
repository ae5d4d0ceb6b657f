package counts

import (
	"cmp"
	"slices"
	"strings"

	"deliverystat/cmd/internal/command"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
)

func (c *Command) print(p *command.Process, r *report) {
	out := p.Out()
	if c.WantsJSON() {
		out.JSON(r)
		return
	}
	if c.Watch {
		out.Restart()
	}
	out.Line("%s", c.headline(out, r))
	r.Doubts.Print(out, p.Parsed)
	out.Gap()
	if c.By == "" {
		printStatuses(out, r)
	} else {
		printGroups(out, r, c.labels.Label(c.By))
	}
	out.Gap()
	out.Line("For stuck and overdue deliveries, ask the API: %s", c.request("stuck", "promises"))
}

func (c *Command) headline(out *terminal.Printer, r *report) string {
	text := humanize.Thousands(r.Live) + " live deliveries"
	if r.Live == 1 {
		text = "1 live delivery"
	}
	if name, value, filtered := strings.Cut(c.Where, "="); filtered {
		text += " with " + c.labels.Label(name) + "=" + value
	}
	text += ", and " + humanize.Thousands(r.allClosed()) + " closed"
	if r.ClosedSince != nil {
		text += " since " + out.Minute(*r.ClosedSince)
	}
	return text + "."
}

func printStatuses(out *terminal.Printer, r *report) {
	rows := [][]string{{"STATUS", "LIVE", "CLOSED"}}
	for _, status := range r.statuses.live {
		rows = append(rows, []string{status, humanize.Thousands(r.Counts[status]), ""})
	}
	for _, status := range r.statuses.closed {
		rows = append(rows, []string{status, "", humanize.Thousands(r.Closed[status])})
	}
	out.Numbers(rows)
}

// printGroups prints the live and then the closed deliveries, without the statuses that no delivery has.
func printGroups(out *terminal.Printer, r *report, label string) {
	groups := r.Groups[:out.Shown(len(r.Groups))]
	printTable := func(total string, statuses []string, countsOf func(*tally) (int64, map[string]int64)) {
		_, all := countsOf(&r.tally)
		statuses = slices.DeleteFunc(slices.Clone(statuses), func(status string) bool { return all[status] == 0 })
		if len(statuses) == 0 {
			return
		}
		rows := [][]string{append([]string{strings.ToUpper(label), total}, statuses...)}
		for _, g := range groups {
			sum, counts := countsOf(&g.tally)
			row := []string{cmp.Or(g.value, "(none)"), humanize.Thousands(sum)}
			for _, status := range statuses {
				row = append(row, humanize.Thousands(counts[status]))
			}
			rows = append(rows, row)
		}
		out.Gap()
		out.Numbers(rows)
		out.More(len(r.Groups) - len(groups))
	}
	printTable("LIVE", r.statuses.live, func(t *tally) (int64, map[string]int64) { return t.Live, t.Counts })
	printTable("CLOSED", r.statuses.closed, func(t *tally) (int64, map[string]int64) { return t.allClosed(), t.Closed })
}
