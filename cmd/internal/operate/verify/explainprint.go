package verify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"deliverystat/cmd/internal/command"
	"deliverystat/internal/terminal"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/inspect/audit"
)

// print prints the verdict, the steps, what the table has, and what was searched.
func (e *explanation) print(p *command.Process) {
	out := p.Out()
	out.Line("%s", e.Verdict)
	out.Run(e.Command)
	p.PrintWarnings("note: events of this delivery may be missing: ", e.Warnings)
	out.Lines("note: ", e.Notes)
	out.Gap()
	printSteps(out, e.Steps)
	out.Gap()
	out.Table(e.details())
}

// printSteps cuts the earliest steps, because the latest ones decide the status.
func printSteps(out *terminal.Printer, steps []step) {
	var rows [][]string
	for i, s := range steps {
		if s.Result == audit.Closed && s.Usual && i > 0 && steps[i-1].Record != nil {
			rows[len(rows)-1][3] += ", closed"
			continue
		}
		row := []string{"-", "-", cmp.Or(s.Status, "-"), string(s.Result), s.note()}
		if s.Record != nil {
			row[0] = s.Record.String()
		}
		if !s.OccurredAt.IsZero() {
			row[1] = format(s.OccurredAt)
		}
		if s.RawStatus != "" {
			row[2] += " (" + s.RawStatus + ")"
		}
		rows = append(rows, row)
	}
	if len(rows) == 0 {
		return
	}
	cut := len(rows) - out.Shown(len(rows))
	if cut > 0 {
		out.Line("%d earlier steps are left out, which --all shows", cut)
	}
	out.Table(append([][]string{{"RECORD", "OCCURRED", "STATUS", "RESULT", "NOTE"}}, rows[cut:]...))
}

// note returns the reason of a surprising step, and the attributes that it has changed.
func (s *step) note() string {
	var parts []string
	if s.Pending {
		parts = append(parts, "not processed yet")
	}
	switch {
	case s.Correction != nil && s.Usual:
		parts = append(parts, describeCorrection(s.Correction))
	case s.Correction != nil:
		parts = append(parts, describeCorrection(s.Correction), s.Reason)
	case s.Rejection != "" && s.Result != audit.Late:
		parts = append(parts, string(s.Rejection)+": "+s.Reason)
	case !s.Usual:
		parts = append(parts, s.Reason)
	}
	if s.changes != "" {
		parts = append(parts, attr.Describe(s.changes))
	}
	return strings.Join(parts, "; ")
}

func describeValues(values map[string]string, labels model.DimensionLabels) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		parts = append(parts, labels.Label(name)+"="+strconv.Quote(values[name]))
	}
	return strings.Join(parts, ", ")
}

// describePromise returns what decides whether a delivery is overdue or late, or "" without a promise.
func describePromise(d *delivery) string {
	if d.PromisedBy.IsZero() {
		return ""
	}
	text := "by " + format(d.PromisedBy)
	if !d.FirstPromisedBy.Equal(d.PromisedBy) {
		text += ", at first by " + format(d.FirstPromisedBy)
	}
	if d.ArrivedAt.IsZero() {
		text += "; not arrived"
	} else {
		text += "; arrived at " + format(d.ArrivedAt)
	}
	if d.InReturn {
		text += "; a return has begun"
	}
	return text
}

func (e *explanation) details() (rows [][]string) {
	add := func(label, text string) {
		if text != "" {
			rows = append(rows, []string{label, text})
		}
	}
	if d := e.Delivery; d != nil {
		add("Timeline", describeStays(d))
		add("Promise", describePromise(d))
		add("Dimensions", describeValues(d.Dimensions, e.labels))
		attributes := maps.Clone(d.Attributes)
		maps.DeleteFunc(attributes, func(_, value string) bool { return value == "" })
		add("Attributes", describeValues(attributes, nil))
	}
	if e.Ending != nil {
		add("Ending", "remembered until stream time "+format(e.Ending.Until))
	}
	if e.State != stateNotFound { // nothing agrees with nothing
		add("Check", e.Table.String())
	}
	s := &e.Searched
	table := "the table"
	if !s.WholeTable {
		table = fmt.Sprintf("partition %d of the table", s.Partition)
	}
	add("Searched", fmt.Sprintf("%s, the rejected records, and partition %d of %s from offset %d to position %d", table, s.Partition, s.Topic, s.From, s.To))
	var gaps []string
	if len(e.NotSearched) > 0 {
		gaps = append(gaps, "records of "+strings.Join(e.NotSearched, ", ")+" that the profile ignores, or that are not read yet")
	}
	if s.From > 0 {
		gaps = append(gaps, "the earlier offsets, which retention has deleted")
	}
	if !s.WholeTable {
		gaps = append(gaps, "other partitions")
	} else if e.State == stateNotFound {
		gaps = append(gaps, "other partitions; if a converter wraps the keys, specify --partition")
	}
	add("Not searched", strings.Join(gaps, "; "))
	return rows
}

// describeStays lists the start of each stay. The last stay in a status names the author of its latest correction.
func describeStays(d *delivery) string {
	correctedBy := map[string]string{}
	for _, t := range d.Timeline {
		correctedBy[t.Status] = t.CorrectedBy
	}
	parts := make([]string, len(d.Stays))
	for i, s := range slices.Backward(d.Stays) {
		parts[i] = s.Status + " " + format(s.Since)
		if by := correctedBy[s.Status]; by != "" {
			parts[i] += " (correction by " + by + ")"
			delete(correctedBy, s.Status)
		}
	}
	if d.Partial {
		return strings.Join(parts, ", ") + "; some changes of the status were not kept"
	}
	return strings.Join(parts, ", ")
}

// String returns the result of the comparison.
func (c *comparison) String() string {
	switch {
	case c.Agrees == nil:
		return fmt.Sprintf("not compared with the table at position %d, because %s", c.Position, c.NotCompared)
	case !*c.Agrees:
		return fmt.Sprintf("the table differs at position %d", c.Position)
	case c.Lacks > 0:
		return fmt.Sprintf("the table matches this partition at position %d, but lacks %d of the rejected records", c.Position, c.Lacks)
	}
	return fmt.Sprintf("the table agrees at position %d", c.Position)
}
