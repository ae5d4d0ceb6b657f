package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"deliverystat/internal/humanize"
	"deliverystat/internal/plaintext"
	"deliverystat/internal/terminal"
)

const (
	// maxListed bounds the log of a job whose export is wrong. --all lifts it.
	maxListed = 100
	// pageLength is how many differences are aligned together, so that a list of any length needs little memory.
	pageLength = 1000
)

// printText prints the verdict, the differences by cause, the list of them if withList, and the figures behind them.
func (r *Report) printText(out *terminal.Printer, s Sequel, withList bool) {
	r.printVerdict(out, s)
	out.Gap()
	r.printDifferences(out)
	r.printCorrections(out)
	printCount(out, "%d may have changed after the export's query began, and are left to the next run", r.TooRecent)
	printCount(out, "%d closed rows not compared, because they may have ended too long ago for deliverystat to know",
		r.NotCompared-r.undated)
	printCount(out, "%d closed rows not compared, because deliverystat lacks them and the export has no closing time: "+
		"add the column closed_at", r.undated)
	if len(r.NotProved) > 0 {
		out.Line("not proved by this export: %s", strings.Join(r.NotProved, "; "))
	}
	if withList {
		out.Gap()
		r.printList(out)
	}
	out.Gap()
	r.printCounts(out)
	out.Gap()
	r.Attributes.print(out)
	out.Gap()
	if len(r.Aliases) > 0 {
		out.Line("aliases applied to the export and the events alike, so check them yourself: %s", describeAliases(r.Aliases))
	}
	out.Lines("note: ", r.Notes)
	out.Line("export as of %s, deliverystat at position %s", r.AsOf, r.Position)
}

// printList prints the differences that affect a served count, beginning with those that a person must check.
func (r *Report) printList(out *terminal.Printer) {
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
	shown := out.Shown(len(all))
	if !out.All {
		shown = min(shown, maxListed)
	}
	for page := range slices.Chunk(all[:shown], pageLength) {
		rows := [][]string{{"DELIVERY", "DIFFERENCE", "EXPORT", "DELIVERYSTAT", "CAUSE"}}
		for _, d := range page {
			rows = append(rows, []string{d.ID, d.kind.name(), cmp.Or(d.exportStatus, "-"), cmp.Or(d.tableStatus, "-"), d.describeCause()})
		}
		out.Table(rows)
	}
	out.More(len(all) - shown)
}

func (d *Difference) describeCause() string {
	text := d.Cause
	if d.detail() != "" {
		text += " (" + plaintext.Printable(d.detail()) + ")"
	}
	if d.Corrected {
		text += ", corrected"
	}
	if d.left != "" {
		text += ", left: " + string(d.left)
	}
	return text
}

// printCounts prints the counts without the differences that are in no served count.
func (r *Report) printCounts(out *terminal.Printer) {
	exported := map[string]int{}
	stored := map[string]int{}
	for i := range r.Differences {
		if d := &r.Differences[i]; d.uncounted {
			exported[d.exportStatus]++
			stored[d.tableStatus]++
		}
	}
	rows := [][]string{{"STATUS", "EXPORT", "DELIVERYSTAT", "MOVED", "DIFFERENCE"}}
	for _, c := range r.Counts {
		c.add(missing, -exported[c.Status], -stored[c.Status])
		rows = append(rows, []string{c.Status, strconv.Itoa(c.Export), strconv.Itoa(c.Table), signed(c.Moved), signed(c.Difference)})
	}
	if r.having(func(d *Difference) bool { return d.Corrected }) > 0 {
		out.Line("Before the corrections:")
	}
	out.Numbers(rows)
	if slices.ContainsFunc(r.Counts, func(c Count) bool { return c.Moved != 0 }) {
		out.Line("MOVED: status changes after the export, which are no differences.")
	}
}

func (r *Report) printDifferences(out *terminal.Printer) {
	var counted int
	kinds := map[verdict]int{}
	causes := map[string]int{}
	for i := range r.Differences {
		if d := &r.Differences[i]; !d.uncounted && !d.left.isOverruled() {
			counted++
			kinds[d.kind]++
			causes[d.Cause]++
		}
	}
	var byKind []string
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		byKind = append(byKind, fmt.Sprintf("%d %s", kinds[kind], kind.phrase()))
	}
	out.Line("%d equal, %d moved after the export, %d different%s", r.Equal, r.Moved, counted, strings.TrimSuffix(": "+strings.Join(byKind, ", "), ": "))
	for _, cause := range slices.Sorted(maps.Keys(causes)) {
		out.Line("  %d %s: %s", causes[cause], cause, advice(cause))
	}
	if counted > 0 {
		out.Line("  deliverystat explain DELIVERY shows the events of a delivery, and what each has changed")
	}
	overruled := r.having(func(d *Difference) bool { return d.left == leftFinal })
	unlisted := r.having(func(d *Difference) bool { return d.left == leftUnlisted })
	if !r.Applied { // otherwise printCorrections has them
		printCount(out, "%d left out: "+leftFinal.advice(), overruled-r.Protected)
		printCount(out, "%d left out: "+leftUnlisted.advice(), unlisted)
	}
	printCount(out, "%d older closings differ too, but the board and the API no longer count closings of that age; --output=csv lists them",
		len(r.Differences)-counted-overruled-unlisted)
}

func (v verdict) phrase() string {
	return map[verdict]string{
		missing:         "missing in deliverystat",
		liveOnlyHere:    "live only in deliverystat",
		closedOnlyHere:  "closed only in deliverystat",
		otherStatus:     "in another status",
		otherClosing:    "with another closing time",
		otherDimensions: "with another dimension or order ID",
		otherSchedule:   "with another promised or start time",
		otherSince:      "with another start of their status",
	}[v]
}

// printCorrections prints what the run has corrected, and what it has left.
func (r *Report) printCorrections(out *terminal.Printer) {
	if !r.Applied {
		return
	}
	left := map[reason]int{}
	for i := range r.Differences {
		if why := r.Differences[i].left; why != "" && !r.Differences[i].protected { // the verdict has those
			left[why]++
		}
	}
	for _, why := range slices.Sorted(maps.Keys(left)) {
		out.Line("left %d (%s): %s", left[why], why, why.advice())
	}
	printCount(out, "%d kept live, which were about to be abandoned", r.KeptLive)
	revived := r.having(func(d *Difference) bool { return d.Corrected && d.Cause == causeAbandoned })
	if r.keptFor > 0 && r.KeptLive+revived > 0 {
		out.Line("silent deliveries stay live for at least %v after the export; without an event, they are abandoned later", r.keptFor)
	}
}

// printCount prints a number if it is positive.
func printCount(out *terminal.Printer, format string, n int) {
	if n > 0 {
		out.Line(format, n)
	}
}

func describeAliases(all []Alias) string {
	var parts []string
	for _, a := range all {
		parts = append(parts, fmt.Sprintf("%q as %s in %s", a.Name, a.Status, humanize.Count(a.Rows, "row")))
	}
	return strings.Join(parts, ", ")
}

func signed(n int) string {
	if n == 0 {
		return "0"
	}
	return fmt.Sprintf("%+d", n)
}
