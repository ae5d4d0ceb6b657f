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
	"deliverystat/internal/changeevent"
)

// timeFormat holds the profile settings that are needed to parse the times of a field.
type timeFormat struct {
	zone      string // "" if the times include a zone
	dates     string // day-first or month-first; "" if no setting is needed
	offset    time.Duration
	proven    bool // the times are ahead of their records by offset
	utc       bool // the times are numbers in a column, and their commit times prove that they count from 1970 in UTC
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

// findTime chooses the event time and its settings, and sorts the rows of each delivery.
func (r *roles) findTime(s *Sample) {
	created := r.chooseTime(s)
	if s.given.has(keyTime) && !r.isGivenTime(s, created) {
		r.steps, created = nil, nil
		r.time = choice{field: s.givenField(keyTime), given: true}
	}
	if created != nil {
		s.merge(r.time.field, created)
	}
	switch {
	case r.time.field != nil:
		r.times = s.formatOf(r.time.field, r.inRows)
		if s.given["zone"].Value != eventZone {
			r.times = s.given.settings(r.times)
		}
		r.sortByTime(s)
	case r.still != nil && r.inRows: // the time of the creation still shows the zone of the table
		if t := s.formatOf(r.still, true); t.proven {
			r.times = s.given.settings(t)
		}
	}
}

// isGivenTime reports whether the given profile has the paths that were chosen.
func (r *roles) isGivenTime(s *Sample, created *field) bool {
	chosen := append(slices.Clone(r.steps), r.time.field, created)
	chosen = slices.DeleteFunc(chosen, func(f *field) bool { return f == nil })
	return !s.given.hasParts(keyTime) && slices.Equal(chosen, s.givenFields(keyTime))
}

// chooseTime chooses among the times that advance when a status changes. If the chosen time is null until the first
// update of a row, it returns the field that has the time until then, if there is one.
func (r *roles) chooseTime(s *Sample) (created *field) {
	var all []candidate
	var times []*field
	for _, f := range slices.Clone(s.fields) {
		named := f.score(vocabulary().time)
		if f.n == 0 || f.isOneOf(r.delivery.field, r.status.field) || f.previous {
			continue
		}
		ruledOutByName := named < -1 || named == 0 && f.texts == 0
		if ruledOutByName || !holdsTimes(f) || r.isRevised(s, f) {
			continue
		}
		s.widen(f, func(other *field) bool { return other.name == f.name && !other.previous })
		times = append(times, f)
		score := named + depth(f) + 0.3
		if parentPath(f) == parentPath(r.status.field) {
			score += 0.2 // a sibling of the status probably belongs to it
		}
		switch changed, of := r.changes(s, f, r.status.field); {
		case of == 0 && named <= 1 && r.marksStep(s, f):
			r.steps = append(r.steps, f)
		case 10*f.n < 9*r.status.n:
			if r.startsNull(s, f) {
				all = append(all, candidate{f, score + float64(min(of, 1)) - 0.2})
			}
		case 2*changed >= of:
			all = append(all, candidate{f, score + float64(changed)/float64(max(1, of))})
		default:
			r.still = f
		}
	}
	r.time = s.pick(all, 0.3)
	if r.time.field == nil {
		return nil
	}
	if _, of := r.changes(s, r.time.field, r.status.field); of > 0 || r.time.score(vocabulary().time) > 1 {
		r.steps = nil
	}
	slices.SortStableFunc(r.steps, func(a, b *field) int { return a.n - b.n }) // fewer deliveries have reached a later step
	if r.time.n >= r.status.n || !r.startsNull(s, r.time.field) {
		return nil
	}
	for _, f := range times {
		lacksBoth := func(one row) bool {
			return one.text(r.status.field) != "" && one.text(r.time.field) == "" && one.text(f) == ""
		}
		mayBeCreation := f == r.still || f.score(vocabulary().promise) == creationWord
		foundByName := created != nil && created.score(vocabulary().promise) == creationWord
		if mayBeCreation && !foundByName && !slices.ContainsFunc(s.rows, lacksBoth) {
			created = f
		}
	}
	return created
}

// startsNull reports whether f is a time that a row gets with its first update, and that each change of the status
// renews. If no status changes in the sample, the name of f decides.
func (r *roles) startsNull(s *Sample, f *field) bool {
	steps, renewed := 0, 0
	for _, rows := range r.groups {
		for n, i := range rows[1:] {
			one, before := &s.rows[i], &s.rows[rows[n]]
			if status := one.text(r.status.field); status == "" || status == before.text(r.status.field) {
				continue
			}
			steps++
			if one.text(f) != "" && one.text(f) != before.text(f) {
				renewed++
			}
		}
	}
	named := f.score(vocabulary().time)
	isGeneralTime := named > 1 || steps > 0 && !isStage(f.name)
	return 10*renewed >= 9*steps && isGeneralTime
}

// eventTimes returns the event time of each row. One that has none is dated at the end of the sample, as it would have
// been just after the export. If no row has one, that is the present, as in the replay.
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

// marksStep reports whether f is the time of a step, in a sample with one row per delivery: the deliveries of some
// status have not reached it, or its name is that of an end.
func (r *roles) marksStep(s *Sample, f *field) bool {
	having := map[string]int{}
	for i := range s.rows {
		if s.rows[i].text(f) != "" {
			having[s.rows[i].text(r.status.field)]++
		}
	}
	return best(vocabulary().promise, f.words()) <= 0 &&
		(stageOf(f.name).terminal || slices.ContainsFunc(r.status.order, func(status string) bool {
			return 10*having[status] < r.status.values[status]
		}))
}

var yearLast = regexp.MustCompile(`^\D*\d\d?[-/ ]\d\d?[-/ ]\d{4}`)

// formatOf returns the settings under which the most times of f are valid and agree with their records.
func (s *Sample) formatOf(f *field, column bool) (t timeFormat) {
	t = s.zoneOf(f, "", column)
	if !slices.ContainsFunc(f.order, yearLast.MatchString) {
		return t
	}
	fit := func(t timeFormat) (n int) {
		times, _ := s.read(f, t)
		for i, at := range times {
			if ahead := time.Duration(at - cmp.Or(s.rows[i].sent, time.Now().UnixNano())); at != 0 && ahead < 24*time.Hour {
				n++
				if s.rows[i].sent != 0 && ahead > -24*time.Hour {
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

// The limits within which the difference between two clocks is the offset of a zone.
const offsetStep, maxLag, maxOffset = 15 * time.Minute, 3 * time.Minute, 14 * time.Hour

// commonOffset returns the offset of a zone that most differences are near, if there is one.
func commonOffset(differences []time.Duration) (time.Duration, bool) {
	counts := map[time.Duration]int{}
	for _, difference := range differences {
		offset := difference.Round(offsetStep)
		if (difference-offset).Abs() > maxLag || offset.Abs() > maxOffset {
			continue
		}
		counts[offset]++
		if 2*counts[offset] > len(differences) {
			return offset, true
		}
	}
	return 0, false
}

// zoneOf returns the zone of the times in f that have none: the offset by which most differ from their records,
// or else a guess that puts none into the future. The number in a column may be such a time too.
func (s *Sample) zoneOf(f *field, dates string, column bool) timeFormat {
	t := timeFormat{dates: dates}
	_, zoned := s.read(f, t)
	times, n := s.read(f, timeFormat{zone: "Z", dates: dates})
	var guess time.Duration
	differences := map[changeevent.Op][]time.Duration{}
	for i, at := range times {
		if at == 0 {
			continue
		}
		one := &s.rows[i]
		ahead := time.Duration(at - cmp.Or(one.sent, time.Now().UnixNano()))
		if one.sent != 0 {
			differences[one.op] = append(differences[one.op], ahead)
		}
		if ahead > maxLag && ahead <= maxOffset {
			guess = max(guess, (ahead + time.Hour - maxLag).Truncate(time.Hour))
		}
	}
	// A snapshot has old rows, and an insert or an update may leave the time as it is.
	for _, op := range []changeevent.Op{changeevent.Invalid, changeevent.Insert, changeevent.Update} {
		if !t.proven {
			t.offset, t.proven = commonOffset(differences[op])
		}
	}
	if !t.proven {
		t.offset = guess
	}
	provenForNumbers := column && f.numbers > 0 && t.proven
	t.utc = provenForNumbers && t.offset == 0
	numbersNeedZone := provenForNumbers && t.offset != 0
	const seoul = 9 * time.Hour
	mayBeSeoul := t.offset == seoul || !t.proven && t.offset < seoul
	switch {
	case zoned == n && !numbersNeedZone:
	case s.isKorean() && mayBeSeoul:
		t.zone = "Asia/Seoul"
	default:
		t.zone = offsetOf(t.offset)
	}
	return t
}

// offsetOf writes a duration as the offset of a zone, such as +09:00 or Z.
func offsetOf(d time.Duration) string {
	return time.Unix(0, 0).In(time.FixedZone("", int(d.Seconds()))).Format("Z07:00")
}

// sortByTime sorts the events of each delivery by event time, unless they are in the order of a log. Ties keep
// their input order, which is reversed if the sample has its newest events first.
func (r *roles) sortByTime(s *Sample) {
	if r.time.field == nil || r.kind == deliveryTable {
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

func parentPath(f *field) string { return parentOf(f.path) }

func parentOf(path string) string { return path[:max(strings.LastIndexByte(path, '.'), 0)] }

// isKorean reports whether any value contains Hangul, which suggests that times are in the Korean time zone.
func (s *Sample) isKorean() bool {
	return slices.ContainsFunc(s.fields, func(f *field) bool {
		return slices.ContainsFunc(f.order[:min(len(f.order), 50)], hasHangul)
	})
}

func hasHangul(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r >= '가' && r <= '힣' })
}
