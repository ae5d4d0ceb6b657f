package timeparse

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
)

// A slot is read only where a profile says so, because "09:00-10:00" is also nine o'clock in Hawaii.

const slotClock = `(\d\d?)(?:[:.h]?(\d\d)(:\d\d)?)?\s*([ap]\.?m\.?)?(?:h|Uhr|시)?`

var (
	// shortSlot has a date, two times of day, and perhaps the zone of both.
	shortSlot = regexp.MustCompile(`(?i)^(.*?[T ,])` + slotClock + `\s*(?:[-–—~/]|to)\s*` + slotClock + `(Z|\s*[-+]\d\d:?\d\d|\s+[a-z].*)?$`)
	// between separates two whole times, as in ISO 8601's intervals and PostgreSQL's ranges.
	between = regexp.MustCompile(`"?[/,~–—]"?| - | to `)
)

// ParseSlot returns the start and the end of a slot such as "2026-12-24 14:00-16:00". Any other time is both.
func (c Parser) ParseSlot(v jsonvalue.Value) (start, end int64, problem string) {
	if v.Kind == gjson.String && len(v.Text) <= maxTimeText {
		text := strings.Trim(v.Text, `[]()" `)
		for _, at := range between.FindAllStringIndex(text, -1) {
			last := text[at[1]:]
			if day, err := time.Parse(time.DateOnly, last); err == nil && strings.HasSuffix(v.Text, ")") { // the range excludes that day
				last = day.AddDate(0, 0, -1).Format(time.DateOnly)
			}
			start, before := parseTimeText(text[:at[0]], c)
			if end, after := parseTimeText(last, c); before == "" && after == "" || before == noZone && after == noZone {
				return start, end, after
			}
		}
		// With seconds before the hyphen alone, an offset follows it.
		if m := shortSlot.FindStringSubmatch(strings.TrimSpace(v.Text)); m != nil && (m[4] == "" || m[8] != "") {
			return c.parseShortSlot(m[1], m[2:6], m[6:10], m[10])
		}
	}
	start, problem = c.Parse(v)
	return start, start, problem
}

// parseShortSlot reads two times of one date. Each has an hour, a minute, seconds with their colon, and AM or PM.
func (c Parser) parseShortSlot(date string, from, to []string, zone string) (start, end int64, problem string) {
	text := func(clock []string) string {
		return date + clock[0] + ":" + cmp.Or(clock[1], "00") + clock[2] + cmp.Or(clock[3], to[3]) + " " + zone
	}
	start, problem = parseTimeText(text(from), c)
	end, other := parseTimeText(text(to), c)
	switch problem = cmp.Or(problem, other); {
	case problem != "" || start <= end:
	case from[3] == "" && to[3] != "": // as in 11-1pm
		start -= int64(12 * time.Hour)
	case to[3] == "" && to[0][0] != '0' && time.Duration(start-end) < 12*time.Hour && isBeforeOne(from): // as in 11-1
		end += int64(12 * time.Hour)
	default: // it ends on the next day
		in := cmp.Or(c.ZoneIn(jsonvalue.Value{Kind: gjson.String, Text: text(to)}), c.Zone, time.UTC)
		end = time.Unix(0, end).In(in).AddDate(0, 0, 1).UnixNano()
	}
	return start, end, problem
}

// isBeforeOne reports whether a time of day is earlier than one in the afternoon.
func isBeforeOne(clock []string) bool {
	return (len(clock[0]) == 1 || clock[0] <= "12") && !strings.HasPrefix(strings.ToLower(clock[3]), "p")
}
