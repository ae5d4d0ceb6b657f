package main

import (
	"fmt"
	"strings"
)

// PromQL has no conditions, so these matchers select a metric by whether a variable is set to All:
// its value is then ".*", and no other value matches an instance.
const (
	anyRegion  = `,instance=~"$region"`
	anyService = `,instance=~"$service"`
	oneRegion  = `,instance!~"$region",region=~"$region"`
	oneService = `,instance!~"$service",service=~"$service"`
)

// supplier returns one series, of the replica that supplies all counts: the freshest of those with
// stuck counts, or else of those with any. Maxima over replicas at different positions would count a
// delivery in two statuses. The time of the sample is part of the rank, because the last sample of a
// replaced pod can stay for five minutes.
func supplier(offset string) string {
	staleness := "deliverystat_staleness_seconds{" + installs + "}" + offset
	freshestWith := func(metric string) string {
		return fmt.Sprintf("topk by (namespace, job) (1, (timestamp(%[1]s) - %[1]s) and on (namespace, job, instance) deliverystat_%[2]s{%[3]s}%[4]s)",
			staleness, metric, installs, offset)
	}
	return "(" + freshestWith("stuck_deliveries") + " or on (namespace, job) " + freshestWith("deliveries") + ")"
}

// supplied keeps the series of the supplier, with the given labels.
func supplied(labels, series, offset string) string {
	return "max by (namespace, job, " + labels + ") ((" + series + ") and on (namespace, job, instance) " + supplier(offset) + ")"
}

// trust is 2 if the supplier has a warning or if the selection is mixed, else 1 if its counts or stuck counts are staler than the
// default of --stale-after, if a source is interrupted, or if a scrape interval of a minute does not explain the age of its samples, else 0.
func trust() string {
	over := func(series string, seconds int) string {
		return fmt.Sprintf("((%s) and on (namespace, job, instance) %s) > bool %d", series, supplier(""), seconds)
	}
	staleness := "deliverystat_staleness_seconds{" + installs + "}"
	levels := []string{
		"2 * " + mixed(),
		"2 * (" + supplied("type", "deliverystat_warnings{"+installs+"}", "") + " > bool 0)",
		"(" + over("deliverystat_stuck_staleness_seconds{"+installs+"}", 30) + ") == 1",
		"(" + over("time() - timestamp("+staleness+")", maxSampleAge) + ") == 1",
		interrupted(),
		"(" + over(staleness, 30) + ")",
	}
	return "max by (namespace, job) (" + strings.Join(levels, " or ") + ")"
}

// maxSampleAge is the age in seconds above which a scrape was missed, for intervals of up to a minute.
const maxSampleAge = 90

// mixed is 1 if two targets have one instance ID. They usually belong to two deployments, which a label other than cluster tells apart.
func mixed() string {
	scraped := fmt.Sprintf("time() - timestamp(deliverystat_replica_info{%s}) < %d", installs, maxSampleAge)
	return "group by (namespace, job) (count by (namespace, job, instance_id) (group by (namespace, job, instance_id, instance) (" + scraped + ")) > 1)"
}

// interrupted is 1 for each source that was busy and has stopped, and that has no warning yet.
func interrupted() string {
	return "(" + supplied("source", "deliverystat_source_interrupted{"+installs+"}", "") + " == 1)"
}

// selection returns the series of a gauge for the selected region and service. At most one of its parts has any.
func selection(metric, matchers, offset string) string {
	variants := [][2]string{{"", anyRegion + anyService}, {"_by_region", oneRegion + anyService}, {"_by_service", anyRegion + oneService}}
	if metric != closedToday { // which is not counted by pairs
		variants = append(variants, [2]string{"_by_region_and_service", oneRegion + oneService})
	}
	var parts []string
	for _, v := range variants {
		parts = append(parts, "deliverystat_"+metric+v[0]+"{"+installs+v[1]+matchers+"}"+offset)
	}
	return strings.Join(parts, " or ")
}

// selected returns a gauge by status for the selected region and service.
func selected(metric, offset string) string {
	return supplied("status", selection(metric, "", offset), offset)
}

const closedToday = "closed_today_deliveries"

// deliveredToday sums the successful outcomes, and keeps the label time_zone.
func deliveredToday() string {
	successful := "(" + selection(closedToday, "", "") + ") and on (namespace, job, instance, status) deliverystat_successful_status{" + installs + "}"
	return "sum by (namespace, job, time_zone) (" + supplied("status, time_zone", successful, "") + ")"
}

// sinceMidnight is deliveredToday with a label note, which names the time zone, or says why there is no count.
func sinceMidnight() string {
	bothSelected := "group by (namespace, job) (deliverystat_deliveries{" + installs + `,instance!~"$region",instance!~"$service"})`
	return fmt.Sprintf(`label_replace(%s, "note", "Since midnight, $1", "time_zone", "(.*)")`+
		` or label_replace(%s * %s, "note", "Select a region or a service, not both", "", "")`, deliveredToday(), isUnknown, bothSelected)
}

func unsuccessfulToday() string {
	closed := total(selected(closedToday, ""))
	return orUnknown(fmt.Sprintf("1 - %s / (%s > 0) or %s * group by (namespace, job) (%s == 0)", total(deliveredToday()), closed, noneClosed, closed))
}

// punctuality divides the arrivals of the window whose label promise matches part by those
// that match whole. It is absent without any, and has the length of the window in the label hours.
func punctuality(part, whole string) string {
	count := func(promises string) string {
		return total(supplied("promise", selection("successful_deliveries", `,promise=~"`+promises+`"`, ""), ""))
	}
	hours := "round(max by (namespace, job) (deliverystat_closed_window_seconds{" + installs + "}) / 3600, 0.01)"
	return withLabel("("+count(part)+" / ("+count(whole)+" > 0))", "namespace, job", "hours", hours)
}

// withLabel adds the values of one query to the series of another, as a label.
func withLabel(series, on, label, values string) string {
	return fmt.Sprintf("%[1]s * on (%[2]s) group_left (%[3]s) count_values by (%[2]s) (%[3]q, %[4]s)", series, on, label, values)
}

// byRegion returns a gauge by region for the selected region and service. _other is not a region.
func byRegion(metric string) string {
	return "sum by (namespace, job, region) (" + supplied("region, status", fmt.Sprintf(
		`deliverystat_%[1]s_by_region{%[2]s%[3]s} or deliverystat_%[1]s_by_region_and_service{%[2]s%[4]s}`,
		metric, installs+`,region=~"$region",region!="_other"`, anyService, oneService), "") + ")"
}

// minLive is the least denominator by which regions are ranked, as on the board.
const minLive = 10

// worstRegions returns the rank value of each region, with its counts in the label summary.
func worstRegions() string {
	const on = "namespace, job, region"
	stuck, live := byRegion("stuck_deliveries"), byRegion("deliveries")
	ranked := withLabel(withLabel(fmt.Sprintf("(%s / clamp_min(%s > 0, %d))", stuck, live, minLive), on, "stuck", stuck), on, "live", live)
	joined := `label_join(` + ranked + `, "summary", ";", "stuck", "live", "region")`
	return `label_replace(label_replace(` + joined + `, "summary", "no region · $1 of $2", "summary", "([0-9]+);([0-9]+);"),` +
		` "summary", "· $1 of $2", "summary", "(?s)([0-9]+);([0-9]+);.+")` +
		` or on () label_replace(vector(` + isUnknown + `), "summary", "no live deliveries, or no counts by region", "", "")`
}

func total(byStatus string) string { return "sum by (namespace, job) (" + byStatus + ")" }

// share is 0, not NaN, where nothing is live.
func share(part, whole string) string { return "(" + part + " / clamp_min(" + whole + ", 1))" }

// labelled adds rank and status_label to series by status. Replicas may disagree about a label
// during a rollout, hence topk.
func labelled(byStatus string) string {
	return byStatus + " * on (namespace, job, status) group_left (rank, status_label) " +
		"topk by (namespace, job, status) (1, max by (namespace, job, status, rank, status_label) (deliverystat_status_info{" + installs + "}))"
}

// timeInStatus returns a quantile by status. The comparison drops the NaN of a status without observations.
func timeInStatus(quantile float64) string {
	return fmt.Sprintf("(histogram_quantile(%v, sum by (namespace, job, status, le) (rate(deliverystat_status_duration_seconds_bucket{%s}[1h]))) >= 0)", quantile, installs)
}

func deliveryTime(quantile float64, offset string) string {
	return fmt.Sprintf("histogram_quantile(%[1]v, sum by (namespace, job, le) (rate(deliverystat_delivery_duration_seconds_bucket{%[2]s}[1h]%[3]s)"+
		" and on (namespace, job, status) deliverystat_successful_status{%[2]s})) >= 0", quantile, installs, offset)
}
