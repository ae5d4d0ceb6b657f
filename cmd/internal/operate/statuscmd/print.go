package statuscmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/base/command"
	"deliverystat/internal/text/plural"
)

func printReport(p *command.Process, r *report, now time.Time) {
	rows := [][]string{{"Topics", describeTopics(r.Topics)}}
	if r.Input != nil { // else the tables are missing
		rows = append(rows, countingRows(r, now)...)
	}
	p.PrintTable(rows)
	p.Printf("\n")
	for _, note := range r.Notes {
		p.Printf("note: %s\n", note)
	}
	for _, problem := range r.Problems {
		p.Printf("problem: %s\n    run: %s\n", problem.Detail, problem.Command)
	}
	if slices.ContainsFunc(r.Problems, func(p problem) bool { return strings.Contains(p.Command, exportFile) }) {
		p.Printf("\n%s is a current export of your database, as in docs/how-to/compare-with-the-database.md.\n", exportFile)
	}
	if r.OK {
		p.Printf("All is well.\n")
	}
}

func countingRows(r *report, now time.Time) [][]string {
	rows := [][]string{{"Processors", describeProcessors(r.Processors)}}
	for _, source := range r.Sources {
		rows = append(rows, []string{"Source", describeProgress(source, now)})
	}
	var rejected, types []string
	for _, e := range r.Rejected {
		rejected = append(rejected, fmt.Sprintf("%s %s in %s", plural.Thousands(e.Count), e.Reason, e.Topic))
	}
	for _, w := range r.Warnings {
		if !slices.Contains(types, w.Type) {
			types = append(types, w.Type)
		}
	}
	return append(rows,
		[]string{"Input", describeProgress(*r.Input, now)},
		[]string{"Live deliveries", plural.Thousands(*r.Live)},
		[]string{"Rejected events", listOrNone(rejected)},
		[]string{"Warnings", listOrNone(types)},
		[]string{"Notifications", describeNotifications(r.Notifications, now)},
		[]string{"Database", describeComparison(r.Comparison, now)},
	)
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
		lag = plural.Thousands(*t.Lag)
	}
	if t.NewestEvent != nil {
		newest = "newest event " + ago(*t.NewestEvent, now)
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
	if len(n.Doubts) > 0 {
		text += ", not all safe because of " + strings.Join(n.Doubts, " and ")
	}
	if n.InDoubt != nil && *n.InDoubt > 0 {
		text += ", " + plural.Thousands(int64(*n.InDoubt)) + " open and in doubt"
	}
	if n.LastWritten != nil {
		text += ", last written " + ago(*n.LastWritten, now)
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
		verdict = plural.Count(c.Differences, "difference")
	}
	if c.Repaired > 0 {
		verdict += "; " + plural.Thousands(c.Repaired) + " repaired"
	}
	if c.LeftOut > 0 {
		verdict += "; " + plural.Thousands(c.LeftOut) + " left out as forgotten, ended by hand, or final"
	}
	if len(c.NotProved) > 0 {
		verdict += "; not proved: " + strings.Join(c.NotProved, ", ")
	}
	if a := c.Attributes; a != nil && a.Differences > 0 {
		verdict += "; attributes differ in " + plural.Count(a.Differences, "live delivery")
	}
	if a := c.Attributes; a != nil && a.Repaired > 0 {
		verdict += "; attributes repaired in " + plural.Thousands(a.Repaired)
	}
	if c.Stalled {
		verdict += "; the export is stalled"
	}
	return "compared " + ago(*c.ComparedAt, now) + ": " + verdict
}

// ago rounds down to the largest unit of which there are two.
func ago(at, now time.Time) string {
	const day = 24 * time.Hour
	switch age := now.Sub(at); {
	case age < -time.Minute:
		return "at " + at.Format(time.RFC3339) + ", in the future"
	case age < 2*time.Minute:
		return fmt.Sprintf("%d s ago", max(0, age/time.Second))
	case age < 2*time.Hour:
		return fmt.Sprintf("%d min ago", age/time.Minute)
	case age < 2*day:
		return fmt.Sprintf("%d h ago", age/time.Hour)
	default:
		return fmt.Sprintf("%d days ago", age/day)
	}
}
