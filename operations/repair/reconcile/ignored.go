package reconcile

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/internal/humanize"
)

// This file names the counted deliveries whose exported row has a status that the profile ignores. They are compared
// as if the export lacked them, because some users exclude a status on purpose. But the export is not at fault.

const (
	countIgnoredStatus = "to count that status, change the filter, list the status in the lifecycle, " +
		"restart with --accept-new-meaning, and run deliverystat reread"
	maxIgnoredStatuses = 5 // that a message lists
)

func (l *ledger) hasIgnoredStatus(d *delivery) bool {
	return d.export == nil && d.marked == nil && l.ignored.ByID[d.id] != ""
}

// ignoredAmong returns the IDs of the differences that stem from an ignored status, and that match.
func (r *Report) ignoredAmong(match func(*Difference) bool) (ids []string) {
	for i := range r.Differences {
		if d := &r.Differences[i]; d.Cause == causeIgnoredStatus && match(d) {
			ids = append(ids, d.ID)
		}
	}
	return ids
}

// describeIgnored names the statuses of some ignored rows, the filter, and the remedy.
func (l *ledger) describeIgnored(ids []string) string {
	rows := map[string]int{}
	for _, id := range ids {
		rows[l.ignored.ByID[id]]++
	}
	statuses := slices.Sorted(maps.Keys(rows))
	slices.SortStableFunc(statuses, func(a, b string) int { return rows[b] - rows[a] })
	var parts []string
	for _, status := range statuses[:min(len(statuses), maxIgnoredStatuses)] {
		parts = append(parts, fmt.Sprintf("%d %q", rows[status], status))
	}
	return fmt.Sprintf("the export has %s in a status (%s) that the profile ignores by the filter %s; %s",
		humanize.Count(len(ids), "counted delivery"), strings.Join(parts, ", "), l.ignored.Filter, countIgnoredStatus)
}
