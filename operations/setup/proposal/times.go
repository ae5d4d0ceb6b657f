package proposal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
)

// timeFormat holds the profile settings that are needed to parse the times of a field.
type timeFormat struct {
	zone      string // "" if the times include a zone
	dates     string // day-first or month-first; "" if no setting is needed
	offset    time.Duration
	proven    bool // most times are ahead of their record timestamps by offset
	utc       bool // a numeric column holds the times, and the commit times prove Unix time in UTC
	local     bool // the event times have several offsets and none is UTC, so they are local times
	answered  bool // the user has replaced the proposed zone
	ambiguous bool // the sample fits both orders of day and month
}

// lines returns the settings as lines of a profile's section event.
func (t timeFormat) lines() (text string) {
	if t.zone != "" {
		text += "  zone: " + strconv.Quote(t.zone) + "\n"
	}
	if t.dates != "" {
		text += "  dates: " + t.dates + "\n"
	}
	return text
}

// with returns t, with each setting that t lacks taken from other.
func (t timeFormat) with(other timeFormat) timeFormat {
	if t.zone == "" || t.zone == other.zone && t.local {
		t.zone, t.local, t.answered = other.zone, other.local, other.answered
	}
	if t.dates == "" {
		t.dates, t.ambiguous = other.dates, other.ambiguous
	}
	return t
}

// decoder returns a decoder for testing how values parse with the settings t. The decoder reads the event time from the
// field "t". promise is the value of promised_by in its profile, such as "p" or "{date: p}".
func (t timeFormat) decoder(promise string) (*input.Decoder, error) {
	p, err := input.ParseProfile([]byte("name: times\nevent:\n  delivery_id: i\n  status: s\n  occurred_at: t\n  promised_by: " + promise + "\n" + t.lines()))
	if err != nil {
		return nil, err
	}
	return p.NewDecoder(input.FormatNative)
}

// timeOf parses text as Unix nanoseconds. It returns false unless that is a plausible event time.
func timeOf(d *input.Decoder, text string, isText bool) (int64, bool) {
	if isText {
		text = string(quoted(text))
	}
	var out input.Decoded
	d.Decode(&input.Record{Key: "i", Value: fmt.Appendf(nil, `{"i":"i","s":"CREATED","t":%s}`, text), Timestamp: time.Now().UnixNano()}, &out)
	return out.Event.OccurredAt, out.Outcome == input.IsEvent && out.Event.OccurredAt < time.Now().AddDate(1, 0, 0).UnixNano()
}

// promiseOf decodes an event with these JSON values as its time and as the fields "p" and "q".
func promiseOf(d *input.Decoder, eventTime, p, q []byte) (out input.Decoded) {
	d.Decode(&input.Record{Key: "i", Value: fmt.Appendf(nil, `{"i":"i","s":"CREATED","t":%s,"p":%s,"q":%s}`, eventTime, p, q)}, &out)
	return out
}

// read returns the time in f for each row, or 0 for a row without a valid time. n is the number of valid times.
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
	coversAll := created != nil || r.time.field != nil && r.time.n >= r.status.n
	if !coversAll && len(s.topics) > 0 && s.tool == "" && !s.given.has(keyTime) {
		if united := s.uniteTimes(); united != nil {
			if changed, of := r.changes(s, united, r.status.field); 2*changed >= of {
				r.time, r.steps = choice{field: united}, nil
			}
		}
	}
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
		if s.given.value("zone") != eventZone {
			r.times = s.given.settings(r.times)
		}
		r.sortByTime(s)
	case r.still != nil && r.inRows: // a time that does not advance, as created_at, still shows the table's zone
		if t := s.formatOf(r.still, true); t.proven {
			r.times = s.given.settings(t)
		}
	}
}

// isGivenTime reports whether the user's profile (--profile) has the same paths for the event time as chooseTime chose.
func (r *roles) isGivenTime(s *Sample, created *field) bool {
	chosen := append(slices.Clone(r.steps), r.time.field, created)
	chosen = slices.DeleteFunc(chosen, func(f *field) bool { return f == nil })
	return !s.given.hasParts(keyTime) && slices.Equal(chosen, s.givenFields(keyTime))
}

// chooseTime sets r.time to the best of the time fields that advance when the status changes. The chosen field may be
// null until the first update of a row, as updated_at often is. chooseTime then returns the field that dates the rows
// until that update, such as created_at. Otherwise it returns nil.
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
		s.widen(f, func(other *field) bool { return !other.previous && (other.name == f.name || r.fillsGaps(s, f, other)) })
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
	r.advancing = slices.Clone(all)
	r.time = s.pick(all, 0.3)
	if r.time.field == nil {
		return nil
	}
	if _, of := r.changes(s, r.time.field, r.status.field); of > 0 || r.time.score(vocabulary().time) > 1 {
		r.steps = nil
	}
	slices.SortStableFunc(r.steps, func(a, b *field) int { return a.n - b.n }) // fewer deliveries have reached a later step
	if isStray(r.status.n-r.time.n, r.status.n) || !r.startsNull(s, r.time.field) {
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

// fillsGaps reports whether two times are both event times, as when two programs write different columns: each event has
// exactly one of them. A promise, a start or an estimate can fill the gaps too, but dates nothing.
func (r *roles) fillsGaps(s *Sample, f, other *field) bool {
	n := vocabulary()
	mayDateEvents := func(f *field) bool {
		isPlanned := f.score(n.time) < 0 || f.score(n.promise) > 0 || f.score(n.start) > 0
		return !isPlanned && (f.score(n.time) > 0 || f.texts > 0)
	}
	hasOne := func(one *row) bool {
		return one.text(r.status.field) != "" && (one.text(f) == "") != (one.text(other) == "")
	}
	return !s.given.has(keyTime) && other.filled() > 0 && mayDateEvents(f) && mayDateEvents(other) &&
		s.rowsWhere(hasOne) == r.status.filled() && holdsTimes(other)
}

// startsNull reports whether f, which some rows lack, behaves like an updated_at that is null until the first update:
// at least 90% of the status changes give f a new value. A field that is named after one step, such as delivered_at,
// does not qualify. If no status changes in the sample, the name of f alone decides.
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

// eventTimes returns the event time of each row, or else the row's record timestamp or commit time. A row with none of
// these gets the newest time of the sample, as if it had been published just after the export. If no row has a time,
// all rows get the current time, as in [Sample.replay].
func (s *Sample) eventTimes(r *roles) (all []time.Time) {
	times, newest := make([]int64, len(s.rows)), int64(0)
	if r.time.field != nil {
		times, _ = s.read(r.time.field, r.times)
	}
	for i := range times {
		times[i] = cmp.Or(times[i], s.rows[i].sent)
		newest = max(newest, times[i])
	}
	// The decoder does not return the UTC offset of an event time, but applies that offset to a promise without a zone.
	// So pass the event time in UTC as such a promise: the difference between the two results is the offset.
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

// marksStep reports whether f is the time of one step, such as picked_up_at, in a sample in which no status changes.
// The evidence is a status whose rows nearly all lack f, or a name that suggests a terminal status. A field that is
// named like a promise never qualifies.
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

// formatOf returns the zone and the order of day and month with which the most times of f are valid and near their
// record timestamps. column says that f is a column in a change stream.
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

// A difference between two clocks counts as a zone offset if it is within maxLag of a multiple of offsetStep, and that
// multiple is at most maxOffset.
const offsetStep, maxLag, maxOffset = 15 * time.Minute, 3 * time.Minute, 14 * time.Hour

// commonOffset returns the zone offset that more than half of the differences are near. It returns false if there is no
// such offset.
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

// zoneOf infers the zone of the times in f that are written without one. If most times differ from their record
// timestamps by one zone offset, that offset is proven: 19:00 in a record of 10:00 UTC gives +09:00. Otherwise zoneOf
// guesses the smallest offset in whole hours, from UTC eastward, that puts no time into the future.
//
// column says that f is a column in a change stream. A number in such a column may be a local time too, so it gets a
// zone if an offset other than zero is proven.
//
// If the sample has Korean text and the evidence allows +09:00, the zone is Asia/Seoul.
func (s *Sample) zoneOf(f *field, dates string, column bool) timeFormat {
	t := timeFormat{dates: dates}
	withZone, zoned := s.read(f, t)
	times, n := s.read(f, timeFormat{zone: "Z", dates: dates})
	lacksZone := !isStray(n-zoned, n)
	var guess time.Duration
	differences := map[changeevent.Op][]time.Duration{}
	for i, at := range times {
		if at == 0 || lacksZone && withZone[i] != 0 { // another producer's times with a zone prove nothing about those without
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
	// Judge each operation separately, because inserts or updates may leave the time unchanged. Snapshot rows are left
	// out, because their times are older than their records.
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
	case !lacksZone && !numbersNeedZone:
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

// sortByTime sorts the rows of each delivery by event time. The changes of a table with one row per delivery are not
// sorted, because they are already in the order of the database's log. Rows with equal times keep their input order, or
// the reverse order if the sample lists its newest events first.
func (r *roles) sortByTime(s *Sample) {
	if r.time.field == nil || r.kind == deliveryTable {
		return
	}
	times, _ := s.read(r.time.field, r.times)
	r.moveToEndOfDay(s, times)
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
