package verify

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/internal/formats/named"
	"deliverystat/processors/audit"
)

// Print writes x as text: a table of what happened, the row or the ending, and whether the table agrees.
func Print(w io.Writer, x *audit.DeliveryReport) error {
	var b bytes.Buffer // writing to it does not fail
	fmt.Fprintf(&b, "delivery %s in partition %d of %s, read from offset %d to position %d, with the settings of the table\n",
		x.ID, x.Partition, x.Topic, x.Start, x.End)
	if x.NotCompared != "" {
		fmt.Fprintf(&b, "note: %s\n", x.NotCompared)
	}
	for _, note := range x.Notes {
		fmt.Fprintf(&b, "note: %s\n", note)
	}
	if len(x.Steps) == 0 {
		fmt.Fprintf(&b, "no records found (if a converter wraps the keys, specify --partition)\n")
	} else {
		t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0) // fails only where b does
		_, _ = fmt.Fprintln(t, "OFFSET\tRECORDED\tOCCURRED\tSTATUS\tEVENT\tWHAT\tWHY")
		for i := range x.Steps {
			printStep(t, x.Lifecycle, &x.Steps[i])
		}
		_ = t.Flush()
	}
	uncounted := printRejections(&b, x)
	printRow(&b, x)
	if x.NotCompared != "" || x.Difference != "" {
		printEnding(&b, "ending in the table", x.Lifecycle, x.TableEnding)
	}
	switch {
	case x.NotCompared != "":
		fmt.Fprintf(&b, "not compared with the table, which reflects position %d\n", x.Position)
	case x.Difference != "":
		fmt.Fprintf(&b, "the table differs at position %d: %s\n", x.Position, x.Difference)
	case uncounted > 0:
		fmt.Fprintf(&b, "the table matches this partition at position %d, but lacks %d of the records rejected elsewhere\n", x.Position, uncounted)
	default:
		fmt.Fprintf(&b, "the table agrees at position %d\n", x.Position)
	}
	if _, err := b.WriteTo(w); err != nil {
		return fmt.Errorf("printing the explanation: %w", err)
	}
	return nil
}

// printRejections returns how many of the rejections the row does not reflect.
func printRejections(b *bytes.Buffer, x *audit.DeliveryReport) (uncounted int) {
	if len(x.Rejections) == 0 {
		return 0
	}
	b.WriteString("rejected elsewhere:\n")
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0) // fails only where b does
	_, _ = fmt.Fprintln(t, "PARTITION\tOFFSET\tRECORDED\tOCCURRED\tSTATUS\tEVENT\tWHAT\tWHY")
	for _, r := range x.Rejections {
		if r.Applied {
			r.Why += "; it was resent and applied"
		} else {
			uncounted++
		}
		_, _ = fmt.Fprintf(t, "%s/%d\t", r.Topic, r.Partition)
		printStep(t, x.Lifecycle, &r.Step)
	}
	_ = t.Flush()
	return uncounted
}

func printStep(w io.Writer, lifecycle *codecs.Lifecycle, s *audit.Step) {
	recorded, occurred, status, event := "", "", "", ""
	what, why := s.What, s.Why
	if s.Own {
		recorded, occurred, status, event = counting.FormatTime(s.Recorded), "-", "-", "-"
	}
	if e := s.Event; e != nil {
		occurred, status = counting.FormatTime(e.OccurredAt), lifecycle.Name(e.Status)
		if e.RawStatus != "" {
			status += " (" + e.RawStatus + ")"
		}
		event = cmp.Or(e.EventID, event)
		if e.Named != "" {
			why += "; with " + named.Describe(e.Named)
		}
		if c := e.Correction; c != nil {
			why = fmt.Sprintf("published with %s by %s (%s); %s", c.Kind, c.By, c.Reason, why)
		}
	}
	if s.What == "refused" {
		what += ": " + string(s.Reason)
	}
	_, _ = fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\t%s\t%s\n", s.Offset, recorded, occurred, status, event, what, why)
}

func printRow(b *bytes.Buffer, x *audit.DeliveryReport) {
	if c := x.Removal(); c != nil {
		fmt.Fprintf(b, "row: removed by %s (%s)\n", c.By, c.Reason)
		return
	}
	d, ok := x.Delivery()
	if !ok {
		b.WriteString("row: none\n")
		printEnding(b, "ending", x.Lifecycle, x.Ending())
		return
	}
	fmt.Fprintf(b, "row: %s since %s", x.Lifecycle.Name(d.Status), counting.FormatTime(d.Since))
	if d.Closed {
		fmt.Fprintf(b, ", closed at %s", counting.FormatTime(d.ClosedAt))
	}
	b.WriteString("\n  timeline:")
	for i, t := range d.Timeline {
		if i > 0 {
			b.WriteString(",")
		}
		fmt.Fprintf(b, " %s %s", x.Lifecycle.Name(t.Status), counting.FormatTime(t.First))
		if t.Last != t.First {
			fmt.Fprintf(b, " to %s", counting.FormatTime(t.Last))
		}
		if c := d.Corrections.OfStatus(x.Lifecycle.Name(t.Status)); c != nil {
			fmt.Fprintf(b, " (correction by %s)", c.By)
		}
	}
	b.WriteString("\n")
	var attributes []string
	for a, value := range d.Attributes {
		if value != "" {
			attributes = append(attributes, codecs.Attribute(a).String()+"="+value)
		}
	}
	if len(attributes) > 0 {
		fmt.Fprintf(b, "  attributes: %s\n", strings.Join(attributes, ", "))
	}
	if d.Named != "" {
		fmt.Fprintf(b, "  named attributes: %s\n", named.Describe(d.Named))
	}
}

func printEnding(b *bytes.Buffer, label string, lifecycle *codecs.Lifecycle, e *audit.Ending) {
	if e != nil {
		fmt.Fprintf(b, "%s: %s, closed at %s, remembered until stream time %s\n", label, lifecycle.Name(e.Status), counting.FormatTime(e.ClosedAt), counting.FormatTime(e.Until))
	}
}

// Conclude prints a report, and returns an error if the verification has failed. losses are the
// warnings about skipped or lost records. They fail it too, but do not prove that an event is missing:
// the records may have been duplicates, or have been republished after all. whyEmpty, unless it is "", replaces
// the verdict that empty counts have no difference.
func Conclude(w io.Writer, r *audit.Report, losses []string, whyEmpty string) (failure error) {
	var b bytes.Buffer // writing to it does not fail
	for _, note := range r.Notes {
		fmt.Fprintln(&b, "note:", note)
	}
	for _, missing := range slices.Concat(r.Faults, losses) {
		fmt.Fprintln(&b, missing)
	}
	for _, finding := range r.Findings {
		fmt.Fprintln(&b, finding)
	}
	if slices.ContainsFunc(r.Findings, func(f audit.Finding) bool { return strings.HasSuffix(f.Where, "against its events") }) {
		fmt.Fprintln(&b, "these events may have been counted by earlier rules: deliverystat reread --dry-run lists the deliveries, and deliverystat reread repairs them")
	}
	switch {
	case len(r.Findings) > 0:
		failure = fmt.Errorf("counts differ in %d places from the %s at position %s", len(r.Findings), r.Recounted, r.Position)
	case len(r.Faults) > 0:
		failure = fmt.Errorf("events are missing from the table at position %s, or a source does not exist: see docs/reference/verify.md#all-counts", r.Position)
	case r.Undecided:
		fmt.Fprintf(&b, "undecided: a response differs from the %s at position %s, as noted above\n", r.Recounted, r.Position)
	case whyEmpty != "":
		fmt.Fprintf(&b, "no delivery is counted at position %s: %s\n", r.Position, whyEmpty)
	default:
		fmt.Fprintf(&b, "no difference: %d live and %d closed deliveries, counted from the %s at position %s",
			r.Deliveries.Live, r.Deliveries.Closed, r.Recounted, r.Position)
		if len(r.Notes) > 0 {
			b.WriteString(", except as noted above")
		}
		b.WriteByte('\n')
	}
	if failure == nil && len(losses) > 0 {
		failure = fmt.Errorf("no event that was compared is missing from the table at position %s, "+
			"but a warning about skipped or lost records is active: follow its advice to end it", r.Position)
	}
	if _, err := b.WriteTo(w); err != nil {
		return fmt.Errorf("printing the report: %w", err)
	}
	return failure
}
