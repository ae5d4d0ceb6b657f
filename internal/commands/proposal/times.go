package proposal

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs"
)

// timeFormat holds the profile settings that are needed to parse the times of a field.
type timeFormat struct {
	zone      string // "" if the times include a zone
	guessed   bool   // the zone is a guess
	dates     string // day-first or month-first; "" if no setting is needed
	ambiguous bool   // all values parse with day and month swapped too
}

// lines returns the settings in a profile.
func (t timeFormat) lines() string {
	text := ""
	if t.zone != "" {
		text += "  zone: " + strconv.Quote(t.zone) + "\n"
	}
	if t.dates != "" {
		text += "  dates: " + t.dates + "\n"
	}
	return text
}

// maxTimeSamples is how many values of a field are parsed to recognize times.
const maxTimeSamples = 200

// read reports whether at least 95% of the values of f parse as times in this format.
func (t timeFormat) read(f *field) bool {
	d, err := t.decoder()
	if err != nil {
		return false
	}
	good, all := 0, min(len(f.order), maxTimeSamples)
	for _, text := range f.order[:all] {
		if _, ok := timeOf(d, text, f.texts > 0); ok {
			good++
		}
	}
	return good > 0 && good*20 >= all*19
}

// decoder returns a decoder whose event time is the field "t".
func (t timeFormat) decoder() (*codecs.Decoder, error) {
	p, err := codecs.ParseProfile([]byte("name: times\nevent:\n  delivery_id: i\n  status: s\n  occurred_at: t\n" + t.lines()))
	if err != nil {
		return nil, err
	}
	return p.NewDecoder(codecs.FormatNative)
}

// timeOf parses text as Unix nanoseconds. It returns false unless that is a plausible event time.
func timeOf(d *codecs.Decoder, text string, quoted bool) (int64, bool) {
	raw := text
	if quoted {
		raw = string(gjson.AppendJSONString(nil, text))
	}
	var out codecs.Decoded
	d.Decode(&codecs.Record{Key: "i", Value: fmt.Appendf(nil, `{"i":"i","s":"CREATED","t":%s}`, raw), Timestamp: time.Now().UnixNano()}, &out)
	return out.Event.OccurredAt, out.Outcome == codecs.IsEvent && out.Event.OccurredAt < time.Now().AddDate(1, 0, 0).UnixNano()
}

// formatOf returns the format of the times in f, or false if f does not hold times.
func formatOf(f *field, korean bool) (timeFormat, bool) {
	if f.texts > 0 && f.numbers > 0 || f.texts+f.numbers > 0 && len(f.order[0]) < 8 {
		return timeFormat{}, false
	}
	if plain := (timeFormat{}); plain.read(f) {
		return plain, true
	}
	zone := timeFormat{zone: "Z", guessed: true}
	if korean {
		zone.zone = "Asia/Seoul"
	}
	if zone.read(f) {
		return zone, true
	}
	for _, t := range []timeFormat{{}, zone} {
		day, month := t, t
		day.dates, month.dates = "day-first", "month-first"
		dayFits, monthFits := day.read(f), month.read(f)
		switch {
		case dayFits:
			day.ambiguous = monthFits
			return day, true
		case monthFits:
			return month, true
		}
	}
	return timeFormat{}, false
}

// findTime scores the fields that hold times. An event time changes within a delivery.
func (s *Sample) findTime(n names, r *roles) (choice, timeFormat) {
	var all []candidate
	formats := map[*field]timeFormat{}
	for _, f := range s.fields {
		named := best(n.time, f.name)
		if f == r.delivery.field || f == r.status.field || named < -1 || named == 0 && f.texts == 0 || 10*f.n < 9*r.status.n {
			continue
		}
		format, ok := formatOf(f, s.isKorean())
		if !ok {
			continue
		}
		score := named + depth(f) + 0.3
		if part, groups := r.changes(s, f); groups > 0 {
			score += part - 0.5
		}
		if strings.Count(f.path, ".") == strings.Count(r.status.path, ".") && parentPath(f) == parentPath(r.status.field) {
			score += 0.2 // a sibling of the status probably belongs to it
		}
		formats[f] = format
		all = append(all, candidate{f, score})
	}
	found := s.pick(all, 0.3)
	return found, formats[found.field]
}

// offsetHint returns a sentence if most times without a zone differ from their record timestamps
// by the same UTC offset.
func (s *Sample) offsetHint(r *roles) string {
	const step, lag = 15 * time.Minute, 3 * time.Minute
	d, err := timeFormat{zone: "Z", dates: r.times.dates}.decoder()
	if err != nil {
		return ""
	}
	rows := s.rows[:min(len(s.rows), maxTimeSamples)]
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

// maxSteps limits the time fields of one row that a question lists.
const maxSteps = 20

// findSteps finds the sibling time fields if each delivery has one row. They may be the times of its steps, so
// the later ones are often empty.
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
		r.steps, r.time.others = steps, nil // the question about steps lists them all
	}
}

func parentPath(f *field) string {
	i := strings.LastIndexByte(f.path, '.')
	return f.path[:max(i, 0)]
}

// isKorean reports whether any value contains Hangul, which suggests that times are in the Korean time zone.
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
