// Package comparison has the verdict that reconcile --record stores in the desk topic, and the rules by which
// successive runs raise and end the warning differs_from_database, and limit their repairs. It does no I/O.
package comparison

import (
	"fmt"
	"time"

	"deliverystat/internal/humanize"
)

// missedRuns is how many promised runs may be missing before the comparison is overdue.
const missedRuns = 3

// Record is the stored verdict of the recorded runs. It has no delivery IDs. A Record is immutable.
type Record struct {
	// RecordedAt is when a run last compared a new export. The promise of the next run counts from then.
	RecordedAt time.Time `json:"recorded_at"`
	// IntervalSeconds is the promised time between two runs, or 0 if no further run is promised.
	IntervalSeconds int64 `json:"interval_seconds"`

	Result
	// Sample has the smallest keys of the differences, in ascending order. The next run looks for them.
	Sample []uint32 `json:"sample,omitempty"`
	// Dated has the first keys of [Run.Dated], in ascending order.
	Dated []uint32 `json:"dated,omitempty"`

	// CleanAt is the time of the newest export that had no difference, or none that outlasted the next run.
	CleanAt time.Time `json:"clean_at,omitzero"`
	// ProvedAt is the time of the newest export that had no difference, and covers the times and the promises too.
	ProvedAt time.Time `json:"proved_at,omitzero"`
	// Agreement describes the export of Result. It is nil if too many deliveries differ.
	Agreement *Agreement `json:"agreement,omitempty"`
	// Contradictions describes that export too.
	Contradictions *Contradictions `json:"contradictions,omitempty"`
	// Stall is set if the export of the latest run was older than the run claimed.
	Stall *Stall `json:"stall,omitempty"`

	// Refusal is set if a guard has refused the latest run. Result is then that of an earlier run.
	Refusal *Refusal `json:"refusal,omitempty"`
	// Warning is set while the warning differs_from_database holds.
	Warning *Warning `json:"warning,omitempty"`
}

// Result is what one comparison has found.
type Result struct {
	// ComparedAt is the time of the export. It is zero if no run has compared anything yet.
	ComparedAt time.Time `json:"compared_at,omitzero"`
	// NewestRow is the time of the export's newest row, or zero if that is unknown.
	NewestRow time.Time `json:"newest_row,omitzero"`
	// Live is the number of live deliveries, on the side that has more.
	Live int64 `json:"live"`
	// Causes counts the differences by cause.
	Causes map[string]int64 `json:"causes,omitempty"`
	// Suspect means that a scheduled repair has refused corrections, because the export may be faulty.
	Suspect bool `json:"suspect,omitempty"`
	// LeftOut counts the further differences that the desk or a final status has caused, and the forgotten ones.
	LeftOut int64 `json:"left_out,omitempty"`
	// Forgotten counts the old live rows of the export that the table knows nothing of.
	Forgotten int64 `json:"forgotten,omitempty"`
	// Protected counts those of LeftOut that a protection keeps closed, although the export has them as live.
	Protected int64 `json:"protected,omitempty"`
	// Repaired counts the further differences that the run has corrected.
	Repaired int64 `json:"repaired,omitempty"`
	// Absent is how many of the differences are deliveries that the export lacks.
	Absent int64 `json:"absent,omitempty"`
	// NotProved names the counts that the export does not prove in full, such as stuck or a dimension.
	NotProved []string `json:"not_proved,omitempty"`
	Coverage  Coverage `json:"coverage"`
	// Attributes is nil if the export has no column of an attribute. No other field includes its differences.
	Attributes *Attributes `json:"attributes,omitempty"`
}

// Coverage says which faults a comparison would have found. Each value includes the ones before it.
type Coverage uint8

// The coverages.
const (
	CoversLittle Coverage = iota // the export lacks closed deliveries or a dimension
	CoversCounts                 // a missing delivery, or a wrong status or dimension
	CoversTimes                  // a wrong event time or promise
)

// Stall describes an export that lacks the status changes after its newest row, as that of a stopped replica does.
type Stall struct {
	QueriedAt time.Time `json:"queried_at"`
	NewestRow time.Time `json:"newest_row"`
	// Lacking is the number of deliveries whose status has changed in between.
	Lacking int `json:"lacking"`
}

// String returns the finding and its remedy.
func (s *Stall) String() string {
	return fmt.Sprintf("the export of %s is stalled: its newest row is from %s, and it lacks the later status changes "+
		"of %d deliveries; check the replica or the file that the job reads; if the database is always behind, "+
		"subtract that delay from --as-of",
		s.QueriedAt.Format(time.RFC3339), s.NewestRow.Format(time.RFC3339), s.Lacking)
}

// Refusal is a run that the guard zone or ids has refused. Either the export or the events may be at fault.
type Refusal struct {
	ExportTime time.Time `json:"export_time"`
	Reason     string    `json:"reason"`
	// OtherIDs means that the guard is ids.
	OtherIDs bool `json:"other_ids,omitempty"`
}

// Warning is the state of the warning differs_from_database.
type Warning struct {
	// Since identifies the occurrence that an operator acknowledges.
	Since time.Time `json:"since"`
	// Lasting counts the differences that had raised the warning at that time and still remain, by cause. It is empty if refusals had.
	Lasting map[string]int64 `json:"lasting,omitempty"`
	// Calm counts the latest runs in a row in which no difference has lasted.
	Calm int `json:"calm,omitempty"`
}

// DescribeProtected returns the finding about [Result.Protected] deliveries, and its remedy. Only a person can tell
// whether the database has copied a stray scan, or has taken the outcome back.
func DescribeProtected(n int64) string {
	return "protect in the profile keeps " + humanize.Count(n, "delivery") + " closed that the database has as live; " +
		"if the database has only copied stray scans, the counts are right; if outcomes can be taken back, " +
		"remove protect, restart the replicas with --accept-new-meaning, and run deliverystat reread"
}

// Differences returns the number of deliveries that differ.
func (r *Result) Differences() int64 { return sum(r.Causes) }

// Interval returns the promised time between two runs, or 0.
func (r *Record) Interval() time.Duration { return time.Duration(r.IntervalSeconds) * time.Second }

// Overdue reports whether three promised runs in a row are missing.
func (r *Record) Overdue(now time.Time) bool {
	return r.IntervalSeconds > 0 && now.Sub(r.RecordedAt)/missedRuns > r.Interval()
}

// Scheduled reports whether a job keeps its promise, and its exports have at least this coverage. It is false for nil.
func (r *Record) Scheduled(needed Coverage, now time.Time) bool {
	return r != nil && r.IntervalSeconds > 0 && !r.Overdue(now) && r.Coverage >= needed
}

func sum(counts map[string]int64) (total int64) {
	for _, n := range counts {
		total += n
	}
	return total
}
