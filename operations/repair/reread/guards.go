package reread

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/operations/repair/corrections"
)

// A profile that was edited to fit a producer's new events may misread the earlier events. The guards stop a run with
// such a profile. Each guard applies the check of one warning to the events as the new profile reads them, and is named
// after that warning. A record is "worse" if the record fails the check only with the new profile.
//
// A correct edit can make records worse too: a filter for test orders ignores records that were counted. But such
// records are spread among the records that pass. After a change of the producer, the worse records come first. After a
// typing error, the worse records may come last.
//
// So the guards also refuse a field path that no record has, and an edit that makes all records of more than the last
// 24 hours worse. The guards can refuse a correct filter if the topic begins with nothing but excluded records.
const (
	guardIgnored corrections.Guard = "events-ignored"
	guardShifted corrections.Guard = "event-time-shifted"
	guardField   corrections.Guard = "field-missing"
)

// Guards returns the guards that --override accepts.
func Guards() []corrections.Guard { return []corrections.Guard{guardIgnored, guardShifted, guardField} }

// misfit is a period of a topic that the earlier profile has read correctly, and the new profile does not.
type misfit struct {
	trend
	topic string
	guard corrections.Guard
	field string // with guardField
}

// prefix returns the time from the first worse record to the first record that passes. The result is negative if a
// passing record comes first.
func (t *trend) prefix() time.Duration {
	return time.Duration(t.passed.first-t.worse.first) * time.Millisecond
}

// ends reports whether the worse records give way to passing records, as after a change of the producer. ends is also
// true if no record passes. Producers that are updated one by one cause an overlap, which must be shorter than the
// prefix.
//
// Example: worse records begin at 08:00, and passing records at 12:00. ends is true if the last worse record is from
// 12:30, and false if that record is from 18:00.
func (t *trend) ends() bool {
	overlap := time.Duration(t.worse.last-t.passed.first) * time.Millisecond
	return t.passed.records == 0 || t.prefix() > max(0, overlap)
}

// lasts reports whether the topic begins or ends with only worse records, for longer than a quiet night can explain.
func (t *trend) lasts() bool { return t.prefix() > ledger.MaxIgnoring || t.trails() }

func (t *trend) trails() bool {
	return t.passed.records > 0 && time.Duration(t.worse.last-t.passed.last)*time.Millisecond > ledger.MaxIgnoring
}

// shifts returns the trend of the check for event times in a wrong zone. As for the warning event_time_shifted, an hour
// fails if most of the hour's events are shifted, because one late event can look shifted by chance. The producer may
// have changed early in an hour that passes. So the worse records of the hour after a failing hour count too.
func (t *topicSurvey) shifts() (sum trend) {
	previousFails := true
	for _, number := range slices.Sorted(maps.Keys(t.zone)) {
		hour := t.zone[number]
		fails := hour.worse.records > hour.passed.records
		if fails || previousFails {
			sum.worse.merge(hour.worse)
		}
		if !fails {
			sum.passed.merge(hour.passed)
		}
		previousFails = fails
	}
	sum.victims = sum.worse.records
	return sum
}

// misfits returns the misfits of a topic. decoder is the topic's decoder under the new profile.
func (t *topicSurvey) misfits(topic string, decoder *input.Decoder) (all []misfit) {
	add := func(m misfit, fails bool) {
		if fails && m.victims >= feed.MinEvents {
			m.topic = topic
			all = append(all, m)
		}
	}
	// If the earlier profile has also counted the first record that passes, the edit has only narrowed the filter. That
	// is probably deliberate, so worse records at the start of the topic must both end and last to be a misfit.
	filter, narrowed := t.filter, t.filter.passed.records > 0 && t.firstShared == t.filter.passed.first
	if narrowed {
		add(misfit{trend: filter, guard: guardIgnored}, filter.ends() && filter.lasts() || filter.trails())
	} else {
		add(misfit{trend: filter, guard: guardIgnored}, filter.ends() || filter.lasts())
	}
	shifts := t.shifts()
	add(misfit{trend: shifts, guard: guardShifted}, shifts.ends() || shifts.lasts())
	for _, name := range slices.Sorted(maps.Keys(t.fields)) {
		field := *t.fields[name]
		mapped := field.passed.records > 0 || hasPath(decoder, name) // else the field was removed on purpose
		add(misfit{trend: field, guard: guardField, field: name}, mapped && (field.ends() || field.lasts()))
	}
	return all
}

// hasPath reports whether a profile looks for a field under another name than the field's own, which is the default.
func hasPath(decoder *input.Decoder, field string) bool {
	return slices.ContainsFunc(decoder.Describe(), func(line string) bool {
		path, found := strings.CutPrefix(line, field+" at ")
		return found && path != field
	})
}

// misfits returns the misfits of all topics. A topic without a decoder in sources is the input.
func (s *survey) misfits(sources map[string]*input.Decoder, input *input.Decoder) (all []misfit) {
	for _, topic := range slices.Sorted(maps.Keys(s.topics)) {
		all = append(all, s.topics[topic].misfits(topic, cmp.Or(sources[topic], input))...)
	}
	return all
}

func (m *misfit) String() string {
	when := fmt.Sprintf("of %s from %s to %s", m.topic, formatMillis(m.worse.first), formatMillis(m.worse.last))
	switch m.guard {
	case guardIgnored:
		return fmt.Sprintf("ignores %d counted records %s", m.worse.records, when)
	case guardShifted:
		return fmt.Sprintf("shifts the times of %d events %s away from their record timestamps", m.worse.records, when)
	default:
		return fmt.Sprintf("takes %s from %d deliveries %s", m.field, m.victims, when)
	}
}

func formatMillis(at int64) string { return time.UnixMilli(at).UTC().Format(time.RFC3339Nano) }

// judgment is what the guards conclude from a survey.
type judgment struct {
	*survey
	misfits  []misfit
	earliest time.Time // the earliest --since that the table allows
}

// lastUnfit returns the timestamp of the last record that a run must leave out because of the misfits.
func (j *judgment) lastUnfit(misfits []misfit) (last int64) {
	for _, m := range misfits {
		last = max(last, m.worse.last, j.earliest.UnixMilli()-1)
	}
	return last
}

// sinceAfter returns a --since flag that leaves out the records of the misfits, but no later record that needs the new
// profile. The time is rounded down to a whole second if that includes no record of a misfit.
func (j *judgment) sinceAfter(misfits []misfit) string {
	last := j.lastUnfit(misfits)
	var following period
	for name, t := range j.topics {
		following.merge(t.improved)
		if len(j.of(name)) == 0 {
			following.merge(t.differing)
		}
	}
	for _, m := range misfits {
		following.merge(m.passed)
	}
	since := max(last+1, min(following.first, time.Now().UnixMilli()))
	wholeSecond := since - since%time.Second.Milliseconds()
	if wholeSecond > last {
		since = wholeSecond
	}
	return "--since=" + formatMillis(since)
}

// of returns the misfits of a topic.
func (j *judgment) of(topic string) []misfit {
	return slices.DeleteFunc(slices.Clone(j.misfits), func(m misfit) bool { return m.topic != topic })
}

// commands returns the command lines that correct all topics without reading a misfit again. The last command ends the
// warning profile_changed.
func (j *judgment) commands() string {
	var all []string
	last := j.lastUnfit(j.misfits)
	for _, topic := range slices.Sorted(maps.Keys(j.topics)) {
		own, differing := j.of(topic), j.topics[topic].differing
		switch {
		case len(own) > 0 && j.lastUnfit(own) < last:
			all = append(all, "deliverystat reread "+topic+" "+j.sinceAfter(own))
		case len(own) == 0 && differing.records > 0 && differing.first <= last:
			all = append(all, "deliverystat reread "+topic)
		}
	}
	return strings.Join(append(all, "deliverystat reread "+j.sinceAfter(j.misfits)), ", then ")
}

// refusal returns an error if the run would read the records of a misfit again, unless the guard of that misfit is
// overridden.
func (j *judgment) refusal(overrides corrections.Overrides) error {
	var evidence, names []string
	var alternative string
	for _, m := range j.misfits {
		if m.worse.last < j.since || slices.Contains(overrides, m.guard) {
			continue
		}
		evidence = append(evidence, m.String())
		if !slices.Contains(names, string(m.guard)) {
			names = append(names, string(m.guard))
		}
		if m.guard != guardShifted {
			alternative = "; or list both the old and the new filter values and paths in the profile, and restart"
		}
	}
	if len(evidence) == 0 {
		return nil
	}
	return fmt.Errorf("the profile does not fit the earlier events: it %s; nothing was written; "+
		"if the producer has changed since then, keep their reading with %s%s; if the profile is right for them too, add --override=%s",
		strings.Join(evidence, ", and "), j.commands(), alternative, strings.Join(names, ","))
}

// lastLeft returns the timestamp of the last record before --since that needs the new profile, or 0.
func (j *judgment) lastLeft() (last int64) {
	for name, t := range j.topics {
		last = max(last, t.lastImprovedLeft)
		if len(j.of(name)) == 0 {
			last = max(last, t.lastDifferingLeft)
		}
	}
	return last
}

// sinceServes reports whether --since leaves out no more than the misfits require.
func (j *judgment) sinceServes() bool {
	return len(j.misfits) > 0 && j.lastLeft() <= j.lastUnfit(j.misfits)
}

// remainingRuns returns the commands that end the warning profile_changed, for a run that has not ended the warning.
func (j *judgment) remainingRuns() string {
	if len(j.misfits) == 0 {
		return "deliverystat reread, without a topic and without --since"
	}
	return j.commands()
}
