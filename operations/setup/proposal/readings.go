package proposal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// The forms in which a profile reads a time, with the paths of its fields as arguments.
const (
	asTime        = "%s"
	asDay         = "{date: %s}"
	asSlot        = "{slot: %s}"
	asDateAndTime = "{date: %s, time: %s}"
	asDateAndSlot = "{date: %s, slot: %s}"
)

// eventZone is the value of the profile's key zone that reads a time without a zone in the UTC offset of its event
// time.
const eventZone = "$event"

// maxProbed is how many rows are decoded to find out how a field can be read.
const maxProbed = 200

// timeReading, or reading for short, is one way to read a time other than the event time. For example, the field due
// can be read as an instant, as a whole day with {date: due}, or together with a time of day with {date: due, time:
// due_hour}.
type timeReading struct {
	*field
	clock  *field // the separate field with the time of day, or nil
	form   string
	unread *field     // a field that is named like the time of day, but cannot be parsed
	format timeFormat // the settings that this reading needs beyond those of the event time
}

// written returns the reading as the value of a key, given the paths of its fields.
func (x *timeReading) written(date, clock string) string {
	if x.clock == nil {
		return fmt.Sprintf(x.form, date)
	}
	return fmt.Sprintf(x.form, date, clock)
}

// words returns the name by which x is matched against the vocabulary: the names of the parent and of the fields,
// joined. If the names of the date and the time of day do not belong together (see [isPair]), the date's name is left
// out. Otherwise promised_date would make any time of day look like a promise.
func (x *timeReading) words() string {
	switch {
	case x.clock == nil:
		return x.field.words()
	case isPair(x.field, x.clock):
		return x.field.words() + x.clock.name[1:]
	}
	return x.clock.words()
}

// rowsWith returns the indexes of the first maxProbed rows that have f.
func (s *Sample) rowsWith(f *field) (rows []int) {
	for i := 0; i < len(s.rows) && len(rows) < maxProbed; i++ {
		if s.rows[i].text(f) != "" {
			rows = append(rows, i)
		}
	}
	return rows
}

// probe decodes the rows with x as the promised time, and returns one time for each row, or 0 for a row without a valid
// time. valid reports whether more values were accepted than rejected. The settings of the event time take precedence
// over t, because a profile has only one zone and one order of dates.
func (s *Sample) probe(r *roles, x *timeReading, t timeFormat, rows []int) (times []int64, valid bool) {
	t = timeFormat{zone: cmp.Or(r.times.zone, t.zone), dates: cmp.Or(r.times.dates, t.dates)}
	key := t.lines() + x.form
	if s.decoders[key] == nil {
		s.decoders[key], _ = t.decoder(x.written("p", "q")) // its settings are valid
	}
	balance := 0
	for _, i := range rows {
		out := promiseOf(s.decoders[key], quoted(r.eventTimes[i].Format(time.RFC3339)), s.rows[i].json(x.field), s.rows[i].json(x.clock))
		times = append(times, out.Event.PromisedBy)
		if out.Event.PromisedBy != 0 {
			balance++
		} else if out.Repairs != 0 { // an unset time counts as neither accepted nor rejected
			balance--
		}
	}
	return times, balance > 0
}

// completeFormat stores in x.format the zone and the order of dates that x needs. It returns false, and stores nothing,
// unless the decoder accepts most values of x as promised times.
func (s *Sample) completeFormat(r *roles, x *timeReading) bool {
	rows, t := s.rowsWith(x.field), timeFormat{zone: "Z"}
	if r.times.dates == "" && slices.ContainsFunc(x.order, yearLast.MatchString) {
		day, _ := s.probe(r, x, timeFormat{zone: "Z", dates: "day-first"}, rows)
		month, _ := s.probe(r, x, timeFormat{zone: "Z", dates: "month-first"}, rows)
		t.dates, t.ambiguous = "day-first", countSet(day) == countSet(month)
		if countSet(month) > countSet(day) {
			t.dates = "month-first"
		}
	}
	inUTC, valid := s.probe(r, x, t, rows)
	if !valid {
		return false
	}
	elsewhere, _ := s.probe(r, x, timeFormat{zone: "+00:30", dates: t.dates}, rows)
	offsets := map[int]bool{}
	for _, i := range rows {
		_, offset := r.eventTimes[i].Zone()
		offsets[offset] = true
	}
	switch {
	case slices.Equal(inUTC, elsewhere):
		t.zone = ""
	case len(offsets) > 1 || !offsets[0]:
		t.zone, t.local = eventZone, len(offsets) > 1 && !offsets[0] // one offset, or UTC, may be a server's
	case s.isKorean():
		t.zone = "Asia/Seoul"
	}
	x.format = s.given.settings(t)
	return true
}

func countSet(times []int64) int {
	return len(slices.DeleteFunc(slices.Clone(times), func(at int64) bool { return at == 0 }))
}

// hyphenated matches a text that ends like 14:00-16:00. That is either a time slot, or a time with a negative UTC
// offset, as in 14:00-05:00.
var hyphenated = regexp.MustCompile(`(?:^|[T ])(\d\d?:?\d\d)-(\d\d?:?\d\d)$`)

// readingOf returns the result of [Sample.findReading] for f without a separate time of day. The result is cached,
// because several decisions need it.
func (s *Sample) readingOf(r *roles, f *field) *timeReading {
	if _, known := r.readings[f]; !known {
		r.readings[f] = s.findReading(r, f, nil)
	}
	return r.readings[f]
}

// findReading returns how f can be read: as a time, or as a slot such as 14:00-16:00. clock is a separate field with
// the time of day, or nil. findReading returns nil if f holds neither times nor slots.
func (s *Sample) findReading(r *roles, f, clock *field) *timeReading {
	plain, slot := &timeReading{field: f, form: asTime}, &timeReading{field: f, form: asSlot}
	if clock != nil {
		plain.clock, plain.form, slot.clock, slot.form = clock, asDateAndTime, clock, asDateAndSlot
	}
	hasOtherValues := !f.onlyTextsAndNumbers() && !strings.HasPrefix(f.order[0], "[")
	if hasOtherValues {
		return nil
	}
	isSlot := s.completeFormat(r, slot) // as a slot, a plain time is valid too
	if !isSlot {
		return nil
	}
	rows := s.rowsWith(f)
	times, _ := s.probe(r, plain, slot.format, rows)
	slots, _ := s.probe(r, slot, slot.format, rows)
	followsTheHour := !slices.ContainsFunc(cmp.Or(clock, f).order, func(text string) bool {
		m := hyphenated.FindStringSubmatch(text)
		if m == nil {
			return true
		}
		// An offset has two digits for its hour.
		return m[2] <= m[1] && !strings.HasPrefix(m[2][1:], ":") && len(m[1]) >= len(m[2])
	})
	if countSet(slots) > countSet(times) || followsTheHour {
		return slot
	}
	isTime := s.completeFormat(r, plain)
	if !isTime {
		return slot
	}
	return plain
}

// midnights returns a reading of the field of x in which 00:00 stands for the whole day that begins then. share is the
// fraction of the values whose meaning differs from x. If the field cannot be read in that way, day is nil.
func (s *Sample) midnights(r *roles, x *timeReading) (day *timeReading, share float64) {
	day = &timeReading{field: x.field, form: asDay, unread: x.unread}
	if x.form != asTime {
		return nil, 0
	}
	isDay := s.completeFormat(r, day)
	if !isDay {
		return nil, 0
	}
	rows := s.rowsWith(x.field)
	times, _ := s.probe(r, x, day.format, rows)
	days, _ := s.probe(r, day, day.format, rows)
	changed := 0
	for i := range times {
		if times[i] != days[i] {
			changed++
		}
	}
	return day, float64(changed) / float64(max(1, countSet(times)))
}

// timeOfDay matches the start of a time of day or of a slot.
var timeOfDay = regexp.MustCompile(`(?i)^\d\d?(\s*([-:.h~–시]|[ap]\.?m)|\d\d-\d{3,4}$)`)

// joined returns a reading for each field that may hold the time of day of a date, such as delivery_slot for
// delivery_date. unreadable is a field that is named like that time of day but cannot be parsed, or nil.
func (s *Sample) joined(r *roles, date *timeReading) (all []*timeReading, unreadable *field) {
	ends, _ := s.probe(r, &timeReading{field: date.field, form: asDay}, timeFormat{zone: "Z", dates: date.format.dates}, s.rowsWith(date.field))
	if date.outer || slices.ContainsFunc(ends, func(at int64) bool { return at != 0 && (at+int64(time.Millisecond))%int64(time.Minute) != 0 }) {
		return nil, nil // the field is outside the event, or already has a time of day
	}
	for _, f := range s.fields {
		named := isPair(date.field, f) && vocabulary().clock.MatchString(f.name)
		if f.outer || f == date.field {
			continue
		}
		startsWithTimeOfDay := slices.ContainsFunc(f.order[:min(len(f.order), 2)], timeOfDay.MatchString)
		if !named && (len(all) == maxAlternatives || !startsWithTimeOfDay) {
			continue
		}
		changed, of := r.changes(s, f, nil)
		hasDate := func(i int) bool { return s.rows[i].text(date.field) != "" }
		if 2*changed > of || s.readingOf(r, f) != nil || !slices.ContainsFunc(s.rowsWith(f), hasDate) {
			continue
		}
		// A number such as 16 or 1600 would be read as seconds, and not as an hour.
		isHour := !slices.ContainsFunc(f.order, func(text string) bool { return len(text) > len("1600") })
		if x := s.findReading(r, date.field, f); x != nil && (f.numbers == 0 || !isHour) {
			all = append(all, x)
		} else if named {
			unreadable = f
		}
	}
	return all, unreadable
}

// isPair reports whether the names of two fields say that they belong together. The fields must be in the same object.
// Their names must begin with the same word, or the object must be nested and the name of a begin with date or day.
func isPair(a, b *field) bool {
	word, _, _ := strings.Cut(a.name[1:], "_")
	sameFirstWord := strings.HasPrefix(b.name, "_"+word+"_")
	isNestedDate := parentPath(a) != "" && (word == "date" || word == "day")
	return parentPath(a) == parentPath(b) && (sameFirstWord || isNestedDate)
}

// statedBy returns a field that the selected rows may use to state or revise a promise, or nil. In most of those rows,
// the field must hold a future time that differs from the delivery's previous value. A field whose name suggests
// another time, such as eta or pickup_at, is left out.
func (s *Sample) statedBy(r *roles, selected func(*row) bool) *field {
	for _, f := range s.fields {
		news, total := s.news(r, f, selected)
		if 2*len(news) <= total || f == r.time.field || best(vocabulary().promise, f.words()) < 0 {
			continue
		}
		x := s.readingOf(r, f)
		if x == nil {
			continue
		}
		times, _ := s.probe(r, x, x.format, news)
		ahead := 0
		for i, at := range times {
			if time.Unix(0, at).Sub(r.eventTimes[news[i]]) > significant {
				ahead++
			}
		}
		if 2*ahead > total {
			return f
		}
	}
	return nil
}

// news returns the selected rows in which f has a new value: the delivery's first value, or a value that differs from
// the previous one. total is the number of selected rows.
func (s *Sample) news(r *roles, f *field, selected func(*row) bool) (news []int, total int) {
	for _, rows := range r.groups {
		last := ""
		for _, i := range rows {
			text := s.rows[i].text(f)
			if selected(&s.rows[i]) {
				total++
				if text != "" && text != last {
					news = append(news, i)
				}
			}
			last = cmp.Or(text, last)
		}
	}
	return news, total
}
