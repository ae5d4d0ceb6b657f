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

	"deliverystat/codecs"
)

// Terms is what the words of a person at the desk refer to.
type Terms struct {
	Lifecycle  *codecs.Lifecycle
	Dimensions []string       // that are counted; nil if that is not known
	Zone       *time.Location // of the person; nil: a time has to name its own
	Now        time.Time
}

// Limit reads a limit as a person has typed it. where is "" for all deliveries, or the name of
// a dimension; until is "" for ever.
func (t *Terms) Limit(status, where, value, after, until string) (l Limit, err error) {
	if l, err = t.About(status, where, value); err != nil {
		return l, err
	}
	if l.After, err = seconds(after); err != nil {
		return l, err
	}
	end, err := t.Time(until)
	l.Until = optional(end)
	return l, err
}

// Removals returns the changes that remove the limit of a status as it was typed, or those of
// all statuses. Its error is that of [Terms.About].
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

// About returns the limit without its time: what it is about.
func (t *Terms) About(status, where, value string) (l Limit, err error) {
	found, known := t.Lifecycle.Find(status)
	switch {
	case !known:
		return l, refuse("status", "%q is not a status; live statuses: %s", clip(status), strings.Join(t.live(), ", "))
	case t.Lifecycle.Terminal(found):
		return l, refuse("status", "%s is a terminal status, so it has no threshold; live statuses: %s", t.Lifecycle.Name(found), strings.Join(t.live(), ", "))
	}
	l = Limit{Status: t.Lifecycle.Name(found), Where: map[string]string{}}
	if where == "" {
		return l, nil
	}
	name := strings.ToLower(strings.TrimSpace(where))
	attribute, ok := codecs.ParseAttribute(name)
	switch {
	case !ok || attribute == codecs.OrderID:
		return l, refuse(name, "%q is not a dimension: %s", clip(name), t.counted())
	case t.Dimensions != nil && !slices.Contains(t.Dimensions, name):
		return l, refuse(name, "%s is not a counted dimension, so it cannot have thresholds: %s (see --dimensions)", name, t.counted())
	}
	if value = strings.TrimSpace(value); len(value) > 256 || value != codecs.Printable(value) {
		return l, refuse(name, "the value of %s must be at most 256 bytes without control characters", name)
	}
	l.Where[name] = value
	return l, nil
}

// counted says which dimensions a limit can be about.
func (t *Terms) counted() string {
	switch {
	case t.Dimensions == nil:
		return "a deployment can count by region, service, store_id"
	case len(t.Dimensions) == 0:
		return "this deployment has no dimensions"
	}
	return "this deployment counts by " + strings.Join(t.Dimensions, ", ")
}

// Statuses returns the statuses that somebody means: "all" are those that a delivery can be
// stuck in.
func (t *Terms) Statuses(typed string) []string {
	if _, known := t.Lifecycle.Find(typed); !known && slices.Contains([]string{"all", "*", "모두", "전체"}, strings.ToLower(strings.TrimSpace(typed))) {
		return t.live()
	}
	return []string{typed}
}

// live names the statuses that a delivery can be stuck in.
func (t *Terms) live() []string {
	var names []string
	for i := range t.Lifecycle.Len() {
		if s := codecs.Status(i); !t.Lifecycle.Terminal(s) {
			names = append(names, t.Lifecycle.Name(s))
		}
	}
	return names
}

// amount is a number with its unit, in English or Korean.
var amount = regexp.MustCompile(`^(\d{1,9}(?:[.,]\d{1,9})?)\s*(s|secs?|seconds?|초|m|mins?|minutes?|분|h|hrs?|hours?|시간|d|days?|일)(?:\s+|,\s*|$|(\d))`)

// bareMinutes is 1h30. It takes two digits, because 1h5 may be meant as 1.5h.
var bareMinutes = regexp.MustCompile(`^\d+\s*(?:h|hrs?|hours?|시간)\s*[0-5]\d$`)

const wantDuration = "the threshold must be a duration such as 40m, 1h30m or 2 hours, or never; got %q"

// seconds reads how long a delivery may be in a status, nil for as long as it likes.
func seconds(text string) (*int64, error) {
	typed := strings.ToLower(strings.TrimSpace(norm.NFKC.String(text)))
	if slices.Contains([]string{"never", "none", "off", "unlimited", "없음", "무제한"}, typed) {
		return nil, nil
	}
	d, ok := Duration(typed)
	switch {
	case !ok && typed != "" && strings.Trim(typed, "0123456789., ") == "":
		return nil, refuse("after", "%q has no unit: write %sm for minutes", clip(text), typed)
	case !ok:
		return nil, refuse("after", wantDuration, clip(text))
	case d < leastLimit, d > greatestTime:
		return nil, refuse("after", "the threshold must be between 1s and 366 days, or never; got %q", clip(text))
	}
	whole := int64(d.Round(time.Second) / time.Second)
	return &whole, nil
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
		n, err := strconv.ParseFloat(strings.ReplaceAll(rest[m[2]:m[3]], ",", "."), 64)
		if err != nil {
			return 0, false
		}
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
		if m[6] >= 0 { // the number that follows at once belongs to the next unit
			end = m[6]
		}
		rest = rest[end:]
	}
	if total > 1e9 {
		return 0, false
	}
	return time.Duration(total * float64(time.Second)), total > 0
}

// The forms of a date and a time of day, as they are left once spaces and case are evened out.
var (
	clockTime  = regexp.MustCompile(`^(\d{1,2})(?::(\d{2}))?(?::(\d{2}))?\s*(am|pm)?$`)
	koreanTime = regexp.MustCompile(`^(오전|새벽|아침|오후|낮|저녁|밤)? ?(\d{1,2})(?::(\d{2})| ?시(?: ?(\d{1,2}) ?분| ?(반))?) ?(?:까지)?$`)
	dateTime   = regexp.MustCompile(`^(\d{4})[-./](\d{1,2})[-./](\d{1,2})(?:[t,]|\s)\s*(.+)$`)
	dateOnly   = regexp.MustCompile(`^\d{4}[-./]\d{1,2}[-./]\d{1,2}$`)
)

// Time reads when something ends, the zero time for "" or "for ever": a time of day, which is
// the next one in the person's zone ("22:00", "10 pm", "밤 10시"), a date with one, RFC 3339, or a
// duration from now ("2h").
func (t *Terms) Time(text string) (time.Time, error) {
	typed := strings.ToLower(strings.Join(strings.Fields(norm.NFKC.String(text)), " "))
	if slices.Contains([]string{"", "for ever", "forever", "계속"}, typed) {
		return time.Time{}, nil
	}
	at, err := t.instant(typed, text)
	switch {
	case err != nil:
		return at, err
	case !at.After(t.Now):
		return at, refuse("until", "%s is in the past", at.Format(time.RFC3339))
	case at.Sub(t.Now) > greatestTime:
		return at, refuse("until", "%s is more than 366 days ahead: omit the end time for no expiry", at.Format(time.RFC3339))
	}
	return at.UTC().Truncate(time.Second), nil
}

// LeftUntil reads until when a delivery is left alone, as [Terms.Time] does. The words of the
// board for "its next status" are the zero time.
func (t *Terms) LeftUntil(text string) (time.Time, error) {
	if slices.Contains([]string{"its next status", "다음 상태까지"}, strings.ToLower(strings.TrimSpace(text))) {
		return time.Time{}, nil
	}
	return t.Time(text)
}

func (t *Terms) instant(typed, text string) (time.Time, error) {
	if at, err := time.Parse(time.RFC3339, strings.ToUpper(strings.Replace(typed, " ", "T", 1))); err == nil {
		return at, nil
	}
	if d, ok := Duration(strings.TrimPrefix(strings.TrimPrefix(typed, "in "), "+")); ok {
		return t.Now.Add(d), nil
	}
	wrong := refuse("until", "the end time must be a time of day such as 22:00, a date and time such as 2026-12-31 22:00, or a duration such as 2h; got %q", clip(text))
	if dateOnly.MatchString(typed) {
		return time.Time{}, refuse("until", "the end time needs a time of day, such as %s 22:00", clip(text))
	}
	year, month, day, clock := 0, 0, 0, typed
	if m := dateTime.FindStringSubmatch(typed); m != nil {
		year, month, day, clock = number(m[1]), number(m[2]), number(m[3]), m[4]
	}
	hour, minute, second, ok := timeOfDay(fromKorean(clock))
	if !ok {
		return time.Time{}, wrong
	}
	if t.Zone == nil {
		return time.Time{}, refuse("until", "%q has no time zone: specify the zone, or use a time such as %s", clip(text), t.Now.UTC().Format(time.RFC3339))
	}
	if year != 0 {
		if noon := time.Date(year, time.Month(month), day, 12, 0, 0, 0, time.UTC); noon.Day() != day || int(noon.Month()) != month {
			return noon, refuse("until", "%q is not a valid date", clip(text))
		}
		return time.Date(year, time.Month(month), day, hour, minute, second, 0, t.Zone), nil
	}
	today := t.Now.In(t.Zone)
	for ahead := 0; ; ahead++ { // the next one; an hour that clocks leave out is that much later
		at := time.Date(today.Year(), today.Month(), today.Day()+ahead, hour, minute, second, 0, t.Zone)
		if at.After(t.Now) {
			return at, nil
		}
	}
}

// fromKorean writes 22시 30분 or 밤 10시 반 as 22:30. It returns other texts as they are, also
// an hour that is not in the part of the day that it names.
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

// timeOfDay reads 22:00, 22:00:30, 10pm or 10:30 pm. 24:00 is the end of the day.
func timeOfDay(text string) (hour, minute, second int, ok bool) {
	m := clockTime.FindStringSubmatch(strings.TrimSpace(text))
	if m == nil || m[2] == "" && m[4] == "" { // a number alone may be anything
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

// number reads digits that an expression has found; "" is 0.
func number(digits string) int {
	n, _ := strconv.Atoi(digits) // they are few
	return n
}

// Name reads the name of a person.
func Name(field, text string) (string, error) {
	name := codecs.Printable(text)
	if name == "" || utf8.RuneCountInString(name) > maxName {
		return "", refuse(field, "the name must have 1 to %d characters", maxName)
	}
	return name, nil
}

// Note reads a note. It stays text, on one line.
func Note(text string) (string, error) {
	note := codecs.Printable(text)
	if n := utf8.RuneCountInString(note); n > maxNote {
		return "", refuse("note", "the note has %d characters, and the maximum is %d", n, maxNote)
	}
	return note, nil
}

// clip shortens what a person typed to what fits into a sentence.
func clip(text string) string {
	const most = 80
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "…"
}
