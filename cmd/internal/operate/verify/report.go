package verify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/model"
	"deliverystat/operations/inspect/audit"
	"deliverystat/operations/repair/corrections"
)

// verifyPage is the page of the manual that has the meaning and the repair of each finding.
const verifyPage = "docs/reference/verify.md#all-counts"

// report is the output of verify --output=json.
type report struct {
	OK        bool   `json:"ok"`
	Result    string `json:"result"`
	Verdict   string `json:"verdict"`
	Command   string `json:"command,omitempty"`
	Live      int64  `json:"live"`
	Closed    int64  `json:"closed"`
	Position  string `json:"position"`
	Recounted string `json:"recounted"`

	Differences []string        `json:"differences"`
	Faults      []string        `json:"faults"`
	Warnings    []model.Warning `json:"warnings"`
	Notes       []string        `json:"notes"`

	fromEvents bool
	failure    error
}

func newReport(r *audit.Report, active []model.Warning, fromEvents bool) *report {
	out := &report{
		Live: r.Deliveries.Live, Closed: r.Deliveries.Closed, Position: r.Position.String(), Recounted: r.Recounted,
		Differences: []string{}, Faults: append([]string{}, r.Faults...), Warnings: append([]model.Warning{}, active...),
		Notes: append([]string{}, r.Notes...), fromEvents: fromEvents,
	}
	for _, finding := range r.Findings {
		out.Differences = append(out.Differences, finding.String())
	}
	return out
}

// isLoss reports whether a warning fails the verification. It is the only trace of records that were skipped or lost and
// then deleted. It does not prove that an event is missing: the records may have been duplicates, or have been republished.
func (r *report) isLoss(w model.Warning) bool { return r.fromEvents && warnings.Describing(&w).Unread }

// conclude sets the result, the verdict and the next command. counts are those of the counts table.
func (r *report) conclude(found *audit.Report, counts *model.Counts, parsed *config.Parsed) {
	whyEmpty, commandIfEmpty := explainEmpty(counts, parsed)
	switch {
	case len(found.Findings) > 0:
		r.Result = "counts_differ"
		r.Verdict = "The counts differ from the recount in " + humanize.Count(len(found.Findings), "place") + "."
		r.failure = fmt.Errorf("counts differ in %d places from the %s at position %s", len(found.Findings), r.Recounted, r.Position)
		if found.RowsDiffer {
			r.Verdict += " Their events may have been counted by earlier rules, which reread repairs."
			r.Command = commandFor(audit.Reread, parsed)
		}
	case len(r.Faults) > 0:
		r.Result, r.Verdict = "events_missing", "The table lacks events, or a source does not exist."
		r.Command = commandFor(found.Remedy, parsed)
		r.failure = fmt.Errorf("events are missing from the table at position %s, or a source does not exist", r.Position)
	case slices.ContainsFunc(r.Warnings, r.isLoss):
		r.Result = "records_lost"
		r.Verdict = "No event that was compared is missing, but records were skipped or lost, and cannot be checked."
		r.Command = parsed.NextCommand("status")
		r.failure = fmt.Errorf("no event that was compared is missing from the table at position %s, "+
			"but a warning about skipped or lost records is active: follow its advice to end it", r.Position)
	case found.Undecided:
		r.Result, r.Verdict = "undecided", "The result is undecided: a response differs from the recount, but newer events may be the cause."
	case r.Live+r.Closed == 0 && whyEmpty != "":
		r.Result, r.Verdict, r.Command = "nothing_counted", "No delivery is counted, because "+whyEmpty+".", commandIfEmpty
	default:
		r.Result = "no_difference"
		r.Verdict = fmt.Sprintf("There is no difference: %d live and %d closed deliveries", r.Live, r.Closed)
		if len(r.Notes)+len(r.Warnings) > 0 {
			r.Verdict += ", except as noted below"
		}
		r.Verdict += "."
	}
	r.OK = r.failure == nil
}

// commandFor returns the command that begins a remedy. It changes nothing, and prints the next step.
func commandFor(remedy audit.Remedy, parsed *config.Parsed) string {
	switch remedy {
	case audit.Reread:
		return parsed.NextCommand("reread") + " --dry-run"
	case audit.Reconcile:
		return parsed.NextCommand("reconcile", corrections.ExportFile, "--as-of=now")
	default:
		return parsed.NextCommand("status")
	}
}

// explainEmpty returns why counts could have no delivery although the topics have records, and what to run. It returns ""
// if the counts show no such reason.
func explainEmpty(counts *model.Counts, parsed *config.Parsed) (reason, next string) {
	switch rejected := counts.RejectedEvents(); {
	case rejected > 0:
		return "deliverystat has rejected " + humanize.Count(rejected, "event"), parsed.NextCommand("dead-letters list")
	case slices.ContainsFunc(counts.Rejections, func(r model.Rejection) bool { return r.Reason == model.AllIgnored }):
		return "the profile ignores all records", parsed.NextCommand("status")
	}
	return "", ""
}

func (r *report) print(p *command.Process) {
	out := p.Out()
	out.Line("%s", r.Verdict)
	out.Run(r.Command)
	if strings.Contains(r.Command, corrections.ExportFile) {
		out.Line("%s", corrections.ExportNote)
	}
	if !r.OK {
		out.See(verifyPage)
	}
	out.Gap()
	out.Lines("", r.Faults)
	p.PrintWarnings("", slices.DeleteFunc(slices.Clone(r.Warnings), func(w model.Warning) bool { return !r.isLoss(w) }))
	out.Lines("", r.Differences)
	out.Lines("note: ", r.Notes)
	p.PrintWarnings("note: ", slices.DeleteFunc(slices.Clone(r.Warnings), r.isLoss))
	out.Gap()
	out.Table([][]string{{"Recounted", r.Recounted}, {"Position", cmp.Or(r.Position, "none")}})
}
