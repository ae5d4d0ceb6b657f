package main

import (
	"fmt"
	"strings"
)

// comparisonLines returns the queries and names of the board's line about the comparison with the database.
// The value is 1 if three runs are missing, else 0. A deployment that has never recorded has no result.
func comparisonLines(texts []meaning) (exprAndName []string) {
	const on = "namespace, job"
	text := map[string]string{}
	for _, m := range texts {
		text[m.kind] = m.text
	}
	gauge := func(name string) string {
		return supplied("instance", "deliverystat_comparison_"+name+"{"+installs+"}", "")
	}
	reword := func(series, label, from, to string) string {
		return fmt.Sprintf(`label_replace(%s, %[2]q, %[4]q, %[2]q, %[3]q)`, series, label, from, to)
	}

	line := withLabel(gauge("overdue"), on, "result", gauge("differences"))
	line = reword(line, "result", "0", text["none"])
	line = reword(line, "result", "1", text["one"])
	line = reword(line, "result", "([0-9]+)", strings.Replace(text["some"], "{n}", "$1", 1))

	age := "clamp_min(time() - " + gauge("timestamp_seconds") + ", 0)"
	minutes := reword(withLabel("("+line+")", on, "age", "floor("+age+" / 60) < 120"), "age", "(.+)", "$1 min")
	hours := reword(withLabel("("+line+")", on, "age", "floor("+age+" / 3600) >= 2"), "age", "(.+)", "$1 h")
	aged := "(" + minutes + " or " + hours + ")"

	name := strings.NewReplacer("{age}", "{{age}}", "{result}", "{{result}}").Replace(text["line"])
	return []string{aged + " == 0", name, aged + " == 1", name + " · " + text["missed"]}
}
