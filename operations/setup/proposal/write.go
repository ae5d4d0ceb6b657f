package proposal

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/model"
)

// ErrNoEvents is returned if nothing in the sample looks like an event of a delivery.
var ErrNoEvents = errors.New("no field looks like the status of a delivery")

// propose returns a profile for the sample. Comments in the YAML give the evidence for each choice. A comment that
// starts with "?" asks the user about an uncertain choice.
func (s *Sample) propose() (*Proposal, error) {
	if err := s.checkGiven(); err != nil {
		return nil, cmp.Or(s.whyUnread(), err)
	}
	if fitting := s.withoutNativeMisfits(); fitting != nil {
		if w, err := fitting.write(); err == nil && w.native {
			fitting.examined = s.examined // so that the counts and the questions report the misfits
			return w.finish(), nil
		}
	}
	w, err := s.write()
	if err != nil {
		return nil, err
	}
	return w.finish(), nil
}

// write makes all decisions, and writes the profile.
func (s *Sample) write() (*writer, error) {
	r, filters := s.narrow()
	w := &writer{sample: s, roles: r, filters: filters}
	if r.found() {
		w.all = slices.DeleteFunc(s.statusesOf(r), func(one *status) bool { return one.name == model.UnknownName })
	}
	joinsFields := r.idPart != nil || r.statusPart != nil
	hasOnlyStillTime := r.still != nil && r.time.field == nil && r.kind != deliveryTable
	needsSettings := slices.ContainsFunc(filters, func(f filter) bool { return f.given == "" }) || joinsFields || s.shift != 0
	needsLifecycle := slices.ContainsFunc(w.all, func(one *status) bool { return one.builtin == "" || one.onlyRests })
	plain := !needsSettings && !hasOnlyStillTime && !needsLifecycle
	var name string
	var vendor bool
	if !s.given.has(keyID) && !s.given.has(keyStatus) && !s.given.has(keyTime) {
		name, vendor = s.builtin(!r.found())
		// The given base stays, even if it lacks some statuses of the sample.
		if base, ok := input.BuiltinProfile(s.given.top.value("extends")); ok && (base.Maps() || w.needsNoMapping()) {
			name, vendor, plain = s.given.top.value("extends"), base.Maps(), !needsSettings
		}
	}
	switch {
	case name != "" && (vendor || !r.found()):
		w.base = name
		w.filters = slices.DeleteFunc(filters, func(f filter) bool { return f.given == "" })
		w.filter("only", false)
		w.filter("except", true)
	case name != "" && plain:
		w.base, w.native, w.lacksStatuses = name, true, needsLifecycle
		w.writeRest(w.dimensionLabels, w.statuses)
		w.optionalKeys()
	case r.status.field == nil:
		return nil, cmp.Or(s.whyUnread(), fmt.Errorf("%w; the fields are %s%s", ErrNoEvents, s.names(), s.exportHint()))
	case r.delivery.field == nil:
		return nil, fmt.Errorf("no field looks like the ID of a delivery; the fields are %s%s", s.names(), s.exportHint())
	default:
		r.addSecondIDs(s)
		w.events()
		w.writeRest(w.dimensionLabels, w.statuses) // first, because keys such as deleted may name a status
		w.event()
		w.optionalKeys()
	}
	if s.arrays {
		w.line("  # A record is a list of events, %s", needsSources)
	}
	w.keepSections()
	w.keepRest()
	w.rest += w.last
	w.writeRest(w.offerAttributes)
	return w, nil
}

// needsNoMapping reports whether each record is one event whose ID, status and time have the native names and formats.
func (w *writer) needsNoMapping() bool {
	r := w.roles
	if !r.found() || r.time.field == nil || w.sample.batch != "" {
		return false
	}
	hasNativeNames := isNative(r.delivery.field, keyID) && isNative(r.status.field, keyStatus) && isNative(r.time.field, keyTime)
	return hasNativeNames && r.times.lines() == ""
}

// finish counts the sample with the written profile, and puts the results before the profile.
func (w *writer) finish() *Proposal {
	s, r := w.sample, w.roles
	text := w.profile("")
	profile, err := input.ParseProfile([]byte(text))
	if err == nil {
		text = w.askAboutIDs(profile) + text
	}
	p := &Proposal{Profile: profile, InDoubt: err != nil || w.inDoubt, idPaths: w.base, demoAttributes: w.demoAttributes}
	if r.found() {
		p.idPaths = w.idPaths(r.delivery.field)
	}
	if r.divided != nil {
		p.orderPaths = w.idPaths(r.divided)
	}
	var counted replayed
	if err != nil {
		counted.comments = "# ? " + oneLine(err.Error()) + "\n"
	} else {
		counted = s.replay(profile, r.kind != historyTable || r.updates == 0)
		counted.comments += doubtEventPaths(profile)
	}
	if !p.InDoubt {
		p.Settings = counted.settings
	}
	text = w.withFirstQuestions(counted.comments + p.comments() + text)
	if counted.settings.Unchanging {
		text = "# ? " + UnchangingAdvice + "\n" + text
	}
	if len(s.dropped) > 0 {
		text = "# ? " + strings.Join(s.dropped, "\n# ? ") + "\n" + text
	}
	head := s.heading(counted.settings.Deliveries)
	if s.given.stopped {
		head += "# The given proposal asked only about paths, so its statuses, labels, filters and deletes were derived again.\n"
	}
	if w.inDoubt && !s.given.isComplete() { // after this heading, the next proposal would discard the answers
		head += doubtHeading + ", and all else depends on them. Answer the comments with \"?\" first, and run\n" +
			"# profile propose again with --profile, even if the paths are right. It keeps the paths, derives the rest again, and asks the other questions.\n"
	} else if strings.Contains(text, "# ? ") {
		head += "# A comment with \"?\" marks something that the sample leaves open; please review it.\n"
	}
	p.YAML = head + text
	p.summarize()
	return p
}

func (w *writer) idPaths(id *field) string {
	return w.join(w.roles.idPart, id) + fmt.Sprint(slices.Sorted(slices.Values(id.paths())))
}

// heading returns the comments that say which records were read and examined.
func (s *Sample) heading(deliveries int) string {
	o := s.origin
	head := fmt.Sprintf(proposalHeading+"%s: %d records", oneLine(strings.ToValidUTF8(o.name, "?")), o.records)
	switch {
	case len(s.examined) >= o.records:
		head += fmt.Sprintf(", %d deliveries.\n", deliveries)
	case o.share > 0:
		head += fmt.Sprintf(".\n# The sample has %d deliveries with their %d records: about %.3g%% of all deliveries.\n",
			deliveries, len(s.examined), 100*o.share)
	default:
		head += fmt.Sprintf(".\n# Only %d records of %d deliveries were examined: consecutive records, "+
			"and others with rare values.\n", len(s.examined), deliveries)
	}
	var questions strings.Builder
	for _, reason := range o.omissions {
		questions.WriteString("# ? Some records were left out, because " + reason + ".\n")
	}
	if o.truncated {
		questions.WriteString("# ? The rest of the file was not read. Does it have other statuses? profile check --sample lists them.\n")
	}
	return head + questions.String()
}

// names lists the fields of the sample.
func (s *Sample) names() string {
	var all []string
	for _, f := range s.fields[:min(len(s.fields), 40)] {
		all = append(all, f.path)
	}
	return cmp.Or(strings.Join(all, ", "), "none: the records are not JSON objects")
}

// exportHint returns the advice to export keys and headers too, if no record of a file has either. Otherwise it
// returns "".
func (s *Sample) exportHint() string {
	if len(s.fields) == 0 || len(s.origin.topics) > 0 || slices.ContainsFunc(s.examined, func(r samples.Record) bool { return len(r.Key)+len(r.Headers) > 0 }) {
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

	written []string // the keys that are decided, of the section event and of the top level
	first   []string // the questions about the ID and the status
	last    string   // see askLast
	inDoubt bool     // the counts depend on one of those questions

	lacksStatuses  bool     // the base of a profile for native events lacks statuses of the sample
	demoAttributes []string // the entries of attributes that the demo enables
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
	keepsGiven := c.given && key != keyTime && w.list == g.value("events")
	if keepsGiven && len(c.also) < len(g.paths(key)) {
		paths = g.text(key)
	}
	w.line("  # %s, such as %s.\n  %s: %s", why, examples(c.field), key, cmp.Or(paths, w.paths(c.paths()...)))
	w.askAlternatives(key, c)
}

// eventEntry matches a key of the section event, or a question whose answer may be one.
var eventEntry = regexp.MustCompile(`(?m)^  ([^ #]|# \? )`)

var topLevelKey = regexp.MustCompile(`(?m)^[a-z]`)

// profile returns the whole profile as written so far, with the lines in more appended to the section event.
func (w *writer) profile(more string) string {
	event := w.String() + more
	head := w.identity()
	const inherits = "# The required fields and the statuses are those of the profile %s, unless they are set below.\n%s"
	switch {
	case w.base == "":
		head += "event:\n"
	case eventEntry.MatchString(event):
		head = fmt.Sprintf(inherits, w.base, head) + "event:\n"
	case topLevelKey.MatchString(w.rest):
		head = fmt.Sprintf(inherits, w.base, head)
	case w.base == input.BuiltinProfileName:
		head = "# The events use the native format and the built-in statuses: no profile is needed.\n" + head
	default:
		head = fmt.Sprintf("# The events match the built-in profile %s: use --profile=%[1]s instead of this file.\n", w.base) + head
	}
	return head + event + w.rest
}

// identity returns the keys name and extends.
func (w *writer) identity() string {
	g := &w.sample.given
	if base := cmp.Or(w.base, g.top.value("extends")); base != "" {
		return "name: " + g.name() + "\nextends: " + base + "\n"
	}
	return "name: " + g.name() + "\n"
}

// event writes the keys of the section event that native events do not need.
func (w *writer) event() {
	s, r := w.sample, w.roles
	changed, several := r.changes(s, r.status.field, nil)
	w.field(keyID, r.delivery, fmt.Sprintf("The delivery ID: %d of %s have several events", several, count(len(r.groups))), w.join(r.idPart, r.delivery.field))
	w.doubtID(several > 0)
	w.doubtTopics()
	w.field(keyStatus, r.status, fmt.Sprintf("The status, which changes in %d deliveries: %s", changed, count(len(r.status.values))), w.join(r.status.field, r.statusPart))
	w.doubtTopicNames()
	w.time()
	w.keep("event_id", func() { w.field("event_id", r.event, "Unique for each event", "") })
	w.keep("sequence", func() {
		w.field("sequence", r.sequence, "Changes with the status", "")
		w.doubtTies()
	})
}

// optionalKeys writes the other keys of the section event.
func (w *writer) optionalKeys() {
	w.dimensions()
	w.unmapped()
	w.filter("only", false)
	w.filter("except", true)
	w.doubts()
	w.keepSections() // what may follow an outcome changes the on-time rates
	w.protect()
	w.otherTimes()
}

// filter writes the entries of only or except.
func (w *writer) filter(key string, except bool) {
	for i, f := range slices.DeleteFunc(slices.Clone(w.filters), func(f filter) bool { return f.except != except }) {
		if i == 0 {
			w.line("  %s:", key)
		}
		w.line("    # %s%s\n    %s", map[bool]string{true: "? "}[f.unsure], oneLine(f.why), w.entry(&f))
		if f.courier != "" {
			w.askLast(f.courier)
		}
		if f.promise != nil {
			w.ask("%s may be a promised time, but cannot be read from a record without a status. Send it with the delivery's current status, or in its next event.", w.path(f.promise.path))
		}
	}
}

// entry returns a filter as an entry of only or except.
func (w *writer) entry(f *filter) string {
	if f.given != "" {
		return f.given
	}
	var listed []string
	for _, value := range f.listed {
		listed = append(listed, map[bool]string{false: scalar(value), true: "null"}[value == ""])
	}
	path := f.path
	if f.fallback != nil && slices.Equal(f.listed, []string{""}) { // the status is absent only if its fallback is
		path = f.fallback.path
	}
	return fmt.Sprintf("%s: [%s]", w.paths(path), strings.Join(listed, ", "))
}

// exceptWith returns the key except with further values of f. It repeats the other entries, because a profile can have
// the key only once.
func (w *writer) exceptWith(f *field, values ...string) string {
	var entries []string
	for _, other := range w.filters {
		if other.except && other.field == f {
			values = slices.Concat(other.listed, values)
		} else if other.except {
			entries = append(entries, w.entry(&other))
		}
	}
	return "except: {" + strings.Join(append(entries, w.entry(&filter{field: f, listed: values})), ", ") + "}"
}

// doubts writes how deletes are counted, and asks about records that are counted although the sample does not show that
// they are status changes.
func (w *writer) doubts() {
	s, r := w.sample, w.roles
	w.keep("deleted", w.deletes)
	w.keep("removed", w.removed)
	w.doubtStream()
	w.doubtKinds()
	if question := r.hiddenEnd(s); question != "" {
		w.ask("%s", question)
	}
	if r.partDoubt != "" {
		w.line("  # %s", oneLine(r.partDoubt))
	}
	_, changing := r.changes(s, r.status.field, r.status.field)
	for _, f := range s.kinds(r, slices.Concat(vocabulary().table, vocabulary().kind)) {
		if len(f.values) > 1 && !s.isLifecycleTopic(f) && (changing == 0 || f.score(vocabulary().table) > 0) {
			w.ask("Records with any %s are counted, such as %s. If some are no status changes, list them: except: {%s: [...]}", w.path(f.path), examples(f), w.paths(f.path))
		}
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
