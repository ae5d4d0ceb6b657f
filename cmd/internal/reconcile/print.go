package reconcile

import (
	"bufio"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"deliverystat/cmd/internal/corrections"
	"deliverystat/codecs"
	"deliverystat/internal/plural"
)

func (v verdict) name() string {
	return map[verdict]string{
		missing: "missing", liveOnlyHere: "live_only_here", closedOnlyHere: "closed_only_here",
		otherStatus: "other_status", otherClosing: "other_closed_at", otherAttributes: "other_attributes", otherSchedule: "other_schedule",
		otherSince: "other_since",
	}[v]
}

// advice returns what a cause means and how to resolve it.
func advice(cause string) string {
	return map[string]string{
		causeNeverSeen:     "no event of the delivery is counted",
		causeAbandoned:     "no event within --abandon-after; raise that if deliveries are silent for longer",
		causeMissedEvent:   "no counted event has the exported status, or ends a delivery that the export lacks",
		causeDeadLetter:    "an event was rejected; see deliverystat dead-letters list",
		causeClosedByHand:  "closed here but not in the database; --apply restores the exported status",
		causeClosedMissing: "closed by an earlier run; --apply restores the exported status",
		causeRemoved:       "removed here but not in the database; --apply restores the exported status",
		causeMarked:        "the export marks the row as removed; --apply removes it from all counts",
		causeNotExported:   "closed here, but not in the export; export older closed rows, or use --remove-missing",
		causeEventTime:     "the closing here has another time; --apply sets the exported one",
		causeAttributes:    "the events lack the exported value, or have another; --apply sets it",
		causeSchedule:      "the events lack the exported promised or start time, or have another; --apply sets it",
		causeSince:         "the status began at another time here; --apply sets the exported one",
		causeOldSemantics:  "the table's semantics version is older than 4, and cannot correct this; " + corrections.UpgradeStep,
		causeNewerEvent:    "the table has an event that is dated after the row, and keeps it; if the row is right, update it so that its time is later, and run --apply",
		causeFinalStatus:   "the profile declares the table's status final, so no correction can replace it",
		causeUnknownStatus: "the exported status is not in the lifecycle, so it is not applied; add an alias to the profile",
	}[cause]
}

// Write prints the report as text, json or csv. With csv, the summary goes to aside.
func (r *Report) Write(out, aside io.Writer, format string) error {
	switch format {
	case "json":
		return r.writeJSON(out)
	case "csv":
		return errors.Join(r.writeSummary(aside), r.writeCSV(out))
	}
	return r.writeText(out)
}

// writeSummary prints everything but the list of differences.
func (r *Report) writeSummary(w io.Writer) error {
	var b strings.Builder
	fmt.Fprintf(&b, "export as of %s, table at position %s\n\n", r.AsOf, r.Position)
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0) // fails only where b does
	_, _ = fmt.Fprintln(table, "STATUS\tEXPORT\tTABLE\tMOVED\tDIFFERENCE")
	for _, c := range r.Counts {
		_, _ = fmt.Fprintf(table, "%s\t%d\t%d\t%s\t%s\n", c.Status, c.Export, c.Table, signed(c.Moved), signed(c.Difference))
	}
	_ = table.Flush()
	fmt.Fprintf(&b, "\n%d equal, %d moved after the export, %d different", r.Equal, r.Moved, len(r.Differences))
	if len(r.Differences) > 0 {
		fmt.Fprintf(&b, ": %d missing here, %d live only here, %d in another status", r.count(missing), r.count(liveOnlyHere), r.count(otherStatus))
	}
	unlessZero := func(format string, n int) {
		if n > 0 {
			fmt.Fprintf(&b, format, n)
		}
	}
	unlessZero(", %d closed only here", r.count(closedOnlyHere))
	unlessZero(", %d with another closing time", r.count(otherClosing))
	unlessZero(", %d with other attributes", r.count(otherAttributes))
	unlessZero(", %d with another promised or start time", r.count(otherSchedule))
	unlessZero(", %d with another start of their status", r.count(otherSince))
	b.WriteString("\n")
	causes := map[string]int{}
	for i := range r.Differences {
		causes[r.Differences[i].Cause]++
	}
	for _, cause := range slices.Sorted(maps.Keys(causes)) {
		fmt.Fprintf(&b, "  %d %s: %s\n", causes[cause], cause, advice(cause))
	}
	if len(r.Differences) > 0 {
		b.WriteString("  deliverystat explain DELIVERY shows the events of a delivery, and what each has changed\n")
	}
	unlessZero("%d may have changed after the export's query began, and are left to the next run\n", r.TooRecent)
	unlessZero("%d closed rows not compared, because they may have ended too long ago for the table to know\n", r.NotCompared-r.undated)
	unlessZero("%d closed rows not compared, because the table lacks them and the export has no closing time: add the column closed_at\n", r.undated)
	if r.Applied {
		fmt.Fprintf(&b, "%d corrected, %d remaining\n", len(r.Differences)-r.Remaining(), r.Remaining())
	}
	unlessZero("%d kept live, which were about to be abandoned\n", r.KeptLive)
	if len(r.Aliases) > 0 {
		fmt.Fprintf(&b, "aliases applied to the export and the events alike, so check them yourself: %s\n", describeAliases(r.Aliases))
	}
	if len(r.NotProved) > 0 {
		fmt.Fprintf(&b, "not proved by this export: %s\n", strings.Join(r.NotProved, "; "))
	}
	for _, note := range r.Notes {
		fmt.Fprintf(&b, "note: %s\n", note)
	}
	_, err := io.WriteString(w, b.String())
	return err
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

// writeText prints the summary and then the differences.
func (r *Report) writeText(w io.Writer) error {
	if err := r.writeSummary(w); err != nil || len(r.Differences) == 0 {
		return err
	}
	const block = 10_000 // rows that are aligned together; tabwriter keeps them in memory
	out := bufio.NewWriter(w)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0) // out keeps the first error
	_, _ = fmt.Fprintln(table, "\nDELIVERY\tDIFFERENCE\tEXPORT\tTABLE\tCAUSE")
	for i := range r.Differences {
		d := &r.Differences[i]
		cause := d.Cause
		if d.Detail != "" {
			cause += " (" + codecs.Printable(d.Detail) + ")"
		}
		if d.Corrected {
			cause += ", corrected"
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", d.ID, d.kind.name(), cmp.Or(d.exportStatus, "-"), cmp.Or(d.tableStatus, "-"), cause)
		if i%block == block-1 {
			_ = table.Flush()
		}
	}
	_ = table.Flush()
	return out.Flush()
}

// listed is a difference in JSON and CSV.
type listed struct {
	ID           string `json:"delivery_id"`
	Difference   string `json:"difference"`
	ExportStatus string `json:"export_status,omitempty"`
	ExportTime   string `json:"export_time,omitempty"`
	Line         int32  `json:"line,omitempty"`
	TableStatus  string `json:"table_status,omitempty"`
	TableTime    string `json:"table_time,omitempty"`
	Cause        string `json:"cause"`
	Detail       string `json:"detail,omitempty"`
	Corrected    bool   `json:"corrected"`
}

func (d *Difference) listed() listed {
	return listed{
		d.ID, d.kind.name(), d.exportStatus, corrections.Instant(d.exportTime), d.line,
		d.tableStatus, corrections.Instant(d.tableTime), d.Cause, d.Detail, d.Corrected,
	}
}

// writeJSON prints the report as one object, with each difference on a line of its own.
func (r *Report) writeJSON(w io.Writer) error {
	head := *r
	head.Notes = append([]string{}, r.Notes...)
	text, err := json.Marshal(&head)
	if err != nil {
		return err
	}
	out := bufio.NewWriter(w) // keeps the first error
	_, _ = fmt.Fprintf(out, `%s,"differences":[`, text[:len(text)-1])
	separator := "\n"
	for i := range r.Differences {
		if text, err = json.Marshal(r.Differences[i].listed()); err != nil {
			return err
		}
		_, _ = fmt.Fprintf(out, "%s%s", separator, text)
		separator = ",\n"
	}
	_, _ = out.WriteString("]}\n")
	return out.Flush()
}

// writeCSV prints the differences.
func (r *Report) writeCSV(w io.Writer) error {
	out := csv.NewWriter(w) // keeps the first error
	_ = out.Write([]string{
		"delivery_id", "difference", "export_status", "export_time", "line", "table_status", "table_time", "cause", "detail", "corrected",
	})
	for i := range r.Differences {
		d, line := r.Differences[i].listed(), ""
		if d.Line > 0 {
			line = strconv.Itoa(int(d.Line))
		}
		_ = out.Write([]string{
			asText(d.ID), d.Difference, asText(d.ExportStatus), d.ExportTime, line, d.TableStatus, d.TableTime,
			d.Cause, asText(d.Detail), strconv.FormatBool(d.Corrected),
		})
	}
	out.Flush()
	return out.Error()
}

// asText keeps a spreadsheet from evaluating a cell as a formula.
func asText(cell string) string {
	if strings.IndexAny(strings.TrimSpace(cell), "=+-@＝＋－＠") == 0 {
		return "'" + cell
	}
	return cell
}
