package reconcile

import (
	"fmt"
	"slices"
	"strings"

	"deliverystat/health/comparison"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
)

// Sequel has what the beginning of a text report needs from outside the comparison.
type Sequel struct {
	Stopped error                  // why the run has not finished, or nil
	Repair  string                 // the command line that repairs from the same export; "" if there is none
	Suspect bool                   // the recorded job has refused corrections
	Explain func(id string) string // returns the command line of explain; may be nil
}

// printVerdict says whether the counts agree with the export, and what to do next.
func (r *Report) printVerdict(out *terminal.Printer, s Sequel) {
	remaining := r.Remaining()
	switch {
	case s.Stopped != nil:
		out.Line("The run has stopped: %v", s.Stopped)
		return
	case r.Applied && remaining > 0:
		out.Line("Differences remain: %s", r.describeCorrections())
	case r.Applied:
		out.Line("The counts agree with the export%s: %s", r.reservation(), r.describeCorrections())
	case remaining > 0:
		out.Line("Found %s from the export, and changed nothing.", humanize.Count(remaining, "difference"))
	default:
		out.Line("The counts agree with the export%s.", r.reservation())
	}
	if older := r.having(func(d *Difference) bool { return d.Corrected && d.uncounted }); older > 0 {
		out.Line("Also corrected: %s, which the board and the API no longer count.", humanize.Count(older, "older closing"))
	}
	if r.Protected > 0 {
		out.Line("Check: %s.", comparison.DescribeProtected(int64(r.Protected)))
	}
	dimensionsDiffer := r.Attributes != nil && r.Attributes.Differences > 0
	if dimensionsDiffer {
		out.Line("Attributes differ in %s, which changes no count per status.", humanize.Count(r.Attributes.Differences, "delivery"))
	}
	switch advice := r.adviceOnRemaining(); {
	case advice != "":
		out.Line("Next: %s.", advice)
	case !r.Applied && (remaining > 0 || dimensionsDiffer):
		out.Line("If the export is right, --repair corrects what lost or wrong events have caused.")
		if caution := r.repairCaution(s.Suspect); caution != "" {
			out.Line("Caution: %s.", caution)
		} else {
			out.Run(s.Repair)
		}
	case remaining > 0 && s.Explain != nil:
		first := slices.IndexFunc(r.Differences, func(d Difference) bool { return r.remains(&d) })
		out.Run(s.Explain(r.Differences[first].ID))
	}
}

// repairCaution returns what the warning about these differences would tell a person to check first, or "". A repair
// by hand also writes a disputed column.
func (r *Report) repairCaution(suspect bool) string {
	if r.Attributes != nil {
		if i := slices.IndexFunc(r.Attributes.Columns, func(c AttributeCount) bool { return c.Disputed }); i >= 0 {
			return "--repair would write attr_" + r.Attributes.Columns[i].Name + ", which contradicts the events, so first check that column and --encoding; " +
				rereadWrongPath
		}
	}
	record := &comparison.Record{Result: r.verdict().Result}
	record.Suspect = suspect
	return strings.TrimSuffix(warnings.RepairCaution(record), "; ")
}

// reservation qualifies an agreement with what the run has not decided.
func (r *Report) reservation() string {
	if len(r.NotProved) > 0 || r.TooRecent+r.NotCompared > 0 || r.leftOut() > 0 {
		return ", except as noted below"
	}
	return ""
}

// leftOut returns how many differences are no task of this run.
func (r *Report) leftOut() int {
	return r.having(func(d *Difference) bool { return !d.Corrected }) - r.Remaining()
}

func (r *Report) describeCorrections() string {
	corrected := r.having(func(d *Difference) bool { return d.Corrected && !d.uncounted })
	text := fmt.Sprintf("%d corrected, %d remaining", corrected, r.Remaining())
	if n := r.leftOut(); n > 0 {
		text += fmt.Sprintf(", %d left out on purpose", n)
	}
	return text + "."
}
