package warnings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/health/comparison"
	"deliverystat/model"
)

// The reasons of differs_from_database.
const (
	reasonDeliveries model.Cause = "deliveries"
	reasonZone       model.Cause = "zone"
	reasonIDs        model.Cause = "ids"
)

// OfComparison returns the warning about the recorded comparisons, and the incident that an operator acknowledges. r may be nil.
func OfComparison(r *comparison.Record) (in model.Incident, w model.Warning, holds bool) {
	if r == nil || r.Warning == nil {
		return in, w, false
	}
	in = model.Incident{Cause: DiffersFromDatabase, At: r.Warning.Since.UnixNano()}
	if r.Refusal != nil && len(r.Warning.Lasting) == 0 {
		w = model.Warning{Type: DiffersFromDatabase, Reason: string(reasonZone)}
		if r.Refusal.OtherIDs {
			w.Reason = string(reasonIDs)
		}
		return in, Described(w, map[string]string{"refusal": r.Refusal.Reason}), true
	}
	w = model.Warning{Type: DiffersFromDatabase, Reason: string(reasonDeliveries), Count: r.Differences(), Causes: r.Causes}
	caution := RepairCaution(r)
	w = Described(w, map[string]string{
		"exported": r.ComparedAt.UTC().Format(time.RFC3339), "causes": byCause(r.Causes), "caution": caution,
	})
	if caution != "" { // a terminal shows only the finding
		w.Finding += ": " + strings.TrimSuffix(caution, "; ")
	}
	return in, w, true
}

// IfDatabaseTrails precedes the advice of a repair that would undo newer events.
const IfDatabaseTrails = "if the database gets some changes later than the topic, do not repair, " +
	"but subtract that delay from --as-of; "

// RepairCaution returns what a person must check before a repair with the recorded export, or "". r may be nil.
func RepairCaution(r *comparison.Record) (text string) {
	if r == nil {
		return ""
	}
	if r.Suspect {
		text = "the job has refused corrections, because lost events, a mistaken update and a faulty query can look alike, " +
			"so check some of the rows, and repair only if they are right; otherwise correct the database or the query; "
	}
	if r.Causes["newer_event"] > 0 {
		text += IfDatabaseTrails
	}
	return text
}

func isAboutDifferences(warningType, reason string) bool {
	return warningType == DiffersFromDatabase && reason == string(reasonDeliveries)
}

// doubtsOfComparison returns the doubt about the deliveries that the last export contradicts, which needs no warning.
// An acknowledgment does not cover the listed deliveries, because those are known to differ.
func doubtsOfComparison(f *Facts) []Doubt {
	d := Doubt{Type: DiffersFromDatabase, Reason: string(reasonDeliveries), Listed: f.Comparison.Listed()}
	if d.Listed == 0 && !f.Comparison.Overflows() {
		return nil
	}
	d.caution = RepairCaution(f.Comparison)
	if in, _, warns := OfComparison(f.Comparison); warns && d.Listed == 0 {
		d.incident = in
		d.Acknowledged = !f.active(&in)
	}
	return []Doubt{d}
}

// byCause lists the counts of causes, the largest first.
func byCause(counts map[string]int64) string {
	var parts []string
	for _, cause := range slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b)) }) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[cause], cause))
	}
	return strings.Join(parts, ", ")
}

// Disproved returns the incidents in f that clean comparisons of a coverage disprove, if the first export was taken at a time.
func Disproved(f *Facts, coverage comparison.Coverage, exported time.Time) []model.Incident {
	return slices.DeleteFunc(ofRecords(f), func(in model.Incident) bool {
		needed := CauseOf(&in).DisprovedBy
		return needed == comparison.CoversLittle || coverage < needed || in.At >= exported.UnixNano()
	})
}
