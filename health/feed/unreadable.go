package feed

import (
	"regexp"
	"strconv"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// unreadableIn returns the counter of the dropped values of a field.
func unreadableIn(a *model.Traffic, field int) *int64 {
	if field == closedAt {
		return &a.UnreadableClosings
	}
	return &a.Unreadable[field]
}

// sumUnreadable returns the dropped values of a field in some hours.
func sumUnreadable(hours []model.Traffic, field int) (n int64) {
	for i := range hours {
		n += *unreadableIn(&hours[i], field)
	}
	return n
}

// problemIn returns the text that says why a time was dropped. Dimensions have none.
func problemIn(a *model.Traffic, field int) *string {
	if field == closedAt {
		return &a.ClosingProblem
	}
	return &a.Problems[field-promisedBy]
}

func countUnreadable(a *model.Traffic, d *input.Decoded) {
	for name, action := range d.Repairs.All() {
		field := fieldNumber(name)
		if field < 0 || action != "dropped" {
			continue
		}
		count := unreadableIn(a, field)
		*count++
		if field >= promisedBy && *count == 1 {
			*problemIn(a, field) = problemOf(name, d.Detail)
		}
	}
}

// nextProblem matches where a detail continues with another field. A problem may have a semicolon of its own.
var nextProblem = regexp.MustCompile(`; (?:promised_by|starts_at|closed_at) "`)

// problemOf returns what the detail of a decoded event says about a field, such as "has no time zone". It omits the
// value, which may be anything if the wrong field is mapped, while warnings are logged.
func problemOf(name, detail string) string {
	for detail != "" {
		field, rest, _ := strings.Cut(detail, " ")
		value, _ := strconv.QuotedPrefix(rest) // "" if there is none
		problem, others := rest[len(value):], ""
		next := nextProblem.FindStringIndex(problem)
		if next != nil {
			problem, others = problem[:next[0]], problem[next[0]+len("; "):]
		}
		if field == name {
			return strings.TrimSpace(problem)
		}
		detail = others
	}
	return ""
}
