package backfill

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// Report accounts for every row: Rows = Published + Redundant + BeyondReach + late + Removed + Ignored + Invalid.
type Report struct {
	Rows, Published, Ignored, Invalid int
	Redundant                         int                  // duplicates, and old events of deliveries that are evicted immediately
	BeyondReach                       int                  // rows of deliveries that ended before the reach of the endings, which can change no count
	Removed                           int                  // rows that the column removed excludes
	Live, Closed                      int                  // deliveries with a published event
	Unknown                           corrections.Problems // published rows whose status is not in the lifecycle

	late      []corrections.Row
	abandoned []corrections.Row // the last row of each such delivery
	removed   []corrections.Row // likewise
	undated   int               // deliveries with one row, which is closed and has only updated_at
	notes     []string
	warning   string

	settings        *counting.Settings
	dryRun, running bool
}

// noteStatus lists a published row if its status is not in the lifecycle.
func (r *Report) noteStatus(row *corrections.Row) {
	if row.Status != model.Unknown {
		return
	}
	if raw := row.Event().RawStatus; raw != "" {
		r.Unknown.Add(int64(row.Line), "%s", raw)
	}
}

// Err returns an error if a row was not imported, or its delivery is not counted as the row says.
func (r *Report) Err() error {
	if len(r.late)+len(r.abandoned)+r.Invalid == 0 {
		return nil
	}
	return fmt.Errorf("some rows were left out, or their deliveries abandoned: %d late, %d invalid, %d abandoned", len(r.late), r.Invalid, len(r.abandoned))
}

// Text returns the report for people.
func (r *Report) Text() string {
	var b strings.Builder
	published := "published and counted"
	switch {
	case r.dryRun:
		published = "would be published"
	case !r.running:
		published = "published; deliverystat serve will count them"
	}
	fmt.Fprintf(&b, "%d rows\n  %d %s\n  %d late, not published\n  %d duplicated or superseded long ago, not needed\n  %d ignored by the profile\n  %d invalid, skipped\n",
		r.Rows, r.Published, published, len(r.late), r.Redundant, r.Ignored, r.Invalid)
	if r.BeyondReach > 0 {
		fmt.Fprintf(&b, "  %d of deliveries that ended longer ago than the table remembers, not published: they would change no count\n", r.BeyondReach)
	}
	if r.Removed > 0 {
		fmt.Fprintf(&b, "  %d marked as removed, not published\n", r.Removed)
	}
	fmt.Fprintf(&b, "%d deliveries: %d live, %d closed, %d abandoned\n", r.Live+r.Closed+len(r.abandoned), r.Live, r.Closed, len(r.abandoned))
	const reconcile = "pass a current export of the database to deliverystat reconcile --apply --as-of=now"
	const repair = "pass a current export of the database to deliverystat reconcile --as-of=now --repair"
	if len(r.late) > 0 {
		why := fmt.Sprintf("have no ending, which is kept for at most %v (--remember-endings)", r.settings.RememberEndings)
		fmt.Fprintf(&b, "\nThese rows are late: their deliveries may have ended and %s.\nTo keep them, %s.\n%s", why, reconcile, lines(r.late))
	}
	if len(r.abandoned) > 0 {
		fmt.Fprintf(&b, "\nThese deliveries count as ABANDONED, because their last event is older than %v (--abandon-after).\n"+
			"To keep them live, %s.\n%s", r.settings.AbandonAfter, reconcile, lines(r.abandoned))
	}
	if len(r.removed) > 0 {
		fmt.Fprintf(&b, "\nThese deliveries were removed after their last row, and stay removed.\nTo count them again, %s.\n%s", reconcile, lines(r.removed))
	}
	if r.Unknown.Count > 0 {
		fmt.Fprintf(&b, "\nThese statuses are not in the lifecycle and count as UNKNOWN, unless they follow an outcome. Add them to the profile.\n%s", &r.Unknown)
	}
	if r.undated > 0 {
		fmt.Fprintf(&b, "note: %d deliveries have one row, and close at its updated_at, without a promise; if a rating can move that, add the column closed_at, or %s\n", r.undated, repair)
	}
	for _, note := range r.notes {
		fmt.Fprintf(&b, "note: %s\n", note)
	}
	if r.warning != "" {
		fmt.Fprintf(&b, "warning: %s\n", r.warning)
	}
	return b.String()
}

// ForJSON returns the output of --output=json.
func (r *Report) ForJSON() any {
	notes := append([]string{}, r.notes...)
	if r.warning != "" {
		notes = append(notes, r.warning)
	}
	return map[string]any{
		"ok": r.Err() == nil, "dry_run": r.dryRun, "notes": notes,
		"rows": map[string]int{
			"total": r.Rows, "published": r.Published, "late": len(r.late), "redundant": r.Redundant, "beyond_endings": r.BeyondReach,
			"removed": r.Removed, "ignored": r.Ignored, "invalid": r.Invalid, "unknown_status": r.Unknown.Count,
		},
		"deliveries": map[string]int{
			"live": r.Live, "closed": r.Closed, "abandoned": len(r.abandoned), "removed": len(r.removed), "undated": r.undated,
		},
	}
}

func lines(rows []corrections.Row) string {
	slices.SortStableFunc(rows, func(a, b corrections.Row) int { return cmp.Compare(a.Line, b.Line) })
	var list corrections.Problems
	for i := range rows {
		list.Add(int64(rows[i].Line), "%s at %s", rows[i].ID(), corrections.Instant(rows[i].OccurredAt))
	}
	return list.String()
}
