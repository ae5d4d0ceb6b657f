package deployment

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
	"deliverystat/model"
)

// Doubts says how far the figures of a command can be trusted. Its members have the names and the meaning that they
// have in the API.
type Doubts struct {
	AsOf     AsOf            `json:"as_of"`
	Warnings []model.Warning `json:"warnings"`
	Notes    []string        `json:"notes"`
}

// AsOf says how much of the events has been counted.
type AsOf struct {
	Position  string     `json:"position"`
	EventTime *time.Time `json:"event_time"`
	Staleness float64    `json:"staleness_seconds"`
	Stale     bool       `json:"stale"`
	Rejected  int64      `json:"rejected_events"`
	// Unverified has the topics whose backlog could not be read. Staleness may leave them out.
	Unverified []string `json:"unverified_topics"`

	Behind bool `json:"-"` // a record that is known to be too old is not counted yet
}

// SetPosition takes the position, the event time and the rejected events from counts.
func (a *AsOf) SetPosition(counts *model.Counts) {
	a.Position, a.Rejected = counts.Position.String(), counts.RejectedEvents()
	a.EventTime = nil
	if counts.EventTime != model.None {
		a.EventTime = new(time.Unix(0, counts.EventTime).UTC())
	}
}

// Doubts returns the lag and the warnings of a state. Read the figures afterwards, so that they are never older than it says.
func (r *Reader) Doubts(ctx context.Context, state *State) Doubts {
	staleness := stalenessOf(state.Facts)
	d := Doubts{
		AsOf:     AsOf{Staleness: staleness.Seconds(), Behind: staleness > r.StaleAfter, Unverified: []string{}},
		Warnings: append([]model.Warning{}, state.Warnings()...),
		Notes:    append([]string{}, state.Notes...),
	}
	for _, source := range append([]string{""}, state.Facts.Counts.Sources...) {
		if err := state.BacklogErr(ctx, source); err != nil {
			topic := cmp.Or(source, r.Topics.Events)
			d.AsOf.Unverified = append(d.AsOf.Unverified, topic)
			d.Notes = append(d.Notes, fmt.Sprintf("reading the backlog of %s: %v", topic, err))
		}
	}
	d.AsOf.Stale = d.AsOf.Behind || len(d.AsOf.Unverified) > 0
	d.AsOf.SetPosition(state.Facts.Counts)
	return d
}

// stalenessOf returns the age of the oldest record of the input or a source that is not counted yet, or 0.
func stalenessOf(facts *warnings.Facts) (staleness time.Duration) {
	if facts.ReadUntil == nil { // nothing has been counted
		return 0
	}
	for _, source := range append([]string{""}, facts.Counts.Sources...) {
		staleness = max(staleness, facts.Now.Sub(facts.ReadUntil(source)))
	}
	return staleness
}

// Print prints the lag, the warnings, the command that shows their cause, and the notes.
func (d *Doubts) Print(out *terminal.Printer, parsed *config.Parsed) {
	out.Line("%s", d.AsOf.describeAge(time.Now()))
	command.PrintWarnings(out, "", d.Warnings)
	if d.AsOf.Rejected > 0 {
		out.Line("note: the counts lack %s", humanize.Count(d.AsOf.Rejected, "rejected event"))
	}
	switch {
	case d.AsOf.Stale, len(d.Warnings) > 0:
		out.Run(parsed.NextCommand("status"))
	case d.AsOf.Rejected > 0: // without a warning, status says that all is well
		out.Run(parsed.NextCommand("dead-letters list"))
	}
	out.Lines("note: ", d.Notes)
}

func (a *AsOf) describeAge(now time.Time) string {
	newest := "No event has been counted."
	if a.EventTime != nil {
		newest = "Newest event: " + humanize.Since(*a.EventTime, now) + "."
	}
	if !a.Stale {
		return "The counts are current. " + newest
	}
	if !a.Behind {
		return "It is unknown whether the counts are current, because this command cannot read the backlog of " +
			strings.Join(a.Unverified, ", ") + ". " + newest
	}
	oldest := now.Add(-time.Duration(a.Staleness * float64(time.Second)))
	return "The counts are stale: a record from " + humanize.Since(oldest, now) + " is not counted yet. " + newest
}
