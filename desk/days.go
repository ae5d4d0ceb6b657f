package desk

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"deliverystat/internal/timeparse"
)

// weekdays returns the stored names of the days.
func weekdays() []string { return []string{"Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"} }

// Calendar parses working days. where is a dimension name, or "" for all deliveries. An empty zone and
// nil holidays stay unset: see [State.SetCalendar]. Each holiday is a date or a range of dates, and may
// have a name. Its error is a *Refusal.
func (t *Terms) Calendar(where, value, days, zone string, holidays []string) (c Calendar, err error) {
	if c.Where, err = t.where(where, value); err != nil {
		return c, err
	}
	if c.Days, err = parseDays(days); err != nil {
		return c, err
	}
	if c.Zone = strings.TrimSpace(zone); c.Zone != "" && timeparse.Zone(c.Zone) == nil {
		return c, reject("zone", "%q is not an IANA time zone such as Asia/Seoul", clip(c.Zone))
	}
	if holidays != nil {
		c.Holidays, err = parseHolidays(holidays)
	}
	return c, err
}

// CalendarRemoval returns the change that removes a calendar. Its error is a *Refusal.
func (t *Terms) CalendarRemoval(where, value string) (Calendar, error) {
	target, err := t.where(where, value)
	return Calendar{Where: target, Removed: true}, err
}

var (
	dayRange     = regexp.MustCompile(`\s*(?:[-–—~〜]|\.\.|\b(?:to|through|thru)\b|부터|에서)\s*`)
	daySeparator = regexp.MustCompile(`[\s,;/&+·、]+|\band\b|까지`)
	koreanDay    = regexp.MustCompile(`([월화수목금토일])(?:요일)?`)
)

// parseDays reads Mon-Fri, "mon, wed and friday", Sun-Thu, weekdays, 월~금 or 월화수.
func parseDays(text string) ([]string, error) {
	invalid := reject("days", "the working days must be a range or list such as Mon-Fri or Mon,Wed,Sat, or all; got %q", clip(text))
	typed := strings.NewReplacer(
		"every day", "mon-sun", "everyday", "mon-sun", "daily", "mon-sun", "all days", "mon-sun", "all", "mon-sun", "매일", "mon-sun", "모두", "mon-sun", "전체", "mon-sun",
		"weekdays", "mon-fri", "평일", "mon-fri", "주중", "mon-fri", "weekends", "sat-sun", "weekend", "sat-sun", "주말", "sat-sun",
	).Replace(strings.ToLower(norm.NFKC.String(text)))
	typed = koreanDay.ReplaceAllStringFunc(typed, func(day string) string {
		return " " + strings.ToLower(weekdays()[strings.Index("월화수목금토일", day[:len("월")])/len("월")]) + " "
	})
	var working [7]bool
	for _, item := range daySeparator.Split(dayRange.ReplaceAllString(typed, "-"), -1) {
		if item == "" {
			continue
		}
		from, to, isRange := strings.Cut(item, "-")
		if !isRange {
			to = from
		}
		first, last := weekday(from), weekday(to)
		if first < 0 || last < 0 {
			return nil, invalid
		}
		for i := range (last-first+7)%7 + 1 {
			working[(first+i)%7] = true
		}
	}
	var days []string
	for i, name := range weekdays() {
		if working[i] {
			days = append(days, name)
		}
	}
	if days == nil {
		return nil, invalid
	}
	return days, nil
}

// weekday returns the number of a day from Monday, given at least two letters of its name; or -1.
func weekday(typed string) int {
	typed = strings.TrimSuffix(typed, ".")
	for i := range 7 {
		if len(typed) >= 2 && strings.HasPrefix(strings.ToLower(time.Weekday((i+1)%7).String())+"s", typed) {
			return i
		}
	}
	return -1
}

// DaysText formats the days of a calendar as Mon-Fri or Mon,Wed,Sat.
func DaysText(days []string) string {
	var parts []string
	for len(days) > 0 {
		n, first := 1, slices.Index(weekdays(), days[0])
		for n < len(days) && slices.Index(weekdays(), days[n]) == first+n {
			n++
		}
		if n > 2 {
			parts = append(parts, days[0]+"-"+days[n-1])
		} else {
			parts = append(parts, days[:n]...)
		}
		days = days[n:]
	}
	return strings.Join(parts, ",")
}

// datePattern is a date that starts with its year, because 01/02/2027 is ambiguous. A spreadsheet may
// append midnight.
const datePattern = `\b(\d{4})(?:\s*[-./년]\s*(\d{1,2})\s*[-./월]\s*(\d{1,2})|(\d{2})(\d{2}))(?:[ T]0?0:00(?::00)?)?\b일?`

var (
	holidayDates = regexp.MustCompile(datePattern + `(?:\.?\s*(?:\([^)]*\))?\s*(?:[-–—~〜]|\.\.|to|부터)\s*` + datePattern + `)?`)
	// dateFragment is a word that may be a part of a date, such as the end of 2027-02-06~09. A name
	// may have an ordinal or a year.
	dateFragment = regexp.MustCompile(`^[^\pL\d]*\d[^\pL]*(?:[년월일][^\pL]*)*$`)
	partOfName   = regexp.MustCompile(`^(?:\d\.|\(?20\d\d\)?)$`)
)

// parseHolidays returns the sorted dates in lines. It skips blank lines, comments after #, and "none".
func parseHolidays(lines []string) ([]string, error) {
	dates := map[string]bool{}
	for _, line := range lines {
		typed, _, _ := strings.Cut(norm.NFKC.String(line), "#")
		if slices.Contains([]string{"", "none", "없음"}, strings.ToLower(strings.Trim(typed, " \t\r,;\""))) {
			continue
		}
		found := holidayDates.FindAllStringSubmatch(typed, -1)
		rest := strings.FieldsFunc(holidayDates.ReplaceAllString(typed, " "), func(r rune) bool { return strings.ContainsRune(" \t\r\n,;\"", r) })
		if len(found) == 0 || slices.ContainsFunc(rest, func(word string) bool { return dateFragment.MatchString(word) && !partOfName.MatchString(word) }) {
			return nil, reject("holidays", "a holiday must be a date such as 2026-12-25, or a range such as 2027-02-06..2027-02-09; got %q", clip(strings.TrimSpace(line)))
		}
		for _, m := range found {
			first, ok := holidayDate(m[1:6])
			last := first
			if ok && m[6] != "" {
				last, ok = holidayDate(m[6:11])
			}
			if !ok || last.Before(first) {
				return nil, reject("holidays", "%q is not a valid date or ascending range between 2000 and 2100", clip(m[0]))
			}
			for date := first; !date.After(last); date = date.AddDate(0, 0, 1) {
				if dates[date.Format(time.DateOnly)] = true; len(dates) > maxHolidays {
					return nil, reject("holidays", "a calendar can have at most %d holidays: remove past ones", maxHolidays)
				}
			}
		}
	}
	return append([]string{}, slices.Sorted(maps.Keys(dates))...), nil
}

// holidayDate returns the date of the groups of datePattern, and whether it exists.
func holidayDate(m []string) (time.Time, bool) {
	year, month, day := number(m[0]), number(m[1]+m[3]), number(m[2]+m[4])
	date := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	return date, 2000 <= year && year <= 2100 && int(date.Month()) == month && date.Day() == day
}
