package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
)

// boardTexts is relative to this module. The dashboard takes its words from there, so that both walls say the same.
const boardTexts = "../../../api/board/english.js"

// meaning is a text of the board, such as its sentence about a type of warning.
type meaning struct{ kind, text string }

// readMeanings returns the board's texts by the prefix of their names: warning or comparison.
func readMeanings() (map[string][]meaning, error) {
	source, err := os.ReadFile(boardTexts)
	if err != nil {
		return nil, fmt.Errorf("reading the board's texts: %w", err)
	}
	all := map[string][]meaning{}
	for _, m := range regexp.MustCompile(`(?m)^  (warning|comparison)_(\w+): "(.+)",$`).FindAllStringSubmatch(string(source), -1) {
		all[m[1]] = append(all[m[1]], meaning{m[2], m[3]})
	}
	return all, nil
}

// banner shows what each of the supplier's warnings means for the desk, and its last comparison with the database.
// That line has no panel of its own, which would stay empty in a deployment that never records.
func banner(meanings map[string][]meaning) *stat.PanelBuilder {
	const on = "namespace, job, source"
	// The gauge of the warnings has only their type.
	general := strings.NewReplacer("{from}", "", "{n}", "Some", "“{field}”", "A field", "Filters and the overview may be too low", "Overdue, stuck or regions may be wrong")
	active := "(" + supplied("type", "deliverystat_warnings{"+installs+"}", "") + " > 0)"
	others := "(" + supplied("type", "deliverystat_warnings{"+installs+`,type!="source_silent"}`, "") + " > 0)"
	var silence string
	for _, m := range meanings["warning"] {
		switch m.kind {
		case "source_silent":
			silence = m.text
		case "other": // it replaces no text of a known type
			others = fmt.Sprintf(`label_replace(%s, "text", %q, "text", "")`, others, m.text)
		default:
			others = fmt.Sprintf(`label_replace(%s, "text", %q, "type", %q)`, others, general.Replace(m.text), m.kind)
		}
	}
	// As on the board, an interruption reads like a silence. Only sources have an age, because corrections advance the newest event of the input.
	silent := "(" + supplied("source", "deliverystat_source_silent{"+installs+"}", "") + " == 1 or " + interrupted() + ")"
	age := "(time() - " + supplied("source", "deliverystat_source_newest_event_timestamp_seconds{"+installs+"}", "") + " >= 0)"
	aged := func(unit string) string {
		return strings.NewReplacer("{from}", " from {{source}}", "{age}", "{{age}} "+unit).Replace(silence)
	}
	lines := []string{
		withLabel(silent, on, "age", "floor("+age+" / 60) < 120"), aged("min"),
		withLabel(silent, on, "age", "floor("+age+" / 3600) >= 2"), aged("h"),
		"group by (namespace, job) (" + silent + " unless on (" + on + ") " + age + ")", strings.Replace(silence, "events{from} for {age}", "recent events", 1),
		others, "{{text}}",
		mixed(), "Two replicas have one instance ID, so these counts may belong to another deployment. Tell your platform team",
		"0 * group by (namespace, job) (" + supplier("") + ") unless on (namespace, job) (" + active + " or " + interrupted() + " or " + mixed() + ")", "none",
		isUnknown + " * absent(" + supplier("") + ")", "unknown",
	}
	return numbers("Warnings", "What the warnings of the replica that supplied these counts mean. The board has the cause and the fix under Details. "+
		"If comparisons with the database are recorded, the last one follows. It is orange after three missed runs.",
		append(lines, comparisonLines(meanings["comparison"])...)...).
		TextMode(common.BigValueTextModeName).Orientation(common.VizOrientationAuto).
		Thresholds(steps(unknown, threshold{1, "orange"})).Span(24).Height(3)
}
