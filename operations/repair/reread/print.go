package reread

import (
	"slices"
	"strings"
	"time"

	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
	"deliverystat/operations/repair/corrections"
)

// reportJSON is the output of --output=json.
type reportJSON struct {
	*Report

	OK       bool     `json:"ok"`
	Verdict  string   `json:"verdict"`
	Command  string   `json:"command,omitempty"`
	Examples []string `json:"examples"`
	Notes    []string `json:"notes"`
}

// ForJSON returns the output of --output=json. next is the command that the report advises.
func (r *Report) ForJSON(next string) any {
	notes := append(append([]string{}, r.Notes...), r.Doubts()...)
	return reportJSON{r, r.Err() == nil, r.verdict(), next, append([]string{}, r.Examples...), notes}
}

// verdict says what the run has done or would do, and whether that is all.
func (r *Report) verdict() string {
	text := "This run has corrected " + humanize.Count(r.Corrected, "delivery") + "."
	if r.DryRun {
		text = "Without --dry-run, this run would correct " + humanize.Count(r.Corrected, "delivery") + "."
	}
	switch missing := r.describeMissing(); {
	case r.Refusal != nil:
		text += " But a guard would refuse it, as the last line says."
	case r.NeedsRestart:
		text += " First restart all processors with this profile."
	case len(r.Oversized) > 0:
		text += " It leaves out " + humanize.Count(len(r.Oversized), "delivery ID") + " with too many records."
	case missing != "":
		text += " That is not all: " + missing + "."
	case len(r.Doubts()) > 0:
		text += " Some deliveries may still be counted wrongly, as noted below."
	}
	return text
}

// Print prints the verdict, the next command if there is one, some corrected deliveries, and what was read.
func (r *Report) Print(out *terminal.Printer, next string) {
	out.Line("%s", r.verdict())
	out.Run(next)
	if strings.Contains(next, corrections.ExportFile) {
		out.Line("%s", corrections.ExportNote)
	}
	out.Gap()
	switch {
	case len(r.Examples) > 0:
		out.Line("For example:")
	case r.Corrected > 0:
		out.Line("The corrections are only in their timelines, or in earlier deliveries of their IDs, so no count changes.")
	}
	for _, example := range r.Examples {
		out.Line("  %s", example)
	}
	out.Gap()
	published, settled := "published", "settled"
	if r.DryRun {
		published, settled = "would publish", "would settle"
	}
	for _, t := range r.Topics {
		out.Line("%s: read %d records and %d dead letters, %s %d events to %s", t.Name, t.Records, t.DeadLetters, published, t.Published, r.Input)
		t.printLeftOut(out, r.Earliest.Format(time.RFC3339))
	}
	if r.Completed > 0 {
		out.Line("%s the summaries of %s again, which an earlier release had evicted without all their values",
			published, humanize.Count(r.Completed, "delivery"))
	}
	if r.StaleSummaries > 0 {
		out.Line("left the summaries of %s, which may be outdated: Kafka has deleted records that would decide that",
			humanize.Count(r.StaleSummaries, "delivery"))
	}
	if r.Settled.Rejected > 0 {
		out.Line("%s %s, for which no warning remains", settled, humanize.Count(r.Settled.Rejected, "rejected event"))
	}
	if r.Settled.Skipped > 0 {
		out.Line("%s up to %s, for which no warning remains", settled, humanize.Count(r.Settled.Skipped, "skipped record"))
	}
	for _, note := range slices.Concat(r.Notes, r.Doubts()) {
		out.Line("note: %s", note)
	}
}

func (t *Topic) printLeftOut(out *terminal.Printer, earliest string) {
	line := func(n int64, format string, args ...any) {
		if n > 0 {
			out.Line(format, append([]any{n}, args...)...)
		}
	}
	line(t.Ignored, "  %d ignored")
	for _, in := range t.Invalid {
		line(in.Count, "  %d still invalid (%s), first at %s", in.Reason, in.First)
	}
	line(t.TooOld, "  %d left out: before %s, the table may have forgotten their deliveries", earliest)
	line(t.Older, "  up to %d older records left out: they are from before %s", earliest)
	line(t.Truncated, "  %d left out: their dead letters are truncated, and the topic no longer has them")
	line(t.RejectedByProcessors, "  %d rejected on arrival: see deliverystat dead-letters list")
}
