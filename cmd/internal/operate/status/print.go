package status

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// printReport prints the verdict, the problems, the state of the deployment, and the notes.
func printReport(out *terminal.Printer, r *report, now time.Time) {
	switch n := len(r.Problems); n {
	case 0:
		out.Line("%s", verdictWithoutProblems(r.Comparison))
	case 1:
		out.Line("Found 1 problem.")
	default:
		out.Line("Found %d problems. Begin with the first, which may cause the others.", n)
	}
	out.Gap()
	shown := r.Problems[:out.Shown(len(r.Problems))]
	for _, p := range shown {
		out.Message("problem: ", terminal.Message{Text: p.Detail, Finding: p.finding, Command: p.Command, Page: p.page})
	}
	out.More(len(r.Problems) - len(shown))
	if slices.ContainsFunc(shown, func(p problem) bool { return strings.Contains(p.Command, corrections.ExportFile) }) {
		out.Gap()
		out.Line("%s", corrections.ExportNote)
	}
	out.Gap()
	rows := [][]string{{"Topics", describeTopics(r.Topics)}}
	if r.Input != nil { // else the tables are missing
		rows = append(rows, countingRows(r, now)...)
	}
	out.Table(rows)
	out.Gap()
	for _, note := range r.Notes {
		out.Message("note: ", note)
	}
}

// verdictWithoutProblems names what the last comparison, which may be nil, has found. That is no problem until
// the next run finds it too, but the counts may be wrong already.
func verdictWithoutProblems(c *lastComparison) string {
	switch {
	case c != nil && c.refusal != "":
		return "Found no problem, but the last export of the database could not be compared, because " + c.refusal + "."
	case c != nil && c.Differences > 0:
		return "Found no problem, but the last comparison with the database has " + humanize.Count(c.Differences, "difference") + "."
	case c != nil && c.Protected > 0:
		return "Found no problem, but protect keeps " + humanize.Count(c.Protected, "delivery") + " closed that the database has as live."
	}
	return "All is well."
}

func countingRows(r *report, now time.Time) [][]string {
	rows := [][]string{{"Processors", describeProcessors(r.Processors)}}
	for _, source := range r.Sources {
		rows = append(rows, []string{"Source", describeProgress(source, now)})
	}
	var rejected, types []string
	for _, e := range r.Rejected {
		rejected = append(rejected, fmt.Sprintf("%s %s in %s", humanize.Thousands(e.Count), e.Reason, e.Topic))
	}
	for _, w := range r.Warnings {
		if !slices.Contains(types, w.Type) {
			types = append(types, w.Type)
		}
	}
	rows = append(rows,
		[]string{"Input", describeProgress(*r.Input, now)},
		[]string{"Live deliveries", describeLive(*r.Live, r.unknown, r.UnknownStatuses)},
	)
	if len(r.OverruledStatuses) > 0 {
		rows = append(rows, []string{"Overruled", describeOverruled(r.OverruledStatuses)})
	}
	return append(rows,
		[]string{"Rejected events", listOrNone(rejected)},
		[]string{"Warnings", listOrNone(types)},
		[]string{"Notifications", describeNotifications(r.Notifications, now)},
		[]string{"Database", describeComparison(r.Comparison, now)},
	)
}

func describeLive(live, unknown int64, names []string) string {
	if unknown == 0 {
		return humanize.Thousands(live)
	}
	return humanize.Thousands(live) + ", of which " + humanize.Thousands(unknown) + " " + model.UnknownName + warnings.InParentheses(names)
}

func describeOverruled(all []overruledStatus) string {
	var items []string
	for _, s := range all[:min(len(all), maxPrintedOverruled)] {
		items = append(items, fmt.Sprintf("%s %q", humanize.Thousands(s.Events), s.Name))
	}
	if len(all) > len(items) {
		items = append(items, "and others")
	}
	return "unlisted statuses after an outcome: " + strings.Join(items, ", ")
}

func listOrNone(items []string) string {
	if len(items) == 0 {
		return "none"
	}
	return strings.Join(items, ", ")
}

func describeTopics(t topicsState) string {
	text := fmt.Sprintf("%d of %d exist", t.Existing, t.Existing+t.Missing)
	if t.Prefix != "" {
		text += ", with the prefix " + t.Prefix
	}
	return text
}

func describeProcessors(names []string) string {
	if names == nil {
		return "unknown"
	}
	if len(names) == 0 {
		return "none"
	}
	return fmt.Sprintf("%d running, named %s", len(names), strings.Join(names, ", "))
}

func describeProgress(t topicProgress, now time.Time) string {
	lag, newest := "unknown", "no event counted"
	if t.Lag != nil {
		lag = humanize.Thousands(*t.Lag)
	}
	if t.NewestEvent != nil {
		newest = "newest event " + humanize.Since(*t.NewestEvent, now)
	}
	return t.Topic + ": lag " + lag + ", " + newest
}

func describeNotifications(n notifications, now time.Time) string {
	if !n.Enabled {
		return "off"
	}
	text := "on"
	if len(n.Pauses) > 0 {
		text = "paused by " + strings.Join(n.Pauses, ", ")
	}
	if n.Stalled {
		text = "stalled"
	}
	if len(n.Awaited) > 0 {
		var topics []string
		for _, source := range n.Awaited {
			topics = append(topics, source.Topic)
		}
		text += ", waiting for " + strings.Join(topics, " and ")
	}
	if len(n.Doubts) > 0 {
		text += ", not all safe because of " + strings.Join(n.Doubts, " and ")
	}
	if n.InDoubt != nil && *n.InDoubt > 0 {
		text += ", " + humanize.Thousands(int64(*n.InDoubt)) + " open and in doubt"
	}
	if n.LastWritten != nil {
		text += ", last written " + humanize.Since(*n.LastWritten, now)
	}
	return text
}

func describeComparison(c *lastComparison, now time.Time) string {
	if c == nil {
		return "unknown"
	}
	if c.ComparedAt == nil {
		return "no comparison recorded"
	}
	verdict := "no differences"
	if c.Differences > 0 {
		verdict = humanize.Count(c.Differences, "difference")
	}
	if c.Repaired > 0 {
		verdict += "; " + humanize.Thousands(c.Repaired) + " repaired"
	}
	if c.LeftOut > 0 {
		verdict += "; " + humanize.Thousands(c.LeftOut) + " left out as forgotten, ended by hand, protected or final"
	}
	if len(c.NotProved) > 0 {
		verdict += "; not proved: " + strings.Join(c.NotProved, ", ")
	}
	if a := c.Attributes; a != nil && a.Differences > 0 {
		verdict += "; attributes differ in " + humanize.Count(a.Differences, "live delivery")
	}
	if a := c.Attributes; a != nil && a.Repaired > 0 {
		verdict += "; attributes repaired in " + humanize.Thousands(a.Repaired)
	}
	if c.Stalled {
		verdict += "; the export is stalled"
	}
	return "compared " + humanize.Since(*c.ComparedAt, now) + ": " + verdict
}
