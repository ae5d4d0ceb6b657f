package proposal

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
	"gopkg.in/yaml.v3"

	"deliverystat/codecs"
	"deliverystat/internal/samples"
)

// ErrNoEvents is returned if nothing in the sample looks like an event of a delivery.
var ErrNoEvents = errors.New("no field looks like the status of a delivery")

// Profile returns a profile for the sample, which is called from. What it says of the
// sample stands in comments, and what it is not sure of is asked there, after "?".
func (s *Sample) Profile(from string) (string, error) {
	if name := s.builtin(); name != "" {
		return s.extending(from, name), nil
	}
	r := s.findRoles()
	switch {
	case r.status.field == nil:
		return "", fmt.Errorf("%w; the fields are %s", ErrNoEvents, s.names())
	case r.delivery.field == nil:
		return "", fmt.Errorf("no field looks like the ID of a delivery; the fields are %s", s.names())
	}
	w := writer{sample: s, roles: r}
	w.event()
	w.statuses()
	text := w.String()
	head := fmt.Sprintf("# Proposed for %s: %d records, %d deliveries.\n", from, s.records, len(r.delivery.values))
	if w.questions > 0 {
		head += "# A comment with \"?\" marks something that the sample leaves open; please review it.\n"
	}
	return head + s.shortened() + s.refused(text) + text, nil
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
	if len(all) == 0 {
		return "none: the records are not JSON objects"
	}
	return strings.Join(all, ", ")
}

// builtin returns the built-in profile that reads the sample, but for a few broken records,
// and knows its statuses.
func (s *Sample) builtin() string {
	for _, name := range codecs.BuiltinProfiles() {
		p, _ := codecs.BuiltinProfile(name) // it is one of them
		events, other := 0, 0
		s.decode(p, func(_ *row, out *codecs.Decoded) bool {
			if out.Outcome == codecs.IsEvent && out.Event.Status != codecs.Unknown {
				events++
			} else if out.Outcome != codecs.IsIgnored {
				other++
			}
			return other < 100+events // or it is none of these
		})
		if events > 0 && other*5 <= events {
			return name
		}
	}
	return ""
}

func (s *Sample) extending(from, name string) string {
	what := fmt.Sprintf("The events match the built-in profile %s: use --profile=%s instead of this file.", name, name)
	if name == codecs.BuiltinProfileName {
		what = "The events use the native format and the built-in statuses: no profile is needed."
	}
	text := fmt.Sprintf("name: proposed\nextends: %s\n", name)
	return fmt.Sprintf("# Proposed for %s: %d records.\n# %s\n", from, s.records, what) + s.shortened() + s.refused(text) + text
}

// decode reads the kept records as a profile says, until each returns false.
func (s *Sample) decode(p *codecs.Profile, each func(*row, *codecs.Decoded) bool) {
	d, err := p.NewDecoder(codecs.FormatAuto)
	if err != nil {
		return
	}
	for i, goOn := 0, true; i < len(s.rows) && goOn; i++ {
		record := samples.RecordOf(d, &s.rows[i].record)
		var out codecs.Decoded
		d.DecodeAll(&record, &out, func(codecs.Element) { goOn = each(&s.rows[i], &out) })
	}
}

// refused sums up what a profile refuses of the sample, in comments.
func (s *Sample) refused(text string) string {
	p, err := codecs.ParseProfile([]byte(text))
	if err != nil {
		return "# ? " + strings.ReplaceAll(err.Error(), "\n", "\n# ? ") + "\n"
	}
	var summary samples.Summary
	s.decode(p, func(r *row, out *codecs.Decoded) bool {
		if out.Outcome == codecs.IsRefused {
			summary.Refuse(out.Reason, r.record.Place, out.Detail)
		}
		return true
	})
	var b, comments strings.Builder
	_, _ = summary.WriteTo(&b) // it takes all
	for line := range strings.Lines(b.String()) {
		comments.WriteString("# ? Rejected in the sample: " + strings.TrimSpace(line) + "\n")
	}
	return comments.String()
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
	sample    *Sample
	roles     *roles
	list      string // path of the list whose elements are the events, "" if the records are
	questions int
}

func (w *writer) line(format string, args ...any) { _, _ = fmt.Fprintf(w, format+"\n", args...) }

func (w *writer) ask(format string, args ...any) {
	w.questions++
	w.line("  # ? "+format, args...)
}

// path returns the path of f as the profile has to say it.
func (w *writer) path(f *field) string {
	if inside, ok := strings.CutPrefix(f.path, w.list+".-1."); ok && w.list != "" {
		return inside
	}
	return f.path
}

// field writes where one field is, why, and what else it could be.
func (w *writer) field(key string, c choice, why string) {
	if c.field == nil {
		return
	}
	w.line("  # %s", why)
	if len(c.same) > 0 {
		w.line("  # The same value is at %s.", w.pathList(c.same))
	}
	w.line("  %s: %s", key, scalar(w.path(c.field)))
	if len(c.others) > 0 {
		w.ask("Or is it %s, such as %s?", w.pathList(c.others), examples(c.others[0]))
	}
}

func (w *writer) pathList(fields []*field) string {
	var all []string
	for _, f := range fields[:min(len(fields), 3)] {
		all = append(all, w.path(f))
	}
	return strings.Join(all, " or ")
}

// event writes where the fields are.
func (w *writer) event() {
	s, r := w.sample, w.roles
	if i := strings.LastIndex(r.status.path, ".-1."); i >= 0 {
		w.list = r.status.path[:i]
	}
	w.line("name: proposed\nevent:")
	if w.list != "" {
		if strings.HasPrefix(r.delivery.path, w.list+".-1.") {
			w.line("  # A record holds a list of events, so its topic has to be read with --sources.\n  events: %s", scalar(w.list))
		} else {
			w.ask("%s is a list: its last element is used. Or is each element an event (events: %s)?", w.list, scalar(w.list))
			w.list = ""
		}
	}
	w.field("delivery_id", r.delivery, fmt.Sprintf("The delivery ID: %s, such as %s.", count(r.delivery.values, "value"), examples(r.delivery.field)))
	if len(r.delivery.values) == r.delivery.n && r.delivery.n >= 5 {
		w.ask("Each value occurs in only one event. Does it identify the delivery rather than the event?")
	}
	w.field("status", r.status, fmt.Sprintf("The status: %s, such as %s.", count(r.status.values, "value"), examples(r.status.field)))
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
	if s.deleted > 0 {
		w.ask("%d rows were deleted; deletions are ignored. If a deletion ends a delivery, set its status: deleted: CANCELLED", s.deleted)
	}
	w.only()
}

func (w *writer) time() {
	r := w.roles
	if r.time.field == nil {
		w.line("  occurred_at: $record")
		w.ask("No event time was found, so the record timestamp is used. Which field holds the event time?")
		return
	}
	w.field("occurred_at", r.time, fmt.Sprintf("The event time, such as %s.", examples(r.time.field)))
	_, _ = w.WriteString(r.times.lines()) // it takes all
	if len(r.steps) > 0 {
		var all []string
		for _, f := range slices.Backward(r.steps) {
			all = append(all, scalar(w.path(f)))
		}
		w.ask("Each delivery has one row with several times, of which %s was chosen. If they are the times of its steps, list them all, last step first:", scalar(w.path(r.time.field)))
		w.line("  #   occurred_at: [%s]", strings.Join(all, ", "))
	}
	if r.times.guessed && r.times.zone != "" {
		w.ask("These times have no time zone. Which zone are they in? Set a name such as Asia/Seoul, or a UTC offset.")
	}
	if r.times.eitherOr {
		w.ask("Day and month are ambiguous. If the month comes first, set dates: month-first")
	}
}

// only writes which records are events, if others were seen, and else asks.
func (w *writer) only() {
	s, r := w.sample, w.roles
	kinds := newNames().kind
	for _, f := range s.fields {
		if best(kinds, f.name) == 0 || f == r.status.field || f.inList || f.texts < f.n || strings.Contains(f.path, ".") && len(f.values) == 1 || len(f.values) > 50 {
			continue
		}
		with, without := map[string]bool{}, map[string]bool{}
		for i := range s.rows {
			row := &s.rows[i]
			if row.text(r.status.field) != "" && row.text(r.delivery.field) != "" {
				with[row.text(f)] = true
			} else {
				without[row.text(f)] = true
			}
		}
		var wanted []string
		for _, kind := range f.order {
			if with[kind] && !without[kind] {
				wanted = append(wanted, scalar(kind))
			}
		}
		switch {
		case len(wanted) == 0 || len(wanted) > 20:
		case len(without) > 0 && len(wanted) == len(with):
			w.line("  # Records of other kinds have no status or delivery ID and are ignored.")
			w.line("  only:\n    %s: [%s]", scalar(w.path(f)), strings.Join(wanted, ", "))
			return
		case len(f.values) == 1:
			w.ask("Does the topic also have other kinds of records? If so, add only: {%s: [%s]}", scalar(w.path(f)), wanted[0])
			return
		}
	}
}

// statuses writes which statuses there are: other names for the built-in ones where those
// are all, else a lifecycle.
func (w *writer) statuses() {
	all := w.sample.statusesOf(w.roles)
	all = slices.DeleteFunc(all, func(one *status) bool { return one.name == codecs.UnknownName })
	if !slices.ContainsFunc(all, func(one *status) bool { return one.builtin == "" }) {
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
		w.askOf(one)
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

// askOf asks what the sample says against a status, or does not say.
func (w *writer) askOf(one *status) {
	switch {
	case one.mayEnd:
		w.ask("%s was the last status of %d deliveries. Does it end a delivery? If so, add terminal: true.", one.sent, one.last)
	case !one.known:
		w.ask("What is %s, and does it end a delivery? Is it in the right place in the list?", one.sent)
	case one.stage.terminal && one.followed > one.last:
		w.ask("%d deliveries continued after %s, for example to %s. Does it end a delivery?", one.followed, one.sent, one.next)
	}
}

// aliases writes what the names mean that are sent; "" needs no alias.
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

// count returns "1 value" or "7 values"; more are not counted than were kept.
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

// examples returns up to three values of f, as they can stand in a comment.
func examples(f *field) string {
	var all []string
	for _, text := range f.order[:min(len(f.order), 3)] {
		all = append(all, fmt.Sprintf("%.60q", text))
	}
	return strings.Join(all, ", ")
}

func quoted(text string) []byte { return gjson.AppendJSONString(nil, text) }

// scalar returns text as YAML has it in one line.
func scalar(text string) string {
	out, err := yaml.Marshal(text)
	if plain := strings.TrimSpace(string(out)); err == nil && !strings.ContainsAny(plain, "\n,[]{}#") {
		return plain
	}
	return string(quoted(text)) // JSON is YAML
}
