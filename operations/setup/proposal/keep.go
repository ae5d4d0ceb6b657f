package proposal

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"deliverystat/codecs/input"
)

// noteDropped remembers a part of the given profile that the proposal lacks, for a question at its top.
func (s *Sample) noteDropped(part, because string) {
	s.dropped = append(s.dropped, droppedQuestion(part, because))
}

func droppedQuestion(part, because string) string {
	return oneLine(fmt.Sprintf("The given %s was not kept, because %s. Do you still need it?", part, because))
}

// accepts reports whether a profile with a part of the given profile is valid. Otherwise it notes the part as dropped.
func (w *writer) accepts(profile, part string) bool {
	_, err := input.ParseProfile([]byte(profile))
	if err != nil {
		w.sample.noteDropped(part, "it is invalid in this profile: "+firstFault(err).Error())
	}
	return err == nil
}

// keep writes a key of the section event. It first calls derive, which writes the inferred value with its evidence and
// questions. That text stays if the given profile has the same value, an invalid value, or no answer. A different
// given value replaces the text.
func (w *writer) keep(key string, derive func()) {
	s, before, format, last := w.sample, w.String(), w.format, w.last
	w.written = append(w.written, key)
	derive()
	proposed := w.String()
	derived := parseSection(proposed[len(before):])
	if derived.sets(key) && w.isDeclined(key) {
		w.replace(before)
		w.format, w.last = format, last
		w.line("  # Left out, as in the given profile. The sample suggests %s", oneLine(derived.entry(key)))
	}
	if !s.given.sets(key) || derived.text(key) == s.given.text(key) {
		return
	}
	w.replace(before)
	w.line("  # From the given profile.\n  %s", s.given.entry(key))
	if !w.accepts(w.profile(""), s.given.entry(key)) {
		w.replace(proposed)
		return
	}
	w.format, w.last = format, last
	for _, f := range s.givenFields(key) {
		if !slices.Contains([]string{"closed_at", "promised_by", "starts_at"}, key) || !w.roles.found() {
			break
		}
		if x := s.readingOf(w.roles, f); x != nil {
			w.needs(x.format)
		}
	}
}

// parseSection reads keys that the writer has written.
func parseSection(text string) (keys section) {
	_ = yaml.Unmarshal([]byte(text), &keys) // writer.finish reports invalid YAML
	return keys
}

// isDeclined reports whether the absence of a key from the given profile is an answer, as to "If not, remove
// promised_by". The order ID and the closing time are excepted where a changed path may have revealed them.
func (w *writer) isDeclined(key string) bool {
	g := &w.sample.given
	readByNativeName := !g.has(keyID) && !w.native // in the given profile, but no longer in this one
	isRevealed := key == "order_id" || key == "closed_at" && w.sample.statusChanged
	return g.proposed && !g.sets(key) && !readByNativeName && !isRevealed
}

// keepRest copies the keys of the section event that no decision has written, and the settings of the times.
func (w *writer) keepRest() {
	g := &w.sample.given
	w.written = append(w.written, "only", "except")
	if w.base == "" {
		w.written = append(w.written, keyID, keyStatus, keyTime)
	}
	provable := []string{"zone", "dates", "unix_times", "events"}
	for _, key := range slices.Sorted(maps.Keys(g.section)) {
		if !slices.Contains(w.written, key) && !slices.Contains(provable, key) {
			w.keep(key, func() {})
		}
	}
	w.otherSettings()
	written := parseSection(w.String())
	for _, key := range provable {
		switch {
		case !g.sets(key) || written.text(key) == g.text(key):
		case written.sets(key):
			w.sample.noteDropped(g.entry(key), "the sample shows "+written.entry(key))
		case key == "events":
			w.sample.noteDropped(g.entry(key), "neither the ID nor the status is in that list")
		default:
			w.keep(key, func() {})
		}
	}
}

// keepSections copies the top-level keys of the given profile that no decision has written, such as final.
func (w *writer) keepSections() {
	g := &w.sample.given
	w.written = append(w.written, "name", "extends", "event")
	keys := slices.Sorted(maps.Keys(g.top))
	for _, key := range slices.Concat([]string{"lifecycle", keyAttributes}, keys) { // other keys refer to these two
		if !g.top.sets(key) || slices.Contains(w.written, key) {
			continue
		}
		w.written = append(w.written, key)
		if key == "final" || key == "successful" {
			w.keepOutcomes(key)
		} else if text := g.top.block(key); w.accepts(w.profile("")+text, g.top.entry(key)) {
			w.rest += text
		}
	}
}

// keepOutcomes copies those statuses in a list of the given profile that can still have that mark.
func (w *writer) keepOutcomes(key string) {
	var kept []string
	for _, name := range w.sample.given.top.paths(key) {
		if entry := key + ": [" + scalar(name) + "]"; w.accepts(w.profile("")+entry, entry) {
			kept = append(kept, scalar(name))
		}
	}
	if len(kept) > 0 {
		w.rest += key + ": [" + strings.Join(kept, ", ") + "]\n"
	}
}

// repeatDivision repeats the question whether the parts of an order are the deliveries, unless the user has taken the
// offered ID. The question cannot be derived again, because a given ID has no alternatives.
func (w *writer) repeatDivision() {
	g := &w.sample.given
	for _, line := range g.lines {
		offer := dividedLine.FindStringSubmatch(line)
		if offer != nil && g.proposed && !slices.Contains(g.paths(keyID), offer[2]) {
			w.ask("%s", strings.TrimSpace(offer[1]))
		}
	}
}
