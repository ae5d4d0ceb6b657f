package verification

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"deliverystat/processors/audit"
)

// Conclude prints a report, and returns an error if the verification has failed. losses are the
// warnings about skipped or lost records. They fail it too, but do not prove that an event is missing:
// the records may have been duplicates, or have been republished after all.
func Conclude(w io.Writer, r *audit.Report, losses []string) (failure error) {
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
		fmt.Fprintln(&b, "an older release may have counted these events differently: deliverystat reread --dry-run lists the deliveries, and deliverystat reread repairs them")
	}
	switch {
	case len(r.Findings) > 0:
		failure = fmt.Errorf("counts differ in %d places from the %s at position %s", len(r.Findings), r.Recounted, r.Position)
	case len(r.Faults) > 0:
		failure = fmt.Errorf("events are missing from the table at position %s, or a source does not exist: see docs/reference/verify.md#all-counts", r.Position)
	default:
		fmt.Fprintf(&b, "no difference: %d live and %d closed deliveries, counted from the %s at position %s",
			r.Deliveries.Live, r.Deliveries.Closed, r.Recounted, r.Position)
		if len(r.Notes) > 0 {
			b.WriteString(", except as noted above")
		}
		b.WriteByte('\n')
		if len(losses) > 0 {
			failure = fmt.Errorf("no event that was compared is missing from the table at position %s, "+
				"but a warning about skipped or lost records is active: follow its advice to end it", r.Position)
		}
	}
	if _, err := b.WriteTo(w); err != nil {
		return fmt.Errorf("printing the report: %w", err)
	}
	return failure
}
