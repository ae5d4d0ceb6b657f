package reconcile

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"deliverystat/codecs"
	"deliverystat/internal/text/plural"
)

// maxListed is how many differences the text report lists.
const maxListed = 100

// writeList prints the differences that affect a served count, beginning with those that a person must check.
func (r *Report) writeList(w io.Writer) error {
	var suspect, open, settled []*Difference
	for i := range r.Differences {
		switch d := &r.Differences[i]; {
		case d.uncounted:
		case d.Corrected || d.intended:
			settled = append(settled, d)
		case d.batchAt != 0:
			suspect = append(suspect, d)
		default:
			open = append(open, d)
		}
	}
	all := slices.Concat(suspect, open, settled)
	if len(all) == 0 {
		return nil
	}
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0) // fails only where b does
	_, _ = fmt.Fprintln(table, "DELIVERY\tDIFFERENCE\tEXPORT\tDELIVERYSTAT\tCAUSE")
	for _, d := range all[:min(len(all), maxListed)] {
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n",
			d.ID, d.kind.name(), cmp.Or(d.exportStatus, "-"), cmp.Or(d.tableStatus, "-"), d.describeCause())
	}
	_ = table.Flush()
	printCount(&b, "and %d more, which --output=csv lists\n", len(all)-maxListed)
	_, err := fmt.Fprintln(w, b.String())
	return err
}

func (d *Difference) describeCause() string {
	text := d.Cause
	if d.detail() != "" {
		text += " (" + codecs.Printable(d.detail()) + ")"
	}
	if d.Corrected {
		text += ", corrected"
	}
	if d.left != "" {
		text += ", left: " + string(d.left)
	}
	return text
}

// writeSummary prints everything but the list of differences. The result comes last, where a terminal shows it.
func (r *Report) writeSummary(w io.Writer) error {
	var b strings.Builder
	fmt.Fprintf(&b, "export as of %s, deliverystat at position %s\n", r.AsOf, r.Position)
	if len(r.Aliases) > 0 {
		fmt.Fprintf(&b, "aliases applied to the export and the events alike, so check them yourself: %s\n",
			describeAliases(r.Aliases))
	}
	for _, note := range r.Notes {
		fmt.Fprintf(&b, "note: %s\n", note)
	}
	r.Attributes.print(&b)
	r.printCounts(&b)
	r.printDifferences(&b)
	printCount(&b, "%d may have changed after the export's query began, and are left to the next run\n", r.TooRecent)
	printCount(&b, "%d closed rows not compared, because they may have ended too long ago for deliverystat to know\n",
		r.NotCompared-r.undated)
	printCount(&b, "%d closed rows not compared, because deliverystat lacks them and the export has no closing time: "+
		"add the column closed_at\n", r.undated)
	if len(r.NotProved) > 0 {
		fmt.Fprintf(&b, "not proved by this export: %s\n", strings.Join(r.NotProved, "; "))
	}
	r.printCorrections(&b)
	_, err := io.WriteString(w, b.String())
	return err
}

// printCounts prints the counts without the differences that are in no served count.
func (r *Report) printCounts(b *strings.Builder) {
	exported := map[string]int{}
	stored := map[string]int{}
	for i := range r.Differences {
		if d := &r.Differences[i]; d.uncounted {
			exported[d.exportStatus]++
			stored[d.tableStatus]++
		}
	}
	table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0) // fails only where b does
	_, _ = fmt.Fprintln(table, "\nSTATUS\tEXPORT\tDELIVERYSTAT\tMOVED\tDIFFERENCE")
	for _, c := range r.Counts {
		c.add(missing, -exported[c.Status], -stored[c.Status])
		_, _ = fmt.Fprintf(table, "%s\t%d\t%d\t%s\t%s\n", c.Status, c.Export, c.Table, signed(c.Moved), signed(c.Difference))
	}
	_ = table.Flush()
	if slices.ContainsFunc(r.Counts, func(c Count) bool { return c.Moved != 0 }) {
		b.WriteString("MOVED: status changes after the export, which are no differences.\n")
	}
}

func (r *Report) printDifferences(b *strings.Builder) {
	var counted int
	kinds := map[verdict]int{}
	causes := map[string]int{}
	for i := range r.Differences {
		if d := &r.Differences[i]; !d.uncounted && d.left != leftFinal {
			counted++
			kinds[d.kind]++
			causes[d.Cause]++
		}
	}
	fmt.Fprintf(b, "\n%d equal, %d moved after the export, %d different", r.Equal, r.Moved, counted)
	separator := ":"
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		fmt.Fprintf(b, "%s %d %s", separator, kinds[kind], kind.phrase())
		separator = ","
	}
	b.WriteString("\n")
	for _, cause := range slices.Sorted(maps.Keys(causes)) {
		fmt.Fprintf(b, "  %d %s: %s\n", causes[cause], cause, advice(cause))
	}
	if counted > 0 {
		b.WriteString("  deliverystat explain DELIVERY shows the events of a delivery, and what each has changed\n")
	}
	overruled := r.having(func(d *Difference) bool { return d.left == leftFinal })
	if !r.Applied { // otherwise printCorrections has them
		printCount(b, "%d left out: "+leftFinal.advice()+"\n", overruled)
	}
	printCount(b, "%d older closings differ too, but the board and the API no longer count closings of that age; --output=csv lists them\n",
		len(r.Differences)-counted-overruled)
}

func (v verdict) phrase() string {
	return map[verdict]string{
		missing:         "missing in deliverystat",
		liveOnlyHere:    "live only in deliverystat",
		closedOnlyHere:  "closed only in deliverystat",
		otherStatus:     "in another status",
		otherClosing:    "with another closing time",
		otherAttributes: "with other attributes",
		otherSchedule:   "with another promised or start time",
		otherSince:      "with another start of their status",
	}[v]
}

// printCorrections prints what the run has corrected, and what it has left.
func (r *Report) printCorrections(b *strings.Builder) {
	if !r.Applied {
		return
	}
	left := map[reason]int{}
	for i := range r.Differences {
		if why := r.Differences[i].left; why != "" {
			left[why]++
		}
	}
	for _, why := range slices.Sorted(maps.Keys(left)) {
		fmt.Fprintf(b, "left %d (%s): %s\n", left[why], why, why.advice())
	}
	printCount(b, "%d kept live, which were about to be abandoned\n", r.KeptLive)
	revived := r.having(func(d *Difference) bool { return d.Corrected && d.Cause == causeAbandoned })
	if r.keptFor > 0 && r.KeptLive+revived > 0 {
		fmt.Fprintf(b, "silent deliveries stay live for at least %v after the export; without an event, they are abandoned later\n", r.keptFor)
	}
	corrected := r.having(func(d *Difference) bool { return d.Corrected })
	older := r.having(func(d *Difference) bool { return d.Corrected && d.uncounted })
	printCount(b, "%d of the older closings corrected\n", older)
	fmt.Fprintf(b, "%d corrected, %d remaining", corrected-older, r.Remaining())
	printCount(b, ", %d left out on purpose", len(r.Differences)-corrected-r.Remaining())
	b.WriteString("\n")
}

// printCount prints a number if it is positive.
func printCount(b *strings.Builder, format string, n int) {
	if n > 0 {
		fmt.Fprintf(b, format, n)
	}
}

func describeAliases(all []Alias) string {
	var parts []string
	for _, a := range all {
		parts = append(parts, fmt.Sprintf("%q as %s in %s", a.Name, a.Status, plural.Count(a.Rows, "row")))
	}
	return strings.Join(parts, ", ")
}

func signed(n int) string {
	if n == 0 {
		return "0"
	}
	return fmt.Sprintf("%+d", n)
}
