package flow

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/desk"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
	"deliverystat/model"
)

// report is a response of /v1/flow.
type report struct {
	group

	From     *time.Time      `json:"from"`
	To       *time.Time      `json:"to"`
	Groups   []group         `json:"groups"`
	Warnings []model.Warning `json:"warnings"`
	AsOf     struct {
		EventTime *time.Time `json:"event_time"`
		Stale     bool       `json:"stale"`
		Rejected  int64      `json:"rejected_events"`
	} `json:"as_of"`
}

type group struct {
	// A group has only the dimension of --by.
	Region  string `json:"region"`
	Service string `json:"service"`
	Store   string `json:"store_id"`

	Statuses []step `json:"statuses"`
	Partial  int64  `json:"partial_deliveries"`
}

// step is the flow through one status.
type step struct {
	Status   string `json:"status"`
	AtStart  *int64 `json:"at_start"` // nil for a terminal status
	Entered  int64  `json:"entered"`
	Left     int64  `json:"left"`
	AtEnd    int64  `json:"at_end"`
	Measured int64  `json:"measured_stays"`
	Median   int64  `json:"median_seconds"`
	P90      int64  `json:"p90_seconds"`
	Mark     string `json:"mark"`
	Usual    int64  `json:"usual_seconds"`
}

// severity orders the marks.
func (s step) severity() int {
	return slices.Index([]string{model.Slow.String(), model.Stalled.String()}, s.Mark)
}

// verdict returns the mark with what it is based on, or "".
func (s step) verdict() string {
	if s.Mark == "" {
		return ""
	}
	return s.Mark + ", usually " + desk.DurationText(&s.Usual)
}

func (s step) isTerminal() bool { return s.AtStart == nil }

func (s step) isEmpty() bool { return s.Entered == 0 && s.Left == 0 && s.AtEnd == 0 }

func (s step) growth() int64 {
	if s.isTerminal() {
		return 0
	}
	return s.AtEnd - *s.AtStart
}

func (r *report) print(p *command.Process, by string, labels model.DimensionLabels) {
	out := p.Out()
	out.Line("%s", r.headline(out))
	if r.AsOf.Stale {
		out.Line("The flow is stale: recent events may be missing.")
	}
	p.PrintWarnings("", r.Warnings)
	if r.AsOf.Rejected > 0 {
		out.Line("note: the flow lacks %s", humanize.Count(r.AsOf.Rejected, "rejected event"))
	}
	if r.Partial > 0 {
		out.Line("note: deliveries whose earlier stays may be missing: %s", humanize.Thousands(r.Partial))
	}
	rows := [][]string{header("STATUS")}
	for _, s := range r.Statuses {
		if !s.isEmpty() {
			rows = append(rows, s.cells(s.Status))
		}
	}
	if len(rows) == 1 {
		return
	}
	out.Gap()
	out.Numbers(rows)
	for rank, s := range r.Statuses {
		if by != "" && !s.isEmpty() {
			r.printGroups(out, rank, strings.ToUpper(labels.Label(by)))
		}
	}
}

func (r *report) headline(out *terminal.Printer) string {
	if r.From == nil || r.AsOf.EventTime == nil {
		return "No event has been counted."
	}
	period := "Since " + out.Minute(*r.From)
	if r.To != nil {
		period = "From " + out.Minute(*r.From) + " to " + out.Minute(*r.To)
	}
	beforeData := slices.ContainsFunc(r.Warnings, func(w model.Warning) bool { return w.Type == warnings.BeforeData })
	if r.Partial > 0 || beforeData { // the figures at the start may be too low
		return period + ", the growth is unknown, because earlier stays may be missing."
	}
	most := slices.MaxFunc(r.Statuses, func(a, b step) int { return cmp.Compare(a.growth(), b.growth()) })
	if most.growth() <= 0 {
		return period + ", no live status has grown."
	}
	return period + ", " + most.Status + " has grown most: from " + humanize.Thousands(*most.AtStart) + " to " + humanize.Thousands(most.AtEnd) + "."
}

// printGroups prints the groups that have deliveries in one status: the marked ones first, and then the slowest.
func (r *report) printGroups(out *terminal.Printer, rank int, label string) {
	groups := slices.DeleteFunc(slices.Clone(r.Groups), func(g group) bool { return g.Statuses[rank].isEmpty() })
	slices.SortStableFunc(groups, func(a, b group) int {
		x, y := a.Statuses[rank], b.Statuses[rank]
		return cmp.Or(cmp.Compare(y.severity(), x.severity()), cmp.Compare(y.Median, x.Median), cmp.Compare(y.Entered, x.Entered))
	})
	shown := out.Shown(len(groups))
	rows := [][]string{header(r.Statuses[rank].Status + " BY " + label)}
	for _, g := range groups[:shown] {
		rows = append(rows, g.Statuses[rank].cells(cmp.Or(g.Region, g.Service, g.Store, "(none)")))
	}
	if len(groups) > 0 && groups[0].Statuses[rank].Mark != "" {
		rows[0] = append(rows[0], "MARK")
		for i, g := range groups[:shown] {
			rows[i+1] = append(rows[i+1], g.Statuses[rank].verdict())
		}
	}
	if r.Statuses[rank].isTerminal() {
		for i, row := range rows {
			rows[i] = []string{row[0], row[enteredColumn]}
		}
	}
	out.Gap()
	out.Numbers(rows)
	out.More(len(groups) - shown)
}

const enteredColumn = 2

func header(first string) []string {
	return []string{first, "AT START", "ENTERED", "LEFT", "AT END", "MEASURED", "MEDIAN", "P90"}
}

func (s step) cells(name string) []string {
	if s.isTerminal() {
		return []string{name, "", humanize.Thousands(s.Entered), "", "", "", "", ""}
	}
	row := []string{name}
	for _, n := range []int64{*s.AtStart, s.Entered, s.Left, s.AtEnd, s.Measured} {
		row = append(row, humanize.Thousands(n))
	}
	if s.Measured == 0 {
		return append(row, "-", "-")
	}
	return append(row, desk.DurationText(&s.Median), desk.DurationText(&s.P90))
}
