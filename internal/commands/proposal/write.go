package proposal

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/tidwall/gjson"
	"gopkg.in/yaml.v3"

	"deliverystat/codecs"
	"deliverystat/internal/domain/samples"
)

// ErrNoEvents is returned if nothing in the sample looks like an event of a delivery.
var ErrNoEvents = errors.New("no field looks like the status of a delivery")

// Profile returns a profile for the sample as YAML; from names the sample. Comments give the evidence, and
// those that start with "?" ask about uncertain choices.
func (s *Sample) Profile(from string) (string, error) {
	rest, r, filters := s.narrow()
	w := writer{sample: rest, roles: r, filters: filters, deleted: s.deleted}
	found := r.status.field != nil && r.delivery.field != nil
	var text string
	switch name := s.builtin(); {
	case name != "" && (!found || s.suffices(name, &w)):
		what := fmt.Sprintf("The events match the built-in profile %s: use --profile=%s instead of this file.", name, name)
		if name == codecs.BuiltinProfileName {
			what = "The events use the native format and the built-in statuses: no profile is needed."
		}
		w.line("# %s\nname: proposed\nextends: %s", what, name)
		if p, _ := codecs.BuiltinProfile(name); found && !p.Maps() {
			w.doubts()
		}
		text = w.String()
	case r.status.field == nil:
		return "", fmt.Errorf("%w; the fields are %s%s", ErrNoEvents, s.names(), s.exportHint())
	case r.delivery.field == nil:
		return "", fmt.Errorf("no field looks like the ID of a delivery; the fields are %s%s", s.names(), s.exportHint())
	default:
		w.event()
		w.statuses()
		text = w.String()
	}
	result := s.replay(text)
	text = result.comments() + s.shortened() + text
	head := fmt.Sprintf("# Proposed for %s: %d records, %d deliveries.\n", from, s.records, result.Deliveries())
	if s.skipped > 0 {
		head += fmt.Sprintf("# Only %d records were examined: the first ones, and later ones with new values.\n", len(s.rows))
	}
	if s.Full() {
		head += "# ? The rest of the file was not read. Does it have other statuses? profile check --sample lists them.\n"
	}
	if strings.Contains(text, "# ? ") {
		head += "# A comment with \"?\" marks something that the sample leaves open; please review it.\n"
	}
	return head + text, nil
}

// names lists the fields of the sample.
func (s *Sample) names() string {
	var all []string
	for _, f := range s.fields {
		if len(all) == 40 {
			all = append(all, "…")
			break
		}
		all = append(all, f.path)
	}
	return cmp.Or(strings.Join(all, ", "), "none: the records are not JSON objects")
}

// exportHint returns advice for a sample that has only the values of its records.
func (s *Sample) exportHint() string {
	if len(s.fields) == 0 || slices.ContainsFunc(s.rows, func(r row) bool { return len(r.record.Key)+len(r.record.Headers) > 0 }) {
		return ""
	}
	return ". If it is in the key or a header, export those too, for example with kcat -J"
}

// shortened warns, in comments, of long numbers that a spreadsheet wrote with a few digits.
func (s *Sample) shortened() string {
	var b strings.Builder
	for _, f := range s.fields {
		if i := slices.IndexFunc(f.order, samples.IsShortened); i >= 0 {
			fmt.Fprintf(&b, "# ? A spreadsheet shortened numbers in %s, for example to %s. Different numbers may now be equal: if they are IDs, the counts are wrong.\n#   %s.\n",
				scalar(f.path), f.order[i], samples.UnshortenAdvice)
		}
	}
	return b.String()
}

// writer writes a profile.
type writer struct {
	strings.Builder
	sample  *Sample // without the records that filters drop
	roles   *roles
	filters []filter
	deleted int
	list    string // path of the list whose elements are the events, "" if the records are
}

func (w *writer) line(format string, args ...any) { _, _ = fmt.Fprintf(w, format+"\n", args...) }

func (w *writer) ask(format string, args ...any) {
	w.line("  # ? %s", oneLine(fmt.Sprintf(format, args...)))
}

// oneLine keeps the text of a sample from ending a comment.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
}

// path returns the path of f in the profile, with the index of the newest element of each list.
func (w *writer) path(f *field) string {
	path := f.path
	for i := strings.LastIndex(path, ".-1"); i >= 0; i = strings.LastIndex(path[:i], ".-1") {
		if l := w.sample.lists[path[:i]]; path[:i] == w.list {
			return strings.TrimPrefix(path[i+len(".-1"):], ".")
		} else if l != nil && l.notLast > 0 && l.notFirst == 0 {
			path = path[:i] + ".0" + path[i+len(".-1"):]
		}
	}
	return path
}

// field writes the path of one field, the reason for the choice, and the alternatives.
func (w *writer) field(key string, c choice, why string, joined ...*field) {
	if c.field == nil {
		return
	}
	w.line("  # %s", why)
	if len(c.same) > 0 {
		w.line("  # The same value is at %s.", w.pathList(c.same))
	}
	if len(joined) == 2 && !slices.Contains(joined, nil) {
		w.line("  %s: {join: [%s, %s]}", key, scalar(w.path(joined[0])), scalar(w.path(joined[1])))
	} else {
		w.line("  %s: %s", key, scalar(w.path(c.field)))
	}
	if c.unsure {
		w.ask("No field clearly holds %s, so this is a guess. The fields are %s%s.", key, w.sample.names(), w.sample.exportHint())
	}
	if len(c.others) > 0 {
		w.ask("Or is it %s, such as %s?", w.pathList(c.others), examples(c.others[0]))
	}
}

func (w *writer) pathList(fields []*field) string {
	var all []string
	for _, f := range fields[:min(len(fields), 3)] {
		all = append(all, w.path(f))
	}
	return oneLine(strings.Join(all, " or "))
}

// event writes the event section.
func (w *writer) event() {
	r := w.roles
	w.line("name: proposed\nevent:")
	w.events()
	w.field("delivery_id", r.delivery, fmt.Sprintf("The delivery ID: %s, such as %s.", count(r.delivery.values, "value"), examples(r.delivery.field)),
		r.idPart, r.delivery.field)
	if r.idPart != nil {
		w.ask("The same %s starts again with another %s, so both are joined. Are those different deliveries?", w.path(r.delivery.field), w.path(r.idPart))
	} else if strings.HasPrefix(r.delivery.path, "$key") {
		w.ask("Is the record key the ID of the delivery, and not that of an order with several deliveries?")
	}
	if len(r.delivery.values) == r.delivery.n && r.delivery.n >= 5 {
		w.ask("Each value occurs in only one event. Does it identify the delivery rather than the event?")
	}
	w.field("status", r.status, fmt.Sprintf("The status: %s, such as %s.", count(r.status.values, "value"), examples(r.status.field)),
		r.status.field, r.statusPart)
	w.time()
	w.field("event_id", r.event, "Unique for each event.")
	w.field("sequence", r.sequence, "Increases within a delivery.")
	for _, a := range []struct {
		key string
		choice
	}{{"order_id", r.order}, {"store_id", r.store}, {"region", r.region}, {"service", r.service}} {
		if a.field != nil {
			w.field(a.key, a.choice, fmt.Sprintf("%s, such as %s.", count(a.values, "value"), examples(a.field)))
		}
	}
	w.filter("only", false)
	w.filter("except", true)
	w.doubts()
}

// events says which element of a list has the status.
func (w *writer) events() {
	i := strings.LastIndex(w.roles.status.path, ".-1.")
	if i < 0 {
		return
	}
	path := w.roles.status.path[:i]
	l := cmp.Or(w.sample.lists[path], &list{})
	switch batch := strings.HasPrefix(w.roles.delivery.path, path+".-1."); {
	case strings.HasPrefix(path, "$"):
	case batch, l.notFirst > 0 && l.notLast > 0:
		w.line("  # A record holds a list of events, so its topic has to be read with --sources.\n  events: %s", scalar(w.path(&field{path: path})))
		w.list = path
	case l.timed == 0:
		w.ask("%s is a list whose order the sample does not show: its last element is used. Or is each element an event (events: %s)?", path, scalar(path))
	default:
		w.line("  # %s is a history. Its times show at which end the newest element is.", oneLine(path))
	}
}

func (w *writer) time() {
	r := w.roles
	if r.time.field == nil {
		w.line("  occurred_at: $record")
		w.ask("No event time was found, so the record timestamp is used. Which field holds the event time?")
		return
	}
	w.field("occurred_at", r.time, fmt.Sprintf("The event time, such as %s.", examples(r.time.field)))
	_, _ = w.WriteString(r.times.lines()) // a strings.Builder does not fail
	if len(r.steps) > 0 {
		var all []string
		for _, f := range slices.Backward(r.steps) {
			all = append(all, scalar(w.path(f)))
		}
		w.ask("Each delivery has one row with several times, of which %s was chosen. If they are the times of its steps, list them all, last step first:", scalar(w.path(r.time.field)))
		w.line("  #   occurred_at: [%s]", strings.Join(all, ", "))
	}
	if r.times.guessed && r.times.zone != "" {
		w.ask("These times have no time zone. Which zone are they in? Set a name such as Asia/Seoul, or a UTC offset.%s", w.sample.offsetHint(r))
	}
	if r.times.ambiguous {
		w.ask("Day and month are ambiguous. If the month comes first, set dates: month-first")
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
		w.line("    # %s%s\n    %s: [%s]", map[bool]string{true: "? "}[f.unsure], f.why, scalar(w.path(f.field)), strings.Join(listed, ", "))
	}
}

// doubts asks about records that are counted or ignored without evidence.
func (w *writer) doubts() {
	if w.deleted > 0 {
		w.ask("%d rows were deleted; deletions are ignored. If a deletion ends a delivery, add this line to the event section, with its status:", w.deleted)
		w.line("  # deleted: CANCELLED")
	}
	for _, f := range w.sample.kinds(w.roles, slices.Concat(vocabulary().table, vocabulary().kind)) {
		operations := !slices.ContainsFunc(f.order, func(kind string) bool { return !operation.MatchString(kind) })
		if len(f.values) > 1 && !operations {
			w.ask("Records with any %s are counted, such as %s. If some are no status changes, list them: except: {%s: [...]}", w.path(f), examples(f), scalar(w.path(f)))
		}
	}
}

var operation = regexp.MustCompile(`(?i)^(bootstrap-)?(insert|update)$`)

// statuses writes aliases if all statuses map to built-in ones, and otherwise a lifecycle.
func (w *writer) statuses() {
	all := w.sample.statusesOf(w.roles)
	all = slices.DeleteFunc(all, func(one *status) bool { return one.name == codecs.UnknownName })
	if areBuiltin(all) {
		native := newBuiltins().decoders[0]
		w.line("# All statuses are built-in statuses or their aliases.")
		w.aliases(all, func(one *status) string {
			if known(native, one.sent) != "" {
				return ""
			}
			return one.builtin
		})
		return
	}
	w.line("# Statuses in the order in which deliveries pass through them. Unlisted statuses are counted as %s.", codecs.UnknownName)
	w.line("lifecycle:")
	for _, one := range all {
		terminal := ""
		if one.stage.terminal {
			terminal = ", terminal: true"
		}
		label := one.sent
		if !strings.ContainsFunc(label, func(r rune) bool { return r >= '가' && r <= '힣' }) {
			w.line("  - {name: %s%s} # %d events", scalar(one.name), terminal, one.n)
		} else {
			w.line("  - {name: %s%s, labels: {ko: %s}} # %d events", scalar(one.name), terminal, scalar(label), one.n)
		}
		w.askAboutStatus(one)
	}
	w.aliases(all, func(one *status) string {
		if one.sent == one.name {
			return ""
		}
		return one.name
	})
	if !slices.ContainsFunc(all, func(one *status) bool { return one.stage.terminal || one.mayEnd }) {
		w.ask("No status here ends a delivery. Which ones do? Add them with terminal: true.")
	}
}

// areBuiltin reports whether the built-in lifecycle has all statuses, and distinguishes the live ones.
func areBuiltin(all []*status) bool {
	for i, one := range all {
		same := func(other *status) bool { return other.builtin == one.builtin && words(other.sent) != words(one.sent) }
		if one.builtin == "" || !one.stage.terminal && slices.ContainsFunc(all[:i], same) {
			return false
		}
	}
	return true
}

// askAboutStatus writes a question if the sample contradicts a status's stage or leaves it open.
func (w *writer) askAboutStatus(one *status) {
	switch {
	case one.demoted:
		w.ask("%s sounds like an end, but %d of %d deliveries went on, for example to %s. So it is not terminal here; is that right?", one.sent, one.passed, one.seen, one.next)
	case one.mayEnd:
		w.ask("%s was the last status of %d deliveries. Does it end a delivery? If so, add terminal: true.", one.sent, one.last)
	case !one.known:
		w.ask("What is %s, and does it end a delivery? Is it in the right place in the list?", one.sent)
	case one.stage.terminal && one.followed > one.last:
		w.ask("%d deliveries continued after %s, for example to %s. Does it end a delivery?", one.followed, one.sent, one.next)
	}
}

// aliases writes the alias of each status for which meaning does not return "".
func (w *writer) aliases(all []*status, meaning func(*status) string) {
	first := true
	for _, one := range all {
		name := meaning(one)
		if name == "" {
			continue
		}
		if first {
			w.line("aliases:")
			first = false
		}
		w.line("  %s: %s", scalar(one.sent), scalar(name))
	}
}

// count returns "1 value" or "7 values". Counting stops at maxValues.
func count(values map[string]int, what string) string {
	switch n := len(values); n {
	case 1:
		return "1 " + what
	case maxValues:
		return fmt.Sprintf("%d %ss or more", n, what)
	default:
		return fmt.Sprintf("%d %ss", n, what)
	}
}

// examples returns up to three values of f, quoted for a comment.
func examples(f *field) string {
	var all []string
	for _, text := range f.order[:min(len(f.order), 3)] {
		all = append(all, fmt.Sprintf("%.60q", text))
	}
	return strings.Join(all, ", ")
}

func quoted(text string) []byte { return gjson.AppendJSONString(nil, text) }

// scalar returns text as a single-line YAML scalar.
func scalar(text string) string {
	out, err := yaml.Marshal(text)
	if plain := strings.TrimSpace(string(out)); err == nil && !strings.ContainsAny(plain, "\n,[]{}#") {
		return plain
	}
	return string(quoted(text)) // JSON is YAML
}
