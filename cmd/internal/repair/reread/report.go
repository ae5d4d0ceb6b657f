package reread

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/health/warnings"
	"deliverystat/internal/text/plural"
)

// Report is the outcome of a run, or the expected outcome of a dry run.
type Report struct {
	DryRun        bool
	Input         string
	Topics        []*Topic
	Settled, Left Balance
	Warnings      []string  // the types of the warnings that the events in Left can cause
	Earliest      time.Time // no event since this time was too old to publish; zero if there is no limit
	Notes         []string

	Corrected    int64    // deliveries
	Examples     []string // descriptions of some corrected deliveries
	InDoubt      int64    // deliveries that may differ from what the profile would have given from the start
	FirstInDoubt string
	// StaleSummaries counts the evicted deliveries whose summaries keep the named attributes of an earlier mapping.
	StaleSummaries int64
	Incomplete     []string // topics that have lost records which only the new profile might count
	Oversized      []string // IDs with too many records to compare; then nothing is settled

	LeftUncorrected bool  // some records before --since need the new profile, and were not corrected
	Refusal         error // of the guards; only a dry run goes on after it
}

// Topic counts what was read of a source or of the input.
type Topic struct {
	Name        string
	Records     int64 // read from the topic
	DeadLetters int64 // read instead of their records

	// Events, by outcome.
	Published, Ignored int64
	Invalid            []Invalid
	TooOld             int64
	RejectedOnArrival  int64 // published events that the processors have rejected

	Older     int64 // offsets that were not read, because all their events are too old
	Truncated int64 // dead letters that do not hold their whole record

	activity
}

// Invalid counts the events that the current profile rejects for one reason.
type Invalid struct {
	Reason codecs.Reason
	Count  int64
	First  string // where the first such event is, and what is wrong with that event
}

func (r *Report) topic(name string) *Topic {
	i := slices.IndexFunc(r.Topics, func(t *Topic) bool { return t.Name == name })
	if i < 0 {
		i, r.Topics = len(r.Topics), append(r.Topics, &Topic{Name: name})
	}
	return r.Topics[i]
}

func (t *Topic) addInvalid(reason codecs.Reason, detail string, o origin, events int64) {
	if i := slices.IndexFunc(t.Invalid, func(in Invalid) bool { return in.Reason == reason }); i >= 0 {
		t.Invalid[i].Count += events
		return
	}
	t.Invalid = append(t.Invalid, Invalid{reason, events, fmt.Sprintf("partition %d offset %d: %s", o.partition, o.offset, codecs.Printable(detail))})
}

// Write prints the report.
func (r *Report) Write(w io.Writer) error {
	var b strings.Builder
	line := func(n int64, format string, args ...any) {
		if n > 0 {
			fmt.Fprintf(&b, format+"\n", append([]any{n}, args...)...)
		}
	}
	published, corrected, settled := "published", "corrected", "settled"
	if r.DryRun {
		published, corrected, settled = "would publish", "would correct", "would settle"
	}
	earliest := r.Earliest.Format(time.RFC3339)
	for _, t := range r.Topics {
		fmt.Fprintf(&b, "%s: read %d records and %d dead letters, %s %d events to %s\n", t.Name, t.Records, t.DeadLetters, published, t.Published, r.Input)
		line(t.Ignored, "  %d ignored")
		for _, in := range t.Invalid {
			line(in.Count, "  %d still invalid (%s), first at %s", in.Reason, in.First)
		}
		line(t.TooOld, "  %d left out: before %s, the table may have forgotten their deliveries", earliest)
		line(t.Older, "  up to %d older records left out: they are from before %s", earliest)
		line(t.Truncated, "  %d left out: their dead letters are truncated, and the topic no longer has them")
		line(t.RejectedOnArrival, "  %d rejected on arrival: see deliverystat dead-letters list")
	}
	fmt.Fprintf(&b, "%s %s\n", corrected, plural.Count(r.Corrected, "delivery"))
	if r.Corrected > 0 && len(r.Examples) == 0 {
		b.WriteString("  only in their timelines, so no count changes\n")
	}
	for _, example := range r.Examples {
		b.WriteString("  " + example + "\n")
	}
	if r.StaleSummaries > 0 {
		fmt.Fprintf(&b, "left the named attributes in the summaries of %s, because Kafka has deleted some of their events\n",
			plural.Count(r.StaleSummaries, "delivery"))
	}
	if r.Settled.Rejected > 0 {
		fmt.Fprintf(&b, "%s %s, for which no warning remains\n", settled, plural.Count(r.Settled.Rejected, "rejected event"))
	}
	if r.Settled.Skipped > 0 {
		fmt.Fprintf(&b, "%s up to %s, for which no warning remains\n", settled, plural.Count(r.Settled.Skipped, "skipped record"))
	}
	for _, note := range r.Notes {
		b.WriteString("note: " + note + "\n")
	}
	for _, note := range r.doubts() {
		b.WriteString("note: " + note + "\n")
	}
	if _, err := io.WriteString(w, b.String()); err != nil {
		return fmt.Errorf("printing the report: %w", err)
	}
	return nil
}

// doubts returns the reasons why the counts may still be wrong, followed by the fix. The result is nil without a
// reason.
func (r *Report) doubts() (notes []string) {
	if r.InDoubt > 0 {
		notes = append(notes, fmt.Sprintf("%s may still be counted wrongly (%q), because of corrections, events that could not be read again, or a stream time in the future",
			plural.Count(r.InDoubt, "delivery"), r.FirstInDoubt))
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
	doubt := warnings.Described(codecs.Warning{Type: warnings.ProfileChanged, Reason: string(warnings.CauseInDoubt)}, nil)
	return append(notes, "the warning profile_changed stays, because "+doubt.Detail)
}

// Err returns an error if a guard refuses a dry run, or if events are known to be missing after the run.
func (r *Report) Err() error {
	if r.Refusal != nil {
		return r.Refusal
	}
	if ids := r.Oversized; len(ids) > 0 {
		return fmt.Errorf("left out %s with over %d records, such as %q, so nothing was settled: if the table should not have them, "+
			"run deliverystat remove with each, then deliverystat warnings acknowledge profile_changed", plural.Count(len(ids), "delivery ID"), maxValues, slices.Min(ids))
	}
	var invalid int64
	for _, t := range r.Topics {
		for _, in := range t.Invalid {
			invalid += in.Count
		}
	}
	var parts []string
	add := func(n int64, format string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf(format, n))
		}
	}
	add(invalid, "%d events are still invalid")
	add(r.Left.Rejected, "%d rejected events stay outstanding")
	add(r.Left.Skipped, "up to %d skipped records stay uncounted")
	if parts == nil {
		return nil
	}
	return fmt.Errorf("%s: if another profile or an earlier --since cannot count them, run %s with a current export%s",
		strings.Join(parts, ", "), warnings.RepairCommand, r.adviceAfterRepair())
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
