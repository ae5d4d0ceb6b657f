package verification

import (
	"bytes"
	"fmt"
	"io"

	"deliverystat/processors/audit"
)

// Conclude prints a report, and returns an error if the verification has failed.
func Conclude(w io.Writer, r *audit.Report) (failure error) {
	var b bytes.Buffer // writing to it does not fail
	for _, note := range r.Notes {
		fmt.Fprintln(&b, "note:", note)
	}
	for _, missing := range r.Faults {
		fmt.Fprintln(&b, missing)
	}
	for _, finding := range r.Findings {
		fmt.Fprintln(&b, finding)
	}
	switch {
	case len(r.Findings) > 0:
		failure = fmt.Errorf("counts differ in %d places from the %s at position %s", len(r.Findings), r.Recounted, r.Position)
	case len(r.Faults) > 0:
		failure = fmt.Errorf("events are missing from the table at position %s: see docs/troubleshooting/README.md, \"All counts\"", r.Position)
	default:
		fmt.Fprintf(&b, "no difference: %d live and %d closed deliveries, counted from the %s at position %s",
			r.Deliveries.Live, r.Deliveries.Closed, r.Recounted, r.Position)
		if len(r.Notes) > 0 {
			b.WriteString(", except as noted above")
		}
		b.WriteByte('\n')
	}
	if _, err := b.WriteTo(w); err != nil {
		return fmt.Errorf("printing the report: %w", err)
	}
	return failure
}
