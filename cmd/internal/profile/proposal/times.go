package proposal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/codecs"
)

// timeFormat holds the profile settings that are needed to parse the times of a field.
type timeFormat struct {
	zone      string // "" if the times include a zone
	dates     string // day-first or month-first; "" if no setting is needed
	offset    time.Duration
	proven    bool // the times are ahead of their records by offset
	local     bool // the event times show several local offsets, so theirs is the zone of the other times
	ambiguous bool // the sample fits both orders of day and month
}

// lines returns the settings in a profile.
func (t timeFormat) lines() (text string) {
	if t.zone != "" {
		text += "  zone: " + strconv.Quote(t.zone) + "\n"
	}
	if t.dates != "" {
		text += "  dates: " + t.dates + "\n"
	}
	return text
}

// with returns t with the settings of other that it lacks.
func (t timeFormat) with(other timeFormat) timeFormat {
	if t.zone == "" || t.zone == other.zone && t.local {
		t.zone, t.local = other.zone, other.local
	}
	if t.dates == "" {
		t.dates, t.ambiguous = other.dates, other.ambiguous
	}
	return t
}

// decoder returns a decoder whose event time is the field "t", and which reads a promise as given.
func (t timeFormat) decoder(promise string) (*codecs.Decoder, error) {
	p, err := codecs.ParseProfile([]byte("name: times\nevent:\n  delivery_id: i\n  status: s\n  occurred_at: t\n  promised_by: " + promise + "\n" + t.lines()))
	if err != nil {
		return nil, err
	}
	return p.NewDecoder(codecs.FormatNative)
}

// timeOf parses text as Unix nanoseconds. It returns false unless that is a plausible event time.
func timeOf(d *codecs.Decoder, text string, isText bool) (int64, bool) {
	if isText {
		text = string(quoted(text))
	}
	var out codecs.Decoded
	d.Decode(&codecs.Record{Key: "i", Value: fmt.Appendf(nil, `{"i":"i","s":"CREATED","t":%s}`, text), Timestamp: time.Now().UnixNano()}, &out)
	return out.Event.OccurredAt, out.Outcome == codecs.IsEvent && out.Event.OccurredAt < time.Now().AddDate(1, 0, 0).UnixNano()
}

// promiseOf decodes an event with these JSON values as its time and as the fields "p" and "q".
func promiseOf(d *codecs.Decoder, eventTime, p, q []byte) (out codecs.Decoded) {
	d.Decode(&codecs.Record{Key: "i", Value: fmt.Appendf(nil, `{"i":"i","s":"CREATED","t":%s,"p":%s,"q":%s}`, eventTime, p, q)}, &out)
	return out
}

// read returns the time of f in each row, 0 where it has none, and how many have one.
func (s *Sample) read(f *field, t timeFormat) (times []int64, n int) {
	d, _ := t.decoder("p") // its settings are valid
	times = make([]int64, len(s.rows))
	for i := range times {
		if at, ok := timeOf(d, s.rows[i].text(f), f.texts > 0); ok {
			times[i], n = at, n+1
		}
	}
	return times, n
}

// holdsTimes reports whether nearly all of the first values of f are times.
func holdsTimes(f *field) bool {
	values := f.order[:min(len(f.order), 200)]
	return slices.ContainsFunc([]string{"day-first", "month-first"}, func(dates string) bool {
		d, _ := timeFormat{zone: "Z", dates: dates}.decoder("p") // a valid profile
		bad := 0
		return !slices.ContainsFunc(values, func(text string) bool {
			if _, ok := timeOf(d, text, f.texts > 0); !ok {
				bad++
			}
			return 20*bad > len(values)
		})
	})
}

// findTime chooses among the times that advance when a status changes, and sorts the rows of each delivery.
func (r *roles) findTime(s *Sample) {
	var all []candidate
	for _, f := range slices.Clone(s.fields) {
		named := f.score(vocabulary().time)
		if f.n == 0 || f == r.delivery.field || f == r.status.field || named < -1 || named == 0 && f.texts == 0 || !holdsTimes(f) {
			continue
		}
		s.widen(f, func(other *field) bool { return other.name == f.name })
		score := named + depth(f) + 0.3
		if parentPath(f) == parentPath(r.status.field) {
			score += 0.2 // a sibling of the status probably belongs to it
		}
		switch changed, of := r.changes(s, f, r.status.field); {
		case of == 0 && named <= 1 && r.marksStep(s, f):
			r.steps = append(r.steps, f)
		case 10*f.n < 9*r.status.n:
		case 2*changed >= of:
			all = append(all, candidate{f, score + float64(changed)/float64(max(1, of))})
		default:
			r.still = f
		}
	}
	if r.time = s.pick(all, 0.3); r.time.field == nil {
		return
	}
	if _, of := r.changes(s, r.time.field, r.status.field); of > 0 || r.time.score(vocabulary().time) > 1 {
		r.steps = nil
	}
	slices.SortStableFunc(r.steps, func(a, b *field) int { return a.n - b.n }) // fewer deliveries have reached a later step
	r.times = s.formatOf(r.time.field, r.table)
	r.sortByTime(s)
}

// eventTimes returns the event time of each row. One that has none is dated at the end of the sample, as it would have been
// just after the export. If no row has one, that is the present, as in the replay.
func (s *Sample) eventTimes(r *roles) (all []time.Time) {
	times, newest := make([]int64, len(s.rows)), int64(0)
	if r.time.field != nil {
		times, _ = s.read(r.time.field, r.times)
	}
	for i := range times {
		times[i] = cmp.Or(times[i], s.rows[i].sent)
		newest = max(newest, times[i])
	}
	// The decoder does not return an offset, but applies it to a promise without one.
	d, _ := timeFormat{zone: eventZone, dates: r.times.dates}.decoder("p") // its settings are valid
	for i, nanos := range times {
		at := time.Unix(0, cmp.Or(nanos, newest, time.Now().UnixNano())).UTC()
		if promised := promiseOf(d, s.rows[i].json(r.time.field), quoted(at.Format(time.DateTime)), []byte("null")).Event.PromisedBy; promised != 0 {
			at = at.In(time.FixedZone("", int(at.Unix()-time.Unix(0, promised).Unix())))
		}
		all = append(all, at)
	}
	return all
}

// marksStep reports whether f is the time of a step, in a sample with one row per delivery: the deliveries of some status have
// not reached it, or its name is that of an end.
func (r *roles) marksStep(s *Sample, f *field) bool {
	having := map[string]int{}
	for i := range s.rows {
		if s.rows[i].text(f) != "" {
			having[s.rows[i].text(r.status.field)]++
		}
	}
	return best(vocabulary().promise, f.words()) <= 0 &&
		(stageOf(f.name).terminal || slices.ContainsFunc(r.status.order, func(status string) bool { return 10*having[status] < r.status.values[status] }))
}

var yearLast = regexp.MustCompile(`^\D*\d\d?[-/ ]\d\d?[-/ ]\d{4}`)

// formatOf returns the settings under which the most times of f are valid and agree with their records.
func (s *Sample) formatOf(f *field, column bool) (t timeFormat) {
	if t = s.zoneOf(f, "", column); !slices.ContainsFunc(f.order, yearLast.MatchString) {
		return t
	}
	fit := func(t timeFormat) (n int) {
		times, _ := s.read(f, t)
		for i, at := range times {
			if ahead := time.Duration(at - cmp.Or(s.rows[i].sent, time.Now().UnixNano())); at != 0 && ahead < 24*time.Hour {
				if n++; s.rows[i].sent != 0 && ahead > -24*time.Hour {
					n++
				}
			}
		}
		return n
	}
	day, month := s.zoneOf(f, "day-first", column), s.zoneOf(f, "month-first", column)
	if fit(month) > fit(day) {
		return month
	}
	day.ambiguous = fit(month) == fit(day)
	return day
}

// zoneOf returns the zone of the times in f that have none: the offset by which most differ from their records,
// or else a guess that puts none into the future. The number in a column may be such a time too.
func (s *Sample) zoneOf(f *field, dates string, column bool) timeFormat {
	const step, lag, farthest = 15 * time.Minute, 3 * time.Minute, 14 * time.Hour
	t := timeFormat{dates: dates}
	_, zoned := s.read(f, t)
	times, n := s.read(f, timeFormat{zone: "Z", dates: dates})
	counts := map[time.Duration]int{}
	for i, at := range times {
		ahead := time.Duration(at - cmp.Or(s.rows[i].sent, time.Now().UnixNano()))
		if offset := ahead.Round(step); at != 0 && s.rows[i].sent != 0 && (ahead-offset).Abs() <= lag && offset.Abs() <= farthest {
			if counts[offset]++; 2*counts[offset] > n {
				t.offset, t.proven = offset, true
			}
		}
		if at != 0 && !t.proven && ahead > lag && ahead <= farthest {
			t.offset = max(t.offset, (ahead + time.Hour - lag).Truncate(time.Hour))
		}
	}
	switch seoul := 9 * time.Hour; {
	case zoned == n && (!column || f.numbers == 0 || !t.proven || t.offset == 0):
	case s.isKorean() && (t.offset == seoul || !t.proven && t.offset < seoul):
		t.zone = "Asia/Seoul"
	default:
		t.zone = time.Unix(0, 0).In(time.FixedZone("", int(t.offset.Seconds()))).Format("Z07:00")
	}
	return t
}

// sortByTime sorts the events of each delivery by event time, unless they are in the order of a log. Ties keep
// their input order, which is reversed if the sample has its newest events first.
func (r *roles) sortByTime(s *Sample) {
	if r.time.field == nil || r.table {
		return
	}
	times, _ := s.read(r.time.field, r.times)
	directions := map[int]int{}
	for _, rows := range r.groups {
		for i, row := range rows[1:] {
			times[row] = cmp.Or(times[row], times[rows[i]])
			directions[cmp.Compare(times[row], times[rows[i]])]++
		}
	}
	for _, rows := range r.groups {
		if directions[-1] > 10*directions[1] { // a few may have come late
			slices.Reverse(rows)
		}
		slices.SortStableFunc(rows, func(a, b int) int { return cmp.Compare(times[a], times[b]) })
	}
}

func parentPath(f *field) string { return f.path[:max(strings.LastIndexByte(f.path, '.'), 0)] }

// isKorean reports whether any value contains Hangul, which suggests that times are in the Korean time zone.
func (s *Sample) isKorean() bool {
	return slices.ContainsFunc(s.fields, func(f *field) bool { return slices.ContainsFunc(f.order[:min(len(f.order), 50)], hasHangul) })
}

func hasHangul(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r >= '가' && r <= '힣' })
}
