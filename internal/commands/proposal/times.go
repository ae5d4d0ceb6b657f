package proposal

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs"
)

// timeReading is what a profile has to say so that the times of a field can be read.
type timeReading struct {
	zone     string // "" if they have one
	guessed  bool   // the zone is a guess
	dates    string // "" if it does not matter, or all others are right too
	eitherOr bool   // day and month could be the other way round in each of them
}

// lines returns the settings in a profile.
func (t timeReading) lines() string {
	text := ""
	if t.zone != "" {
		text += "  zone: " + strconv.Quote(t.zone) + "\n"
	}
	if t.dates != "" {
		text += "  dates: " + t.dates + "\n"
	}
	return text
}

// tried is how many values of a field are read as times.
const tried = 200

// read reports whether the decoder reads the values of f as times, all but a few, with
// these settings; and the time of the last one that it read.
func (t timeReading) read(f *field) bool {
	d, err := t.decoder()
	if err != nil {
		return false
	}
	good, all := 0, 0
	for _, text := range f.order[:min(len(f.order), tried)] {
		all++
		if _, ok := timeOf(d, text, f.texts > 0); ok {
			good++
		}
	}
	return good > 0 && good*20 >= all*19
}

// decoder returns one that reads the field t as a time.
func (t timeReading) decoder() (*codecs.Decoder, error) {
	p, err := codecs.ParseProfile([]byte("name: times\nevent:\n  delivery_id: i\n  status: s\n  occurred_at: t\n" + t.lines()))
	if err != nil {
		return nil, err
	}
	return p.NewDecoder(codecs.FormatNative)
}

// timeOf returns the time that text is read as, in Unix nanoseconds, if an event may have
// had it.
func timeOf(d *codecs.Decoder, text string, quoted bool) (int64, bool) {
	raw := text
	if quoted {
		raw = string(gjson.AppendJSONString(nil, text))
	}
	var out codecs.Decoded
	d.Decode(&codecs.Record{Key: "i", Value: fmt.Appendf(nil, `{"i":"i","s":"CREATED","t":%s}`, raw), Timestamp: time.Now().UnixNano()}, &out)
	return out.Event.OccurredAt, out.Outcome == codecs.IsEvent && out.Event.OccurredAt < time.Now().AddDate(1, 0, 0).UnixNano()
}

// readingOf returns how the times of f are read, false if it has none.
func readingOf(f *field, korean bool) (timeReading, bool) {
	if f.texts > 0 && f.numbers > 0 || f.texts+f.numbers > 0 && len(f.order[0]) < 8 {
		return timeReading{}, false
	}
	if plain := (timeReading{}); plain.read(f) {
		return plain, true
	}
	zone := timeReading{zone: "Z", guessed: true}
	if korean {
		zone.zone = "Asia/Seoul"
	}
	if zone.read(f) {
		return zone, true
	}
	for _, t := range []timeReading{{}, zone} {
		day, month := t, t
		day.dates, month.dates = "day-first", "month-first"
		dayFits, monthFits := day.read(f), month.read(f)
		switch {
		case dayFits && monthFits:
			day.eitherOr = true
			return day, true
		case dayFits:
			return day, true
		case monthFits:
			return month, true
		}
	}
	return timeReading{}, false
}

// findTime scores the fields that hold times. That of an event changes within a delivery,
// and goes on.
func (s *Sample) findTime(n names, r *roles) (choice, timeReading) {
	var all []candidate
	readings := map[*field]timeReading{}
	for _, f := range s.fields {
		named := best(n.time, f.name)
		if f == r.delivery.field || f == r.status.field || named < -1 || named == 0 && f.texts == 0 || 10*f.n < 9*r.status.n {
			continue
		}
		reading, ok := readingOf(f, s.isKorean())
		if !ok {
			continue
		}
		score := named + depth(f) + 0.3
		if part, groups := r.changes(s, f); groups > 0 {
			score += part - 0.5
		}
		if strings.Count(f.path, ".") == strings.Count(r.status.path, ".") && parentPath(f) == parentPath(r.status.field) {
			score += 0.2 // what stands beside the status is of it
		}
		readings[f] = reading
		all = append(all, candidate{f, score})
	}
	found := s.pick(all, 0.3)
	return found, readings[found.field]
}

// offsetHint returns a sentence if most times without a zone differ from their record timestamps
// by the same UTC offset.
func (s *Sample) offsetHint(r *roles) string {
	const step, lag = 15 * time.Minute, 3 * time.Minute
	d, err := timeReading{zone: "Z", dates: r.times.dates}.decoder()
	if err != nil {
		return ""
	}
	rows := s.rows[:min(len(s.rows), tried)]
	counts := map[time.Duration]int{}
	for i := range rows {
		at, ok := timeOf(d, rows[i].text(r.time.field), r.time.texts > 0)
		ahead := time.Duration(at - rows[i].record.Time)
		offset := ahead.Round(step)
		if !ok || (ahead-offset).Abs() > lag || offset.Abs() > 14*time.Hour {
			continue
		}
		if counts[offset]++; 2*counts[offset] > len(rows) {
			return " The record timestamps suggest the offset " + time.Unix(0, 0).In(time.FixedZone("", int(offset.Seconds()))).Format("-07:00") + "."
		}
	}
	return ""
}

// maxSteps is how many times of one row are named.
const maxSteps = 20

// findSteps finds the times that stand beside the chosen one where each delivery has one
// row: they may be those of its steps, and of the later ones many are empty.
func (r *roles) findSteps(s *Sample, n names) {
	if _, repeated := r.changes(s, r.status.field); r.time.field == nil || len(r.groups) < 5 || repeated*10 > len(r.groups) {
		return
	}
	var steps []*field
	for _, f := range s.fields {
		named := best(n.time, f.name)
		switch {
		case len(steps) == maxSteps:
		case f == r.time.field:
			steps = append(steps, f)
		case f == r.delivery.field, f == r.status.field, named < -1, named == 0 && f.texts == 0, parentPath(f) != parentPath(r.time.field):
		case f.texts > 0 == (r.time.texts > 0) && len(f.order[0]) >= 8 && r.times.read(f):
			steps = append(steps, f)
		}
	}
	if len(steps) > 1 {
		r.steps, r.time.others = steps, nil // the one question has them all
	}
}

func parentPath(f *field) string {
	i := strings.LastIndexByte(f.path, '.')
	return f.path[:max(i, 0)]
}

// isKorean reports whether some value has Hangul in it: then the clocks of the source are
// likely to show Korean time.
func (s *Sample) isKorean() bool {
	for _, f := range s.fields {
		for _, text := range f.order[:min(len(f.order), 50)] {
			if strings.ContainsFunc(text, func(r rune) bool { return r >= '가' && r <= '힣' }) {
				return true
			}
		}
	}
	return false
}
