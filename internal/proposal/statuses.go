package proposal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"deliverystat/codecs"
)

// maxStatuses is how many statuses are written: a field with more is none.
const maxStatuses = 100

// status is one that the sample has.
type status struct {
	sent      string
	name      string // by which it is counted
	builtin   string // what it is in the built-in lifecycle; "" if nobody knows
	stage     stage
	known     bool // the stage is
	mayEnd    bool // it is not, but deliveries were seen to stop there
	n         int  // events that have it
	last      int  // deliveries whose last status it is
	followed  int  // deliveries that had another after it
	next      string
	positions float64 // sum of where it stood in its deliveries, from 0 to 1
	seen      int     // in how many deliveries
}

// statusesOf returns the statuses of the sample in the order in which deliveries pass them.
func (s *Sample) statusesOf(r *roles) []*status {
	stages := newStages()
	byName := map[string]*status{}
	var all []*status
	builtins := newBuiltins()
	for _, sent := range sortedValues(r.status.field) {
		if len(all) == maxStatuses {
			break
		}
		one := &status{sent: sent, n: r.status.values[sent], builtin: builtins.of(sent)}
		w := words(sent)
		if i := slices.IndexFunc(stages, func(rule stageRule) bool { return rule.words.MatchString(w) }); i >= 0 {
			one.stage, one.known = stages[i].stage, true
		}
		byName[sent] = one
		all = append(all, one)
	}
	for _, rows := range r.groups {
		s.follow(rows, r, byName)
	}
	place(all)
	name(all)
	return all
}

// follow notes in which order one delivery had its statuses.
func (s *Sample) follow(rows []int, r *roles, byName map[string]*status) {
	var path []string
	for _, i := range rows {
		if sent := s.rows[i].text(r.status.field); sent != "" && (len(path) == 0 || path[len(path)-1] != sent) {
			path = append(path, sent)
		}
	}
	for i, sent := range path {
		one := byName[sent]
		if one == nil {
			continue
		}
		one.seen++
		one.positions += float64(i) / float64(max(1, len(path)-1))
		if i == len(path)-1 {
			one.last++
		} else {
			one.followed++
			one.next = path[i+1]
		}
	}
}

// place gives those a stage whose words say nothing, by where they stood among the others,
// and puts all in order.
func place(all []*status) {
	position := func(one *status) float64 { return one.positions / float64(max(1, one.seen)) }
	for _, one := range all {
		if one.known {
			continue
		}
		one.stage = stage{rank: 55}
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
	// Where deliveries were seen to pass them, that says more than words do.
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

// name gives each status the name by which it is counted: its own in capitals, or that of
// its stage where it is not of Latin letters.
func name(all []*status) {
	taken := map[string]bool{codecs.UnknownName: true, codecs.AbandonedName: true}
	for _, one := range all {
		own := strings.Trim(notInNames.ReplaceAllString(strings.ToUpper(strings.Trim(words(one.sent), "_")), "_"), "_")
		if strings.ContainsFunc(one.sent, func(r rune) bool { return r > 0x7f }) || own == "" {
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
		for i := 2; taken[one.name]; i++ {
			one.name = fmt.Sprintf("%s_%d", own, i)
		}
		taken[one.name] = true
	}
}

// builtins finds what a status is in the built-in lifecycle.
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

// known returns the status that a decoder of native events takes a name for.
func known(d *codecs.Decoder, sent string) string {
	var out codecs.Decoded
	d.Decode(&codecs.Record{Key: "i", Value: fmt.Appendf(nil, `{"delivery_id":"i","status":%s,"occurred_at":1796000400}`, quoted(sent))}, &out)
	if out.Outcome != codecs.IsEvent || out.Event.Status == codecs.Unknown {
		return ""
	}
	return codecs.BuiltinLifecycle().Name(out.Event.Status)
}
