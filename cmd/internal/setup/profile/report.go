package profile

import (
	"io"
	"strings"

	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
)

// checkReport is the output of profile check --output=json.
type checkReport struct {
	OK       bool          `json:"ok"`
	Errors   []string      `json:"errors"`  // of an invalid profile
	Profile  []string      `json:"profile"` // the lines that describe a valid one
	Warnings []string      `json:"warnings"`
	Notes    []string      `json:"notes"`
	Sample   *sampleReport `json:"sample"`
}

// sampleReport says how the profile has read a file or a topic.
type sampleReport struct {
	Records         int      `json:"records"`
	Events          int      `json:"events"`
	Ignored         int      `json:"ignored"`
	Rejected        int      `json:"rejected"`
	UnknownStatuses int      `json:"unknown_statuses"`
	First           []string `json:"first_records"`
	Findings        []string `json:"findings"`
	Warnings        []string `json:"warnings"`
	Notes           []string `json:"notes"`

	summary io.WriterTo // the findings as lists
}

func (r *checkReport) print(out *terminal.Printer) {
	each := func(format string, texts []string) {
		for _, text := range texts {
			out.Line(format, text)
		}
	}
	each("%s", r.Errors)
	each("%s", r.Profile)
	each("Warning: %s.", r.Warnings)
	each("Note: %s.", r.Notes)
	s := r.Sample
	if s == nil {
		return
	}
	each("%s", s.First)
	out.Line("%s: %s, %d ignored, %d rejected", humanize.Count(s.Records, "record"), humanize.Count(s.Events, "event"), s.Ignored, s.Rejected)
	var summary strings.Builder
	_, _ = s.summary.WriteTo(&summary) // fails only where a Builder does
	out.Text(summary.String())
	each("Note: %s.", s.Notes)
	each("Warning: %s.", s.Warnings)
}
