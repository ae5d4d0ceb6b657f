package reread

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// Report is the outcome of a run, or the expected outcome of a dry run.
type Report struct {
	DryRun   bool      `json:"dry_run"`
	Input    string    `json:"-"`
	Topics   []*Topic  `json:"topics"`
	Settled  Balance   `json:"settled"`
	Left     Balance   `json:"left"`
	Warnings []string  `json:"-"`                 // the types of the warnings that the events in Left can cause
	Earliest time.Time `json:"earliest,omitzero"` // no event since this time was too old to publish; zero if there is no limit
	Notes    []string  `json:"-"`

	Corrected    int64    `json:"corrected"` // deliveries
	Examples     []string `json:"-"`         // descriptions of some corrected deliveries
	InDoubt      int64    `json:"in_doubt"`  // deliveries that may differ from what the profile would have given from the start
	FirstInDoubt string   `json:"-"`
	// Completed counts the deliveries that an earlier release has evicted, and whose summaries are written again.
	Completed int64 `json:"completed_summaries"`
	// StaleSummaries counts the delivery IDs whose summaries may be outdated, and stay because the retained records cannot decide.
	StaleSummaries int64    `json:"stale_summaries"`
	Incomplete     []string `json:"-"` // topics that have lost records which only the new profile might count
	Oversized      []string `json:"-"` // IDs with too many records to compare; then nothing is settled

	LeftUncorrected bool  `json:"-"`             // some records before --since need the new profile, and were not corrected
	NeedsRestart    bool  `json:"needs_restart"` // a dry run has tried a profile that the processors do not have
	Refusal         error `json:"-"`             // of the guards; only a dry run goes on after it

	settles bool // the run sends the processors a report that can end a warning or a note
}

// HasEffect reports whether the run changes a delivery, a warning or a note.
func (r *Report) HasEffect() bool {
	publishes := slices.ContainsFunc(r.Topics, func(t *Topic) bool { return t.Published > 0 })
	return r.Corrected > 0 || publishes || r.settles
}

// Topic counts what was read of a source or of the input.
type Topic struct {
	Name        string `json:"topic"`
	Records     int64  `json:"records"`      // read from the topic
	DeadLetters int64  `json:"dead_letters"` // read instead of their records

	// Events, by outcome.
	Published            int64     `json:"published"`
	Ignored              int64     `json:"ignored"`
	Invalid              []Invalid `json:"invalid,omitempty"`
	TooOld               int64     `json:"too_old"`
	RejectedByProcessors int64     `json:"rejected_on_arrival"` // published events that the processors have rejected

	Older     int64 `json:"older_records"` // offsets that were not read, because all their events are too old
	Truncated int64 `json:"truncated"`     // dead letters that do not hold their whole record

	activity `json:"-"`
}

// Invalid counts the events that the current profile rejects for one reason.
type Invalid struct {
	Reason model.Reason `json:"reason"`
	Count  int64        `json:"count"`
	First  string       `json:"first"` // where the first such event is, and what is wrong with that event
}

func (r *Report) topic(name string) *Topic {
	i := slices.IndexFunc(r.Topics, func(t *Topic) bool { return t.Name == name })
	if i < 0 {
		i, r.Topics = len(r.Topics), append(r.Topics, &Topic{Name: name})
	}
	return r.Topics[i]
}

func (t *Topic) addInvalid(reason model.Reason, detail string, o origin, events int64) {
	if i := slices.IndexFunc(t.Invalid, func(in Invalid) bool { return in.Reason == reason }); i >= 0 {
		t.Invalid[i].Count += events
		return
	}
	t.Invalid = append(t.Invalid, Invalid{reason, events, fmt.Sprintf("partition %d offset %d: %s", o.partition, o.offset, plaintext.Printable(detail))})
}

// Doubts returns the reasons why the counts may still be wrong, followed by the fix. The result is nil without a
// reason.
func (r *Report) Doubts() (notes []string) {
	if r.InDoubt > 0 {
		notes = append(notes, fmt.Sprintf("%s may still be counted wrongly (%q), because of corrections, events that could not be read again, or a stream time in the future",
			humanize.Count(r.InDoubt, "delivery"), r.FirstInDoubt))
	}
	for _, topic := range r.Incomplete {
		notes = append(notes, topic+" has lost records of deliveries that may still be live, so those that the earlier profile ignored are missing")
	}
	if r.LeftUncorrected {
		notes = append(notes, "some records before --since need the new profile too, and stay as they were read")
	}
	if len(notes) == 0 {
		return nil
	}
	doubt := warnings.Described(model.Warning{Type: warnings.ProfileChanged, Reason: string(warnings.CauseInDoubt)}, nil)
	return append(notes, "the warning profile_changed stays, because "+doubt.Detail)
}

// Err returns an error if a guard refuses a dry run, or if events are known to be missing after the run.
func (r *Report) Err() error {
	if r.Refusal != nil {
		return r.Refusal
	}
	if ids := r.Oversized; len(ids) > 0 {
		return fmt.Errorf("left out %s with over %d records, such as %q, so nothing was settled: if the table should not have them, "+
			"run deliverystat remove with each, then deliverystat warnings acknowledge profile_changed", humanize.Count(len(ids), "delivery ID"), maxValues, slices.Min(ids))
	}
	missing := r.describeMissing()
	if missing == "" {
		return nil
	}
	return fmt.Errorf("%s: if another profile or an earlier --since cannot count them, run %s with a current export%s",
		missing, warnings.RepairCommand, r.adviceAfterRepair())
}

// describeMissing counts the events that are known to be missing after the run. It returns "" if there are none.
func (r *Report) describeMissing() string {
	var invalid int64
	for _, t := range r.Topics {
		for _, in := range t.Invalid {
			invalid += in.Count
		}
	}
	var parts []string
	add := func(n int64, one, many string) {
		switch {
		case n == 1:
			parts = append(parts, one)
		case n > 1:
			parts = append(parts, fmt.Sprintf(many, n))
		}
	}
	add(invalid, "1 event is still invalid", "%d events are still invalid")
	add(r.Left.Rejected, "1 rejected event stays outstanding", "%d rejected events stay outstanding")
	add(r.Left.Skipped, "up to 1 skipped record stays uncounted", "up to %d skipped records stay uncounted")
	return strings.Join(parts, ", ")
}

// adviceAfterRepair returns how to end the warnings about the events that are left, or "" if none are left.
func (r *Report) adviceAfterRepair() string {
	if len(r.Warnings) == 0 {
		return ""
	}
	const acknowledge = "deliverystat warnings acknowledge "
	return "; that corrects the counts but not these numbers, so then run " +
		acknowledge + strings.Join(r.Warnings, ", then "+acknowledge)
}
