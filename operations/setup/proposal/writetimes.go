package proposal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/changeevent"
)

// timePaths writes occurred_at. If occurred_at has several paths, the decoder uses the first path that a record has.
func (w *writer) timePaths() {
	s, r := w.sample, w.roles
	var paths []string
	switch {
	case s.shift != 0:
		w.line("  # $commit is not used: the commit times differ from the times at which the changes were published by %s,\n"+
			"  # so the connector has probably read them in the wrong zone.", offsetOf(s.shift))
	case s.tool == "" || s.tool == changeevent.Webhook || s.given.hasParts(keyTime):
	case r.kind == deliveryTable || r.time.field == nil:
		w.line("  # $commit is the order of the database's log, which a column can contradict. Snapshot rows use the next path.")
		paths = append(paths, "$commit")
	}
	if r.time.field == nil {
		w.noTime(paths)
	} else {
		w.timeField(paths)
	}
}

// time writes occurred_at and the settings that its times need.
func (w *writer) time() {
	g, r := &w.sample.given, w.roles
	namesTimeOfRecord := slices.ContainsFunc(scalarsIn(g.node(keyTime)), isTimeOfRecord)
	// A proposal in doubt may have $record only because its ID or status has hidden the event time.
	isAnswer := g.sets(keyTime) && (g.isComplete() || namesTimeOfRecord && !g.stopped)
	if isAnswer && w.list == g.value("events") {
		w.keep(keyTime, w.timePaths)
	} else {
		w.timePaths()
		if written := parseSection(w.String()); namesTimeOfRecord && written.text(keyTime) != g.text(keyTime) {
			w.sample.noteDropped(g.entry(keyTime), "the sample shows "+written.entry(keyTime))
		}
	}
	_, _ = w.WriteString(r.times.lines()) // a strings.Builder does not fail
	switch t := r.times; {
	case t.zone == "", t.answered:
	case !t.proven:
		w.ask("The event times have no time zone. Which zone are they in? Set a name such as Asia/Seoul, or a UTC offset.")
	case t.offset == 0 || t.offset > 3*time.Hour && t.offset <= 9*time.Hour: // no daylight saving time there
		w.line("  # The record timestamps prove this offset.")
	case !strings.Contains(t.zone, "/"):
		w.ask("The record timestamps prove the offset %s for the event times. Does it change with daylight saving time? "+
			"Then set the name of the zone.", t.zone)
	}
	if r.times.ambiguous {
		w.ask("Day and month of the event times are ambiguous. If the month comes first, set dates: month-first")
	}
}

// noTime writes occurred_at for a sample without a field for the event time, and uses the record timestamp ($record).
// first has the path $commit if the commit time takes precedence, and is otherwise nil.
func (w *writer) noTime(first []string) {
	s, r := w.sample, w.roles
	const question = "Which field holds the event time? Put its path in place of $record."
	w.line("  occurred_at: %s", w.paths(append(first, "$record")...))
	switch {
	case first == nil && r.still != nil:
		w.askPath(keyTime, "%s does not advance within a delivery, so the record timestamp is used. %s", w.path(r.still.path), question)
	case first == nil:
		w.askPath(keyTime, "No event time was found, so the record timestamp is used. %s", question)
	case r.kind == historyTable && r.updates > 0:
		w.ask("No column keeps the time at which a row was inserted, so the update of an older row brings its status back, and the counts are wrong. Can the table get such a column, or the connector skip updates?")
	case slices.ContainsFunc(s.rows, func(one row) bool { return one.op == changeevent.Snapshot }):
		w.askPath(keyTime, "No time column was recognized, so the closed rows of a snapshot count as just closed. Which column has the time of the last change? Put it in place of $record.")
	}
}

// timeField writes occurred_at for a sample with a field for the event time. first has the path $commit if the commit
// time takes precedence, and is otherwise nil.
func (w *writer) timeField(first []string) {
	s, r := w.sample, w.roles
	paths := slices.Clone(first)
	if s.given.has(keyTime) && w.list == s.given.value("events") {
		paths = append(paths, s.given.paths(keyTime)...)
	} else {
		for _, f := range append(r.steps, r.time.field) {
			paths = append(paths, f.paths()...)
		}
	}
	fallsBack := r.needsRecordTime(s)
	if fallsBack {
		paths = append(paths, "$record")
	}
	value := w.paths(paths...)
	if s.given.hasParts(keyTime) {
		value = s.given.text(keyTime)
	}
	changed, of := r.changes(s, r.time.field, r.status.field)
	w.field(keyTime, r.time, fmt.Sprintf("The event time, which advances in %d of %d deliveries whose status changes", changed, of), value)
	if fallsBack && !s.given.hasParts(keyTime) {
		w.ask("%d of %d events have no %s. Is the record timestamp their event time? An event that is sent again then "+
			"counts as new. If not, put the path of their time in place of $record.",
			r.status.n-r.time.filled(), r.status.n, w.path(r.time.path))
	}
	hasClearName := r.time.name == "_occurred_at_" || r.time.name == "_updated_at_"
	isInferred := first == nil && !r.time.given
	if len(r.steps) > 0 {
		w.askPath(keyTime, "Each delivery has one row with several times. Does occurred_at: %s list the times of its steps, last step first? "+
			"If not, reorder them, and remove those that are none.", value)
	} else if of == 0 && !hasClearName && isInferred {
		w.askPath(keyTime, "The sample cannot show whether %s advances. Is it the time of the status? If not, set the path of that time.", w.path(r.time.path))
	}
}

// value returns x as it is written in the profile, such as due_at or {date: due_date, slot: due_slot}.
func (w *writer) value(x *timeReading) string {
	return x.written(w.paths(x.paths()...), w.paths(cmp.Or(x.clock, x.field).path))
}

// otherTimes writes the paths of the closing time, the promised time and the start time, and the settings that they
// need.
func (w *writer) otherTimes() {
	s, r := w.sample, w.roles
	var readings []*timeReading
	for _, f := range s.fields {
		hasRole := f.isOneOf(r.delivery.field, r.status.field, r.time.field) || slices.Contains(r.steps, f)
		if !hasRole && !f.previous && !r.isRevised(s, f) {
			if x := s.readingOf(r, f); x != nil {
				readings = append(readings, x)
			}
		}
	}
	var promised *timeReading
	w.keep("closed_at", func() { readings = w.closings(readings) })
	w.keep("promised_by", func() { promised = w.promise(readings) })
	w.keep("starts_at", func() { w.start(readings, promised) })
}

// otherSettings writes the zone and the order of dates that the promise, the start or the closing time needs, with
// questions about them. A zone from the user's profile is kept even if no time of the sample needs a zone.
func (w *writer) otherSettings() {
	all := w.format
	if w.roles.times.zone == "" {
		all.zone = cmp.Or(all.zone, w.sample.given.value("zone"))
	}
	w.settings(all)
	switch t := w.format; {
	case t.answered:
	case t.zone == eventZone && !t.local:
		w.ask("Promised, start or closing times have no time zone. Are they in that of the event times? If not, set zone to a name such as Asia/Seoul.")
	case t.zone == eventZone:
		w.line("  # %s reads the times that have no zone in the offset of their event time.", eventZone)
	case t.zone != "":
		w.ask("Promised, start or closing times have no time zone. In which zone do their days begin? Set a name such as Asia/Seoul, or a UTC offset.")
	}
	if w.format.ambiguous {
		w.ask("Day and month of promised or start times are ambiguous. If the month comes first, set dates: month-first")
	}
}

// needs notes that the profile needs the time settings t. [writer.otherSettings] writes them.
func (w *writer) needs(t timeFormat) { w.format = w.format.with(t) }

// settings writes the settings of the times other than the event time.
func (w *writer) settings(t timeFormat) {
	_, _ = w.WriteString(t.lines()) // a strings.Builder does not fail
	f := w.roles.time.field
	hasNumericTimes := f != nil && f.numbers > 0
	switch {
	case w.sample.given.sets("unix_times") && w.sample.given.value("unix_times") != "utc": // see keepRest
	case w.roles.times.utc:
		w.line("  unix_times: utc # the commit times prove it")
	case t.zone != "" && w.sample.tool != "" && hasNumericTimes:
		w.line("  unix_times: utc # the event times are not in that zone")
	}
}
