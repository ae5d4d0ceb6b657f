package desk

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// Terms parses the input of an operator, in the context of a deployment and a time zone.
type Terms struct {
	Lifecycle  *model.Lifecycle
	Dimensions []string       // the counted dimensions; nil if unknown
	Zone       *time.Location // of the operator; nil: a time must include its offset
	Now        time.Time
}

// Limit parses a threshold. where is a dimension name, or "" for all deliveries; until is "" for a
// permanent threshold. Its error is a *Refusal.
func (t *Terms) Limit(status, where, value, after, until string) (l Limit, err error) {
	if l, err = t.About(status, where, value); err != nil {
		return l, err
	}
	if l.After, err = parseThreshold(after); err != nil {
		return l, err
	}
	end, err := t.Time(until)
	l.Until = optional(end)
	return l, err
}

// Limits is [Terms.Limit] for the typed status, or for all statuses. A silence threshold for all statuses is "never" in a
// successful one, because a parcel in a locker has no events until it is collected.
func (t *Terms) Limits(rule Rule, typed, where, value, after, until string) ([]Limit, error) {
	statuses := t.Statuses(typed)
	limits := make([]Limit, len(statuses))
	for i, status := range statuses {
		l, err := t.Limit(status, where, value, after, until)
		if err != nil {
			return nil, err
		}
		if rule == SilentAfter && len(statuses) > 1 && t.Lifecycle.Successful(t.Lifecycle.Resolve(status)) {
			l.After = nil
		}
		limits[i] = l
	}
	return limits, nil
}

// Removals returns the changes that remove the threshold of the typed status, or those of all statuses.
// Its error is that of [Terms.About].
func (t *Terms) Removals(typed, where, value string) ([]Limit, error) {
	statuses := t.Statuses(typed)
	removals := make([]Limit, len(statuses))
	for i, status := range statuses {
		l, err := t.About(status, where, value)
		if err != nil {
			return nil, err
		}
		l.Removed, l.ofAll = true, len(statuses) > 1
		removals[i] = l
	}
	return removals, nil
}

// About returns a threshold with only its target set: the status and the dimension value. Its error is
// a *Refusal.
func (t *Terms) About(status, where, value string) (l Limit, err error) {
	found, known := t.Lifecycle.Find(status)
	switch {
	case !known:
		return l, reject("status", "%q is not a status; live statuses: %s", clip(status), strings.Join(t.live(), ", "))
	case t.Lifecycle.Terminal(found):
		return l, reject("status", "%s is a terminal status, so it has no threshold; live statuses: %s", t.Lifecycle.Name(found), strings.Join(t.live(), ", "))
	}
	l.Status = t.Lifecycle.Name(found)
	l.Where, err = t.where(where, value)
	return l, err
}

// where parses the dimension value that a rule applies to. An empty dimension is all deliveries.
func (t *Terms) where(dimension, value string) (map[string]string, error) {
	if dimension == "" {
		return map[string]string{}, nil
	}
	name := strings.ToLower(strings.TrimSpace(dimension))
	parsed, ok := model.ParseDimension(name)
	switch {
	case !ok || parsed == model.OrderID:
		return nil, reject(name, "%q is not a dimension: %s", clip(name), t.counted())
	case t.Dimensions != nil && !slices.Contains(t.Dimensions, name):
		return nil, reject(name, "%s is not a counted dimension, so it cannot have thresholds: %s (see --dimensions)", name, t.counted())
	}
	if value = strings.TrimSpace(value); len(value) > 256 || value != plaintext.Printable(value) {
		return nil, reject(name, "the value of %s must be at most 256 bytes without control characters", name)
	}
	return map[string]string{name: value}, nil
}

// counted describes the dimensions that can have thresholds, for error messages.
func (t *Terms) counted() string {
	switch {
	case t.Dimensions == nil:
		return "a deployment can count by region, service, store_id"
	case len(t.Dimensions) == 0:
		return "this deployment has no dimensions"
	}
	return "this deployment counts by " + strings.Join(t.Dimensions, ", ")
}

// Statuses expands "all" to the live statuses, and returns any other input unchanged.
func (t *Terms) Statuses(typed string) []string {
	if _, known := t.Lifecycle.Find(typed); !known && slices.Contains([]string{"all", "*", "모두", "전체"}, strings.ToLower(strings.TrimSpace(typed))) {
		return t.live()
	}
	return []string{typed}
}

// live returns the names of the live statuses.
func (t *Terms) live() []string {
	var names []string
	for i := range t.Lifecycle.Len() {
		if s := model.Status(i); !t.Lifecycle.Terminal(s) {
			names = append(names, t.Lifecycle.Name(s))
		}
	}
	return names
}

// amount is a number with its unit, in English or Korean.
var amount = regexp.MustCompile(`^(\d{1,9}(?:[.,]\d{1,9})?)\s*(s|secs?|seconds?|초|m|mins?|minutes?|분|h|hrs?|hours?|시간|d|days?|일)(?:\s+|,\s*|$|(\d))`)

// bareMinutes is 1h30. It requires two digits, because 1h5 may be meant as 1.5h.
var bareMinutes = regexp.MustCompile(`^\d+\s*(?:h|hrs?|hours?|시간)\s*[0-5]\d$`)

// parseThreshold returns a threshold in seconds, or nil for "never".
func parseThreshold(text string) (*int64, error) {
	typed := strings.ToLower(strings.TrimSpace(norm.NFKC.String(text)))
	if slices.Contains([]string{"never", "none", "off", "unlimited", "없음", "무제한"}, typed) {
		return nil, nil
	}
	d, ok := Duration(typed)
	switch {
	case !ok && typed != "" && strings.Trim(typed, "0123456789., ") == "":
		return nil, reject("after", "%q has no unit: write %sm for minutes", clip(text), typed)
	case !ok:
		return nil, reject("after", "the threshold must be a duration such as 40m, 1h30m or 2 hours, or never; got %q", clip(text))
	case d < minThreshold, d > maxDuration:
		return nil, reject("after", "the threshold must be between 1s and 366 days, or never; got %q", clip(text))
	}
	return new(int64(d.Round(time.Second) / time.Second)), nil
}

// Duration reads a duration as people type it: 40m, 1h30m, 1h30, "1 hour 30 min", 1.5h, 90분.
func Duration(text string) (time.Duration, bool) {
	rest := strings.ToLower(strings.TrimSpace(norm.NFKC.String(text)))
	if bareMinutes.MatchString(rest) {
		rest += "m"
	}
	total := 0.0
	for rest != "" {
		m := amount.FindStringSubmatchIndex(rest)
		if m == nil {
			return 0, false
		}
		n, _ := strconv.ParseFloat(strings.ReplaceAll(rest[m[2]:m[3]], ",", "."), 64) // amount matches only valid numbers
		unit := time.Second
		switch u := rest[m[4]:m[5]]; {
		case u[0] == 'm' || u == "분":
			unit = time.Minute
		case u[0] == 'h' || u == "시간":
			unit = time.Hour
		case u[0] == 'd' || u == "일":
			unit = 24 * time.Hour
		}
		total += n * unit.Seconds()
		end := m[1]
		if m[6] >= 0 { // a digit directly after the unit starts the next amount
			end = m[6]
		}
		rest = rest[end:]
	}
	if total > 1e9 {
		return 0, false
	}
	return time.Duration(total * float64(time.Second)), total > 0
}

// The formats of dates and times of day, after spaces and case are normalized.
var (
	clockTime  = regexp.MustCompile(`^(\d{1,2})(?::(\d{2}))?(?::(\d{2}))?\s*(am|pm)?$`)
	fourDigits = regexp.MustCompile(`^(\d{2})(\d{2})$`) // fewer digits may be meant as minutes
	koreanTime = regexp.MustCompile(`^(오전|새벽|아침|오후|낮|저녁|밤)? ?(\d{1,2})(?::(\d{2})| ?시(?: ?(\d{1,2}) ?분| ?(반))?) ?(?:까지)?$`)
	dateTime   = regexp.MustCompile(`^(\d{4})[-./](\d{1,2})[-./](\d{1,2})(?:[t,]|\s)\s*(.+)$`)
	dateOnly   = regexp.MustCompile(`^\d{4}[-./]\d{1,2}[-./]\d{1,2}$`)
)

// Time parses an expiry: a time of day, meaning its next occurrence in t.Zone ("22:00", "10 pm", "밤
// 10시"), a date and time, RFC 3339, or a duration from now ("2h"). It returns the zero time for "" or
// "for ever".
func (t *Terms) Time(text string) (time.Time, error) {
	typed := strings.ToLower(strings.Join(strings.Fields(norm.NFKC.String(text)), " "))
	if slices.Contains([]string{"", "for ever", "forever", "계속"}, typed) {
		return time.Time{}, nil
	}
	at, err := t.parseInstant(typed, text)
	switch {
	case err != nil:
		return at, err
	case !at.After(t.Now):
		return at, reject("until", "%s is in the past", at.Format(time.RFC3339))
	case at.Sub(t.Now) > maxDuration:
		return at, reject("until", "%s is more than 366 days ahead: omit the end time for no expiry", at.Format(time.RFC3339))
	}
	return at.UTC().Truncate(time.Second), nil
}

// LeftUntil parses the end of a snooze like [Terms.Time]. The board's phrases for "its next status"
// yield the zero time.
func (t *Terms) LeftUntil(text string) (time.Time, error) {
	if slices.Contains([]string{"its next status", "다음 상태까지"}, strings.ToLower(strings.TrimSpace(text))) {
		return time.Time{}, nil
	}
	return t.Time(text)
}

func (t *Terms) parseInstant(typed, text string) (time.Time, error) {
	if at, err := time.Parse(time.RFC3339, strings.ToUpper(strings.Replace(typed, " ", "T", 1))); err == nil {
		return at, nil
	}
	if d, ok := Duration(strings.TrimPrefix(strings.TrimPrefix(typed, "in "), "+")); ok {
		return t.Now.Add(d), nil
	}
	if dateOnly.MatchString(typed) {
		return time.Time{}, reject("until", "the end time needs a time of day, such as %s 22:00", clip(text))
	}
	year, month, day, clock := 0, 0, 0, typed
	if m := dateTime.FindStringSubmatch(typed); m != nil {
		year, month, day, clock = number(m[1]), number(m[2]), number(m[3]), m[4]
	}
	hour, minute, second, ok := timeOfDay(fromKorean(clock))
	if !ok {
		return time.Time{}, reject("until", "the end time must be a time of day such as 22:00, a date and time such as 2026-12-31 22:00, or a duration such as 2h; got %q", clip(text))
	}
	if t.Zone == nil {
		return time.Time{}, reject("until", "%q has no time zone: specify the zone, or use a time such as %s", clip(text), t.Now.UTC().Format(time.RFC3339))
	}
	if year != 0 {
		if noon := time.Date(year, time.Month(month), day, 12, 0, 0, 0, time.UTC); noon.Day() != day || int(noon.Month()) != month {
			return noon, reject("until", "%q is not a valid date", clip(text))
		}
		return time.Date(year, time.Month(month), day, hour, minute, second, 0, t.Zone), nil
	}
	today := t.Now.In(t.Zone)
	for ahead := 0; ; ahead++ { // the next occurrence; a time in a daylight saving gap is shifted
		at := time.Date(today.Year(), today.Month(), today.Day()+ahead, hour, minute, second, 0, t.Zone)
		if at.After(t.Now) {
			return at, nil
		}
	}
}

// fromKorean converts 22시 30분 or 밤 10시 반 to 22:30. It returns other text unchanged, including an hour
// outside the part of the day that it names.
func fromKorean(text string) string {
	m := koreanTime.FindStringSubmatch(text)
	if m == nil {
		return text
	}
	hour, minute := number(m[2]), number(m[3]+m[4])
	if m[5] != "" {
		minute = 30
	}
	// The first and the last hour of each part of the day. The night goes on past midnight.
	part := map[string][2]int{
		"": {0, 24}, "오전": {0, 11}, "새벽": {0, 7}, "아침": {4, 11}, "낮": {10, 18}, "오후": {12, 23}, "저녁": {16, 24}, "밤": {18, 29},
	}[m[1]]
	for h := part[0]; h <= part[1]; h++ {
		if h == hour && h <= 24 || m[1] != "" && hour <= 12 && h%12 == hour%12 {
			if h > 24 || h == 24 && minute > 0 && m[1] != "" {
				h -= 24
			}
			return fmt.Sprintf("%d:%02d", h, minute)
		}
	}
	return text
}

// timeOfDay reads 22:00, 2200, 22:00:30, 10pm or 10:30 pm. 24:00 is the end of the day.
func timeOfDay(text string) (hour, minute, second int, ok bool) {
	m := clockTime.FindStringSubmatch(fourDigits.ReplaceAllString(strings.TrimSpace(text), "$1:$2"))
	if m == nil || m[2] == "" && m[4] == "" { // a bare number is ambiguous
		return 0, 0, 0, false
	}
	hour, minute, second = number(m[1]), number(m[2]), number(m[3])
	if m[4] != "" {
		if hour < 1 || hour > 12 {
			return 0, 0, 0, false
		}
		hour %= 12
		if m[4] == "pm" {
			hour += 12
		}
	}
	return hour, minute, second, minute < 60 && second < 60 && (hour < 24 || hour == 24 && minute == 0 && second == 0)
}

// number parses digits that a regular expression has matched; "" is 0.
func number(digits string) int {
	n, _ := strconv.Atoi(digits) // too few digits to overflow
	return n
}

// Name normalizes the name of a person. Its error is a *Refusal of field.
func Name(field, text string) (string, error) {
	name := plaintext.Printable(text)
	if name == "" || utf8.RuneCountInString(name) > maxName {
		return "", reject(field, "the name must have 1 to %d characters", maxName)
	}
	return name, nil
}

// Note normalizes a note to one line of printable text. It returns a *Refusal if that is too long.
func Note(text string) (string, error) {
	note := plaintext.Printable(text)
	if n := utf8.RuneCountInString(note); n > maxNote {
		return "", reject("note", "the note has %d characters, and the maximum is %d", n, maxNote)
	}
	return note, nil
}

// clip truncates user input for an error message.
func clip(text string) string {
	const maxLen = 80
	if len(text) <= maxLen {
		return text
	}
	return strings.ToValidUTF8(text[:maxLen], "") + "…"
}
