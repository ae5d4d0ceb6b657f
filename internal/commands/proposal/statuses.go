package proposal

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"deliverystat/codecs"
)

// maxStatuses limits the statuses in a profile. A field with more values is not a status.
const maxStatuses = 100

// status is a status value of the sample, with its statistics.
type status struct {
	sent      string
	short     string // without the prefix and suffix that all statuses share
	name      string // the name in the counts
	builtin   string // the corresponding built-in status; "" if there is none
	stage     stage
	known     bool // the stage is known
	mayEnd    bool // the stage is unknown, but deliveries were seen to stop there
	n         int  // events that have it
	last      int  // deliveries whose last status it is
	followed  int  // deliveries that had another after it
	first     int  // deliveries whose first status it is
	passed    int  // deliveries that went on from it to a status that never comes before it
	visits    int  // how often deliveries entered it
	demoted   bool // its words say that it is terminal, but the sample does not
	next      string
	positions float64 // sum of its relative positions in deliveries, each from 0 to 1
	seen      int     // in how many deliveries
}

// statusesOf returns the statuses of the sample in the order in which deliveries pass them.
func (s *Sample) statusesOf(r *roles) []*status {
	stages := vocabulary().stages
	byName := map[string]*status{}
	var all []*status
	builtins := newBuiltins()
	short := shortener(r.status.order)
	for _, sent := range sortedValues(r.sent) {
		if len(all) == maxStatuses {
			break
		}
		one := &status{sent: sent, short: cmp.Or(r.outcome(sent), short(sent)), n: r.sent.values[sent]}
		one.builtin = cmp.Or(builtins.of(sent), builtins.of(one.short))
		if one.stage, one.known = stageOf(stages, one.short); !one.known && one.builtin != "" {
			one.stage, one.known = stageOf(stages, one.builtin)
		}
		byName[sent] = one
		all = append(all, one)
	}
	s.follow(r, byName)
	for _, one := range all {
		// Deliveries that are still under way stop at any status, so that proves little.
		if one.demoted = one.stage.terminal && (one.passed > 0 && one.first == one.seen || one.passed >= 3 && one.passed >= 2*one.last); one.demoted {
			one.stage, one.known, one.builtin = stage{}, false, ""
		}
	}
	rank(all)
	name(all)
	return all
}

func stageOf(stages []stageRule, status string) (stage, bool) {
	w := words(status)
	if i := slices.IndexFunc(stages, func(rule stageRule) bool { return rule.words.MatchString(w) }); i >= 0 {
		return stages[i].stage, true
	}
	return stage{}, false
}

// shortener returns a function that removes the words that all names begin with, such as the package of an
// event class, and a last word "event".
func shortener(names []string) func(string) string {
	split := func(name string) []string {
		return strings.Split(strings.Trim(strings.TrimSuffix(words(name), "_event_"), "_"), "_")
	}
	var head []string
	for i, name := range names {
		w := split(name)
		if i == 0 {
			head = w
		}
		for len(head) >= len(w) || !slices.Equal(head, w[:len(head)]) {
			head = head[:len(head)-1]
		}
	}
	if len(names) < 2 || len(head) > 0 && isStage(vocabulary().stages, head[len(head)-1]) { // as in pickup_requested, pickup_done
		head = nil
	}
	return func(name string) string {
		if w := split(name); len(head) < len(w) && (len(head) > 0 || strings.HasSuffix(words(name), "_event_")) {
			return strings.Join(w[len(head):], "_")
		}
		return name
	}
}

// follow collects statistics on the order of statuses within deliveries.
func (s *Sample) follow(r *roles, byName map[string]*status) {
	var paths [][]*status
	precedes := map[[2]*status]int{}
	for _, id := range slices.Sorted(maps.Keys(r.groups)) {
		var path []*status // each status once
		var last *status
		for _, i := range r.groups[id] {
			one := byName[s.rows[i].text(r.sent)]
			if one == nil || one == last {
				continue
			}
			if one.visits++; last != nil {
				last.next = one.sent
			}
			if last = one; !slices.Contains(path, one) {
				for _, before := range path {
					precedes[[2]*status{before, one}]++
				}
				path = append(path, one)
			}
		}
		if last != nil {
			last.last++
			path[0].first++
			paths = append(paths, path)
		}
	}
	for _, path := range paths {
		for i, one := range path {
			one.seen++
			one.positions += float64(i) / float64(max(1, len(path)-1))
			if slices.ContainsFunc(path[i+1:], func(later *status) bool { return precedes[[2]*status{later, one}] == 0 }) {
				one.passed++
			}
		}
	}
	for _, one := range byName {
		one.followed = one.seen - one.last
	}
}

// rank infers the stage of each unknown status from its position among the others, and sorts all statuses.
func rank(all []*status) {
	position := func(one *status) float64 { return one.positions / float64(max(1, one.seen)) }
	for _, one := range all {
		if one.known {
			continue
		}
		if one.stage = (stage{rank: 55}); one.seen > 0 && one.first == one.seen && one.followed > 0 {
			one.stage = stage{rank: 5, name: "STARTED"}
			continue
		}
		if one.mayEnd = one.last >= 3 && one.followed == 0 && one.positions > 0; one.mayEnd {
			one.stage.rank = 210
			continue
		}
		nearest := 2.0
		for _, other := range all {
			if d := position(one) - position(other); other.known && !other.stage.terminal && other.seen > 0 && one.seen > 0 && max(d, -d) < nearest {
				nearest, one.stage.rank = max(d, -d), other.stage.rank
			}
		}
	}
	// The observed order overrules the vocabulary.
	observed := slices.ContainsFunc(all, func(one *status) bool { return one.followed > 0 }) &&
		!slices.ContainsFunc(all, func(one *status) bool { return !one.stage.terminal && one.seen < 3 })
	slices.SortStableFunc(all, func(a, b *status) int {
		if a.stage.terminal != b.stage.terminal {
			if a.stage.terminal {
				return 1
			}
			return -1
		}
		if observed && !a.stage.terminal {
			return cmp.Compare(position(a), position(b))
		}
		return cmp.Or(cmp.Compare(a.stage.rank, b.stage.rank), cmp.Compare(position(a), position(b)))
	})
}

var notInNames = regexp.MustCompile(`[^A-Z0-9]+`)

// name sets the name of each status in the counts: its own in upper case, or that of its stage if it is not in
// Latin letters.
func name(all []*status) {
	inUse := map[string]bool{codecs.UnknownName: true, codecs.AbandonedName: true, codecs.ReopenedName: true}
	for _, one := range all {
		own := strings.Trim(notInNames.ReplaceAllString(strings.ToUpper(strings.Trim(words(one.short), "_")), "_"), "_")
		if strings.ContainsFunc(one.short, func(r rune) bool { return r > 0x7f }) || own == "" {
			own = cmp.Or(one.builtin, one.stage.name, "STATUS")
		}
		if own[0] >= '0' && own[0] <= '9' {
			own = "STATUS_" + own
		}
		if strings.EqualFold(one.sent, codecs.UnknownName) {
			one.name = codecs.UnknownName
			continue
		}
		one.name = own
		for i := 2; inUse[one.name]; i++ {
			one.name = fmt.Sprintf("%s_%d", own, i)
		}
		inUse[one.name] = true
	}
}

// builtins maps statuses to the built-in lifecycle.
type builtins struct{ decoders []*codecs.Decoder }

func newBuiltins() builtins {
	var b builtins
	for _, name := range []string{codecs.BuiltinProfileName, "korean"} {
		p, _ := codecs.BuiltinProfile(name) // they are part of the program
		d, err := p.NewDecoder(codecs.FormatNative)
		if err == nil {
			b.decoders = append(b.decoders, d)
		}
	}
	return b
}

func (b builtins) of(sent string) string {
	for _, d := range b.decoders {
		if name := known(d, sent); name != "" {
			return name
		}
	}
	return ""
}

// known returns the status to which a decoder of native events maps a name, or "".
func known(d *codecs.Decoder, sent string) string {
	var out codecs.Decoded
	d.Decode(&codecs.Record{Key: "i", Value: fmt.Appendf(nil, `{"delivery_id":"i","status":%s,"occurred_at":1796000400}`, quoted(sent))}, &out)
	if out.Outcome != codecs.IsEvent || out.Event.Status == codecs.Unknown {
		return ""
	}
	return codecs.BuiltinLifecycle().Name(out.Event.Status)
}
