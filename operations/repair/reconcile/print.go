package reconcile

import (
	"bufio"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"

	"deliverystat/internal/spreadsheet"
	"deliverystat/internal/terminal"
	"deliverystat/operations/repair/corrections"
)

func (v verdict) name() string {
	return map[verdict]string{
		missing: "missing", liveOnlyHere: "live_only_here", closedOnlyHere: "closed_only_here",
		otherStatus: "other_status", otherClosing: "other_closed_at", otherDimensions: "other_attributes", otherSchedule: "other_schedule",
		otherSince: "other_since",
	}[v]
}

// Write prints the report as text, json or csv. With csv, the text without its list goes to aside.
func (r *Report) Write(out, aside *terminal.Printer, format string, s Sequel) error {
	switch format {
	case "json":
		return r.writeJSON(out.Writer())
	case "csv":
		r.printText(aside, s, false)
		return errors.Join(aside.Err(), r.writeCSV(out.Writer()))
	}
	r.printText(out, s, true)
	return out.Err()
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
	Left         reason `json:"left,omitempty"`
}

func (d *Difference) listed() listed {
	return listed{
		d.ID, d.kind.name(), d.exportStatus, corrections.Instant(d.exportTime), d.line,
		d.tableStatus, corrections.Instant(d.tableTime), d.Cause, d.detail(), d.Corrected, d.left,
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
	_, _ = fmt.Fprintf(out, `%s,"differences":[`, terminal.EscapeJSON(string(text[:len(text)-1])))
	separator := "\n"
	for i := range r.Differences {
		if text, err = json.Marshal(r.Differences[i].listed()); err != nil {
			return err
		}
		_, _ = fmt.Fprintf(out, "%s%s", separator, terminal.EscapeJSON(string(text)))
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
			spreadsheet.NoFormula(d.ID), d.Difference, spreadsheet.NoFormula(d.ExportStatus), d.ExportTime, line,
			d.TableStatus, d.TableTime, d.Cause, spreadsheet.NoFormula(d.Detail), strconv.FormatBool(d.Corrected),
		})
	}
	out.Flush()
	return out.Error()
}
