//go:build e2e

package upgrade_test

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
)

// explainedLines returns what the JSON of explain says has happened, and the row, as the lines that the captures of all
// releases have. It leaves out the reasons, and where and when a record was written, which differs each time for those
// that come from a source.
func explainedLines(explained gjson.Result) (lines []string) {
	for _, step := range explained.Get("steps").Array() {
		column := func(name string) string { return cmp.Or(step.Get(name).Str, "-") }
		status, result := column("status"), column("result")
		if raw := step.Get("raw_status").Str; raw != "" {
			status += " (" + raw + ")"
		}
		if result == "rejected" {
			result = "refused: " + column("rejection")
		}
		switch {
		case step.Get("input_offset").Type == gjson.Null: // it was rejected elsewhere
		case step.Get("record").IsObject():
			lines = append(lines, strings.Join([]string{column("occurred_at"), status, column("event_id"), result}, " | "))
		default:
			lines = append(lines, result)
		}
	}
	if removal := explained.Get("removal"); removal.IsObject() {
		return append(lines, "row: removed by "+removal.Get("by").Str+" ("+removal.Get("reason").Str+")")
	}
	if delivery := explained.Get("delivery"); delivery.IsObject() {
		return append(lines, rowLines(delivery)...)
	}
	return append(lines, "row: none")
}

func rowLines(delivery gjson.Result) []string {
	row := "row: " + delivery.Get("status").Str + " since " + delivery.Get("since").Str
	if closedAt := delivery.Get("closed_at").Str; closedAt != "" {
		row += ", closed at " + closedAt
	}
	var timeline, dimensions, attributes []string
	for _, stay := range delivery.Get("timeline").Array() {
		text := stay.Get("status").Str + " " + stay.Get("first").Str
		if last := stay.Get("last").Str; last != stay.Get("first").Str {
			text += " to " + last
		}
		if by := stay.Get("corrected_by").Str; by != "" {
			text += " (correction by " + by + ")"
		}
		timeline = append(timeline, text)
	}
	for _, name := range []string{"order_id", "region", "service", "store_id"} {
		if value := delivery.Get("dimensions." + name).Str; value != "" {
			dimensions = append(dimensions, name+"="+value)
		}
	}
	for name, value := range delivery.Get("attributes").ForEach {
		if value.Str == "" {
			attributes = append(attributes, name.Str+" cleared")
		} else {
			attributes = append(attributes, name.Str+"="+strconv.Quote(value.Str))
		}
	}
	lines := []string{row, "  timeline: " + strings.Join(timeline, ", ")}
	if dimensions != nil {
		lines = append(lines, "  attributes: "+strings.Join(dimensions, ", "))
	}
	if attributes != nil {
		lines = append(lines, "  named attributes: "+strings.Join(attributes, ", "))
	}
	return lines
}
