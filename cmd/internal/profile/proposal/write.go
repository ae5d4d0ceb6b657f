package proposal

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/samples"
	"deliverystat/codecs"
	"deliverystat/internal/changeevent"
)

// ErrNoEvents is returned if nothing in the sample looks like an event of a delivery.
var ErrNoEvents = errors.New("no field looks like the status of a delivery")

// Profile returns a profile for the sample as YAML. from is the name of the sample, for the heading. Comments in the
// YAML give the evidence for each choice. A comment that starts with "?" asks the user about an uncertain choice.
func (s *Sample) Profile(from string) (string, error) {
	if err := s.checkGiven(); err != nil {
		return "", cmp.Or(s.whyUnread(), err)
	}
	r, filters := s.narrow()
	w := writer{sample: s, roles: r, filters: filters}
	if r.found() {
		w.all = slices.DeleteFunc(s.statusesOf(r), func(one *status) bool { return one.name == codecs.UnknownName })
	}
	joinsFields := r.idPart != nil || r.statusPart != nil
	hasOnlyStillTime := r.still != nil && r.time.field == nil && r.kind != deliveryTable
	needsSettings := len(filters) > 0 || joinsFields || s.shift != 0
	needsLifecycle := slices.ContainsFunc(w.all, func(one *status) bool { return one.builtin == "" || one.onlyRests })
	plain := !needsSettings && !hasOnlyStillTime && !needsLifecycle
	var name string
	var vendor bool
	if !s.given.has(keyID) && !s.given.has(keyStatus) && !s.given.has(keyTime) {
		name, vendor = s.builtin(!r.found())
	}
	switch {
	case name != "" && (vendor || !r.found()):
		w.base = name
	case name != "" && plain:
		w.base, w.native = name, true
		w.attributes()
		w.unmapped()
		w.doubts()
		w.writeRest(w.dimensionLabels, w.evidence)
		w.otherTimes()
	case r.status.field == nil:
		return "", cmp.Or(s.whyUnread(), fmt.Errorf("%w; the fields are %s%s", ErrNoEvents, s.names(), s.exportHint()))
	case r.delivery.field == nil:
		return "", fmt.Errorf("no field looks like the ID of a delivery; the fields are %s%s", s.names(), s.exportHint())
	default:
		w.event()
		w.writeRest(w.dimensionLabels, w.statuses)
		w.otherTimes()
	}
	w.keepRest()
	w.otherSettings()
	profile := w.profile("")
	deliveries, text := s.replay(profile, r.kind != historyTable || r.updates == 0)
	head := fmt.Sprintf("# Proposed for %s: %d records, %d deliveries.\n", from, s.records, deliveries)
	if len(s.examined) < s.records {
		head += fmt.Sprintf("# Only %d records were examined: the first ones, and later ones with new values.\n", len(s.examined))
	}
	if s.Full() {
		head += "# ? The rest of the file was not read. Does it have other statuses? profile check --sample lists them.\n"
	}
	text = w.withFirstQuestions(text + profile)
	if len(w.first) > 0 {
		head += "# The delivery ID or the status is in doubt, and all else depends on them. Answer the comments with \"?\" first, and run\n" +
			"# profile propose again with --profile, even if the paths are right. It keeps the paths, derives the rest again, and asks the other questions.\n"
	} else if strings.Contains(text, "# ? ") {
		head += "# A comment with \"?\" marks something that the sample leaves open; please review it.\n"
	}
	return head + text, nil
}

// names lists the fields of the sample.
func (s *Sample) names() string {
	var all []string
	for _, f := range s.fields[:min(len(s.fields), 40)] {
		all = append(all, f.path)
	}
	return cmp.Or(strings.Join(all, ", "), "none: the records are not JSON objects")
}

// exportHint returns the advice to export keys and headers too, if no record of the sample has either. Otherwise it
// returns "".
func (s *Sample) exportHint() string {
	if len(s.fields) == 0 || slices.ContainsFunc(s.examined, func(r samples.Record) bool { return len(r.Key)+len(r.Headers) > 0 }) {
		return ""
	}
	return ". If it is in the key or a header, export those too, for example with kcat -J"
}

// writer writes a profile as YAML. The embedded Builder holds the section event. rest holds the later sections, such as
// lifecycle, so that keys can still be added to the section event after those sections are written.
type writer struct {
	strings.Builder
	base     string // the built-in profile that the proposal extends, if any
	rest     string
	measured int        // the number of candidates for the promise that were tried
	format   timeFormat // the settings that only the promise, the start or the closing time needs
	sample   *Sample    // without the records that filters drop
	roles    *roles
	filters  []filter
	all      []*status
	list     string // path of the list whose elements are the events, "" if the records are
	native   bool   // the fields with native names need no path

	written []string // the optional keys that are decided
	first   []string // the questions about the ID and the status
}

func (f *field) paths() []string { return append([]string{f.path}, f.also...) }

// field writes the paths of one field, the evidence for the choice, and the alternatives.
func (w *writer) field(key string, c choice, why, paths string) {
	if c.field == nil {
		return
	}
	// Keep the paths of the user's profile (--profile) as written, because they may have a list index or an alternative
	// that the sample does not show. That is not possible if the key events has changed, because paths are relative to
	// the elements of that list.
	g := w.sample.given
	keepsGiven := c.given && key != keyTime && w.list == g["events"].Value
	if keepsGiven && len(c.also) < len(g.paths(key)) {
		paths = g.text(key)
	}
	w.line("  # %s, such as %s.\n  %s: %s", why, examples(c.field), key, cmp.Or(paths, w.paths(c.paths()...)))
	w.askAlternatives(key, c)
}

// eventEntry matches a key of the section event, or a question whose answer may be one.
var eventEntry = regexp.MustCompile(`(?m)^  ([^ #]|# \? )`)

// profile returns the whole profile as written so far, with the lines in more appended to the section event.
func (w *writer) profile(more string) string {
	event := w.String() + more
	var head string
	switch {
	case w.base == "":
		head = "name: proposed\nevent:\n"
	case eventEntry.MatchString(event):
		head = fmt.Sprintf("# The required fields and the statuses are those of the profile %s.\nname: proposed\nextends: %[1]s\nevent:\n", w.base)
	case w.base == codecs.BuiltinProfileName:
		head = fmt.Sprintf("# The events use the native format and the built-in statuses: no profile is needed.\nname: proposed\nextends: %s\n", w.base)
	default:
		head = fmt.Sprintf("# The events match the built-in profile %s: use --profile=%[1]s instead of this file.\nname: proposed\nextends: %[1]s\n", w.base)
	}
	return head + event + w.rest
}

// event writes the event section.
func (w *writer) event() {
	s, r := w.sample, w.roles
	w.events()
	changed, several := r.changes(s, r.status.field, nil)
	w.field(keyID, r.delivery, fmt.Sprintf("The delivery ID: %d of %s have several events", several, count(len(r.groups))), w.join(r.idPart, r.delivery.field))
	w.doubtID(several > 0)
	w.field(keyStatus, r.status, fmt.Sprintf("The status, which changes in %d deliveries: %s", changed, count(len(r.status.values))), w.join(r.status.field, r.statusPart))
	w.time()
	w.keep("event_id", func() { w.field("event_id", r.event, "Unique for each event", "") })
	w.keep("sequence", func() { w.field("sequence", r.sequence, "Changes with the status", "") })
	w.attributes()
	w.unmapped()
	w.filter("only", false)
	w.filter("except", true)
	w.doubts()
}

// events handles records whose status or delivery ID is in a list. If each element is an event, it writes the key
// events. Otherwise it explains how the list is read, or asks if the sample does not show the order of the list.
func (w *writer) events() {
	path, _, inList := strings.Cut(w.roles.status.path, ".-1.")
	path = cmp.Or(w.sample.each, path)
	switch l := cmp.Or(w.sample.lists[path], &list{}); {
	case !inList && w.sample.each == "", strings.HasPrefix(path, "$"):
	case w.roles.delivery.path == path+".-1":
		w.line("  # A record names a list of deliveries, so its topic has to be read with --sources.")
		w.roles.delivery.path = path
	case w.sample.each != "", w.sample.given["events"].Value == path, l.notFirst > 0 && l.notLast > 0:
		w.line("  # A record holds a list of events, so its topic has to be read with --sources.\n  events: %s", w.paths(path))
		w.list = path
	case l.timed == 0:
		w.ask("%s is a list whose order the sample does not show: its last element is used. Or is each element an event (events: %s)?", path, scalar(path))
	default:
		w.line("  # %s is a history. Its times show at which end the newest element is.", oneLine(path))
	}
}

// time writes occurred_at and the settings that its times need. If occurred_at has several paths, the decoder uses the
// first path that a record has.
func (w *writer) time() {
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
	_, _ = w.WriteString(r.times.lines()) // a strings.Builder does not fail
	switch t := r.times; {
	case t.zone == "":
	case !t.proven:
		w.ask("These times have no time zone. Which zone are they in? Set a name such as Asia/Seoul, or a UTC offset.")
	case t.offset == 0 || t.offset > 3*time.Hour && t.offset <= 9*time.Hour: // no daylight saving time there
		w.line("  # The record timestamps prove this offset.")
	case !strings.Contains(t.zone, "/"):
		w.ask("The record timestamps prove this offset. Does it change with daylight saving time? Then set the name of the zone.")
	}
	if r.times.ambiguous {
		w.ask("Day and month are ambiguous. If the month comes first, set dates: month-first")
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
	if s.given.has(keyTime) && w.list == s.given["events"].Value {
		paths = append(paths, s.given.paths(keyTime)...)
	} else {
		for _, f := range append(r.steps, r.time.field) {
			paths = append(paths, f.paths()...)
		}
	}
	if r.time.n < r.status.n {
		paths = append(paths, "$record")
	}
	value := w.paths(paths...)
	if s.given.hasParts(keyTime) {
		value = s.given.text(keyTime)
	}
	changed, of := r.changes(s, r.time.field, r.status.field)
	w.field(keyTime, r.time, fmt.Sprintf("The event time, which advances in %d of %d deliveries whose status changes", changed, of), value)
	hasClearName := r.time.name == "_occurred_at_" || r.time.name == "_updated_at_"
	isInferred := first == nil && !r.time.given
	if len(r.steps) > 0 {
		w.askPath(keyTime, "Each delivery has one row with several times. Are these the times of its steps, last step first? If not, reorder them, and remove those that are none.")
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
		all.zone = cmp.Or(all.zone, w.sample.given["zone"].Value)
	}
	w.settings(all)
	switch t := w.format; {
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
	case w.roles.times.utc:
		w.line("  unix_times: utc # the commit times prove it")
	case t.zone != "" && w.sample.tool != "" && hasNumericTimes:
		w.line("  unix_times: utc # the event times are not in that zone")
	}
}

// filter writes the entries of only or except.
func (w *writer) filter(key string, except bool) {
	for i, f := range slices.DeleteFunc(slices.Clone(w.filters), func(f filter) bool { return f.except != except }) {
		if i == 0 {
			w.line("  %s:", key)
		}
		var listed []string
		for _, value := range f.listed {
			listed = append(listed, map[bool]string{false: scalar(value), true: "null"}[value == ""])
		}
		path := f.path
		if f.fallback != nil && slices.Equal(f.listed, []string{""}) { // the status is absent only if its fallback is
			path = f.fallback.path
		}
		w.line("    # %s%s\n    %s: [%s]", map[bool]string{true: "? "}[f.unsure], oneLine(f.why), w.paths(path), strings.Join(listed, ", "))
		if f.promise != nil {
			w.ask("%s may be a promised time, but cannot be read from a record without a status. Send it with the delivery's current status, or in its next event.", w.path(f.promise.path))
		}
	}
}

// doubts writes how deletes are counted, and asks about records that are counted although the sample does not show that
// they are status changes.
func (w *writer) doubts() {
	s, r := w.sample, w.roles
	w.deletes()
	w.removed()
	w.doubtStream()
	if question := r.hiddenEnd(s); question != "" {
		w.ask("%s", question)
	}
	if r.partDoubt != "" {
		w.line("  # %s", oneLine(r.partDoubt))
	}
	_, changing := r.changes(s, r.status.field, r.status.field)
	for _, f := range s.kinds(r, slices.Concat(vocabulary().table, vocabulary().kind)) {
		if len(f.values) > 1 && (changing == 0 || f.score(vocabulary().table) > 0) {
			w.ask("Records with any %s are counted, such as %s. If some are no status changes, list them: except: {%s: [...]}", w.path(f.path), examples(f), w.paths(f.path))
		}
	}
}

// evidence writes, for a profile without a lifecycle, a comment for each status with the numbers of its deliveries.
func (w *writer) evidence() {
	w.line("# All statuses are built in. Their deliveries:")
	for _, one := range w.all {
		w.status(one, "# "+oneLine(one.sent)+":")
	}
}

func (w *writer) status(one *status, begin string) {
	w.line("  %s %d reached, %d moved on, %d rest", begin, one.reached, one.reached-one.rest, one.rest)
	if one.doubt != "" {
		w.ask("%s", one.doubt)
	}
	if one.terminal && one.unexplained > 0 {
		w.ask("%d deliveries first appear in an update that has %s, and count as closed by it. Can a closed row be updated, as by a rating? Then have the tool send the previous row.", one.unexplained, one.sent)
	}
}

// statuses writes a lifecycle unless all statuses are built in, and the aliases that it needs.
func (w *writer) statuses() {
	// The built-in lifecycle is enough if every status is built in and behaves as such, and if no two live statuses of
	// the sample would be counted as the same built-in status.
	builtin, live := true, map[string]bool{}
	for _, one := range w.all {
		fitsBuiltin := one.builtin != "" && !one.onlyRests && !live[one.builtin]
		builtin = builtin && fitsBuiltin
		live[one.builtin] = !one.terminal
	}
	if builtin {
		w.evidence()
	} else {
		w.lifecycle()
	}
	aliases := map[string]string{}
	// An error is ignored here, because the replay reports it.
	if p, err := codecs.ParseProfile([]byte("name: statuses\nevent: {zone: Z}\n" + w.String())); err == nil {
		for _, one := range w.all {
			if name := map[bool]string{true: one.builtin, false: one.name}[builtin]; resolve(p.Lifecycle(), one.sent) != name {
				aliases[one.sent] = name
			}
		}
		for l, status := codecs.BuiltinLifecycle(), codecs.Status(1); w.mayEndEarly() && status < l.Abandoned(); status++ {
			for _, alias := range l.Info(status).Aliases {
				if resolve(p.Lifecycle(), alias) == "" && resolve(p.Lifecycle(), l.Name(status)) != "" {
					aliases[alias] = l.Name(status)
				}
			}
		}
	}
	maps.Copy(aliases, w.roles.joined)
	if len(aliases) > 0 {
		w.line("aliases:")
	}
	for _, sent := range slices.Sorted(maps.Keys(aliases)) {
		w.line("  %s: %s", scalar(sent), scalar(aliases[sent]))
	}
}

// mayEndEarly reports whether all statuses of the sample are built in, but deliveries seem to end in a live status such
// as DELIVERING. The sample may only be too short to show the later statuses, so the lifecycle then also gets the
// built-in statuses that the sample lacks.
func (w *writer) mayEndEarly() bool {
	return slices.ContainsFunc(w.all, func(one *status) bool { return one.onlyRests }) && !slices.ContainsFunc(w.all, func(one *status) bool {
		return one.builtin == ""
	})
}

func (w *writer) lifecycle() {
	w.line("# Statuses in the order in which deliveries pass through them. Unlisted statuses are counted as %s.\nlifecycle:", codecs.UnknownName)
	all := w.all
	unseen := slices.Sorted(maps.Values(w.roles.joined)) // the sample may lack the meaning of an alias
	if w.mayEndEarly() {
		for l, status := codecs.BuiltinLifecycle(), codecs.Status(1); status < l.Abandoned(); status++ {
			unseen = append(unseen, l.Name(status))
		}
	}
	for _, name := range unseen {
		if !slices.ContainsFunc(all, func(one *status) bool { return one.name == name || one.builtin == name }) {
			stage := stageOf(name)
			next := slices.IndexFunc(all, func(one *status) bool { return one.stage.rank > stage.rank })
			if next < 0 {
				next = len(all)
			}
			all = slices.Insert(slices.Clip(all), next, &status{name: name, stage: stage, terminal: endsIn(name)})
		}
	}
	// rivals counts the terminal statuses that may be a success. A single such status must be the success, so the
	// question below is asked only if there are several.
	rivals := len(slices.DeleteFunc(slices.Clone(all), func(one *status) bool {
		return !one.terminal || !isWanted(one)
	}))
	for _, one := range all {
		more := map[bool]string{true: ", terminal: true"}[one.terminal]
		wanted := one.terminal && isWanted(one)
		if wanted {
			more += ", successful: true"
		}
		if hasHangul(one.sent) {
			more += ", labels: {ko: " + scalar(one.sent) + "}"
		}
		w.status(one, "- {name: "+scalar(one.name)+more+"} #")
		hasUnknownName := !one.stage.terminal && one.builtin == "" && one.sent != ""
		if wanted && rivals > 1 && hasUnknownName {
			w.ask("Is %s an outcome that the customer wanted? If not, set successful: false.", one.sent)
		}
	}
	if !slices.ContainsFunc(all, func(one *status) bool { return one.terminal }) {
		w.ask("No status here ends a delivery. Which ones do? Add them with terminal: true.")
	}
}

// count returns "1 value" or "7 values". The values of a field are counted up to maxValues.
func count(n int) string {
	return fmt.Sprint(n, cmp.Or(map[int]string{1: " value", maxValues: " values or more"}[n], " values"))
}

// examples returns up to three values of f, quoted for a comment.
func examples(f *field) string {
	var all []string
	for _, text := range f.order[:min(len(f.order), 3)] {
		all = append(all, fmt.Sprintf("%.60q", text))
	}
	return strings.Join(all, ", ")
}
