package proposal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"deliverystat/model"
)

// maxStatuses limits the statuses in a profile. A field with more values is not a status.
const maxStatuses = 100

// status is a status value of the sample, with the evidence for its meaning. In this file, an end is a terminal status,
// and a delivery rests in the last status that the sample has for it. The stage of a status is the step that the words
// in its name suggest.
type status struct {
	sent    string
	short   string // without the prefix and suffix that all statuses share
	name    string // the name in the counts
	builtin string // the built-in status of exactly this name; "" if there is none
	stage   stage  // see stageOf

	n, visits int // events with this status; how often deliveries entered this status
	repeats   int // events that repeat this status at a later time, within one visit

	// Numbers of deliveries.
	reached, rest int // that had this status; that rest in this status
	arrived       int // that had another status before this one
	passed        int // that went on to a status which never precedes this one in any delivery
	resumed       int // that went on directly to a status which does not look like an end
	afterSuccess  int // that entered this status directly from one that is named like a success
	afterEnd      int // likewise from one that is named like an end
	afterUnknown  int // likewise from one whose name suggests no step
	continued     int // that went on directly to a status that is not named like noise
	outlasted     int // that have rested here for longer than 90% of all status changes took
	cut           int // that first appear with this status, in a record that was kept only for a rare value
	unexplained   int // that first appear with this status, in an update without the previous row

	crossed   int     // statuses that precede this one in some deliveries, and follow it in others
	positions float64 // the sum of the positions in deliveries, each from 0 (first) to 1 (last)
	terminal  bool
	wanders   bool   // deliveries enter the status repeatedly, or it has no fixed place in their order
	onlyRests bool   // a built-in live status that behaves like an end in the sample
	doubt     string // the question, if the evidence does not decide
}

// statusesOf returns the statuses of the sample in the order in which deliveries pass them.
func (s *Sample) statusesOf(r *roles) (all []*status) {
	bySent, bySpelling := map[string]*status{}, map[string]*status{}
	short := shortener(r.status.order)
	for _, sent := range sortedValues(r.sent)[:min(len(r.sent.values), maxStatuses)] {
		if !model.ValidID(sent) { // no profile can name such a status; Sample.replay reports its records
			continue
		}
		spelling := spellingOf(sent)
		if bySpelling[spelling] == nil {
			one := &status{sent: sent, short: short(sent)}
			one.builtin = cmp.Or(resolve(vocabulary().builtin, sent), resolve(vocabulary().builtin, one.short))
			one.stage = stageOf(one.short)
			if one.builtin != "" && (!one.stage.known() || one.stage.terminal != endsIn(one.builtin)) {
				one.stage = stageOf(one.builtin)
			}
			bySpelling[spelling], all = one, append(all, one)
		}
		bySent[sent] = bySpelling[spelling]
		bySent[sent].n += r.sent.values[sent]
	}
	precedes := s.follow(r, bySent)
	// gaps is true if there is a status that at least three deliveries have, but that none is seen to enter or leave. A
	// step may then take longer than the sample spans, so a long rest in a status proves nothing.
	gaps := slices.ContainsFunc(all, func(one *status) bool {
		return one.reached >= 3 && one.arrived == 0 && one.rest == one.reached
	})
	succeeds := slices.ContainsFunc(all, func(one *status) bool { return one.stage.succeeds() })
	brief := isBrief(all)
	hasNoise := slices.ContainsFunc(all, func(one *status) bool { return isNoise(one.short) }) // which crosses every step
	for _, one := range all {
		one.wanders = recurs(one.visits, one.reached) || one.crossed >= 2 && !hasNoise
		one.judge(gaps, succeeds, brief)
	}
	rank(all, precedes, brief)
	name(all)
	return all
}

// spellingOf returns a text that is equal for the spellings of one status, such as picked_up and PickedUp.
func spellingOf(sent string) string {
	if !strings.ContainsFunc(sent, unicode.IsLetter) { // -1 is not 1
		return sent
	}
	return strings.ReplaceAll(words(sent), "_", "")
}

// isNoise reports whether a status is no step of a delivery. Its name must say so. A payment that is settled once, before the
// shipping, is a step nevertheless, so the status must also recur, within a delivery or at different steps, or follow a closing.
func (one *status) isNoise() bool {
	if !one.isNamedLikeNoise() {
		return one.builtin == "" && isUpdate(one.short) && one.wanders
	}
	afterClosing := one.afterEnd
	if one.continued == 0 { // so an unknown status before it is the last step
		afterClosing += one.afterUnknown
	}
	return recurs(one.visits+one.repeats, one.reached) || one.crossed >= 2 || !isFew(afterClosing, one.reached)
}

func (one *status) isNamedLikeNoise() bool { return one.builtin == "" && isNoise(one.short) }

// recurs reports whether a status occurs clearly more often than once in each delivery that has it.
func recurs(occurrences, deliveries int) bool {
	return 2*occurrences >= 3*deliveries && occurrences > deliveries+1
}

// occurrences returns the evidence for a question about a ping.
func (one *status) occurrences() string {
	text := fmt.Sprintf("%.60q occurs %d times in %d deliveries", one.sent, one.n, one.reached)
	if one.crossed > 0 {
		text += ", in varying order with other statuses"
	}
	return text + "."
}

// isBrief reports whether the sample is shorter than a usual step: it has many deliveries, and fewer than half as many
// status changes.
func isBrief(all []*status) bool {
	var deliveries, changes int
	for _, one := range all {
		deliveries += one.rest
		changes += one.arrived
	}
	return deliveries >= 100 && 2*changes < deliveries
}

// judge decides whether a status ends a delivery. It sets a question in one.doubt unless the name and the evidence
// agree.
//
//   - A built-in status keeps its built-in meaning, unless most deliveries move on from it and at least three have
//     passed it.
//   - A status that is named like an end is terminal, unless deliveries pass it and too many of them move on.
//   - Any other status is terminal only if at least three deliveries arrive in it, and fewer than 5% move on. If the
//     status is named like a live step, deliveries must also have rested there for long. A ping is the last record of
//     many deliveries too, but it wanders.
//
// A terminal status with an unknown name always gets a question, because the next step may take longer than the sample
// spans. gaps says that the sample seems too short to show every step. succeeds says that some status is named like a
// success. In a brief sample (see isBrief), deliveries rest in every status, so only a name can show a further end.
func (one *status) judge(gaps, succeeds, brief bool) {
	moved := one.reached - one.rest
	stops, stays := one.arrived >= 3 && hardlyMove(moved, one.reached), one.outlasted >= 8 && !gaps
	switch {
	case one.builtin != "" && (moved <= one.rest || one.passed < 3):
		one.terminal = endsIn(one.builtin)
	case one.stage.terminal:
		one.terminal = one.passed == 0 || moved < one.rest && 20*one.resumed < one.reached
	default:
		behavesLikeEnd := stops && !one.wanders && (!one.stage.known() || stays)
		one.terminal = behavesLikeEnd && one.builtin == "" && (!brief || !succeeds)
	}
	var proven bool
	switch {
	case one.builtin != "" && one.terminal == endsIn(one.builtin):
		mayBeEnd := stops && (!succeeds || one.outlasted >= 3)
		one.onlyRests = !one.terminal && mayBeEnd
		continuesAfterEnd := one.terminal && one.passed != 0 && one.resumed != 0 // replay asks about late scans
		proven = !one.onlyRests && !continuesAfterEnd
	case one.terminal:
		restsLong := one.outlasted >= 3 && !gaps
		proven = one.resumed == 0 && one.stage.terminal && restsLong
	case one.stage.terminal:
		proven, one.builtin = moved >= 3 && moved >= one.rest && one.builtin == "", ""
	default:
		knownStepThatMoves := one.stage.known() && moved >= 3
		proven = one.passed > 0 && (moved >= one.outlasted || knownStepThatMoves)
	}
	// One delivery with its steps in the wrong order is enough to leave passed at 0.
	mostMoveOn := !one.terminal && !one.stage.terminal && moved >= 20 && moved > 4*one.rest
	if !proven && !mostMoveOn {
		one.doubt = one.endDoubt()
	}
}

// hardlyMove reports whether so few deliveries have moved on from a status that it behaves like an end.
func hardlyMove(moved, reached int) bool { return 20*moved < reached }

func (one *status) endDoubt() string {
	return fmt.Sprintf("%s %d of %d moved on from it. %s", endQuestion(one.sent), one.reached-one.rest, one.reached, endAdvice(one.terminal))
}

// stageOf returns the stage that the words of a status suggest. An unknown status ranks among the middle live steps.
func stageOf(status string) stage {
	stages, w := vocabulary().stages, words(status)
	if i := slices.IndexFunc(stages, func(rule stageRule) bool { return rule.words.MatchString(w) }); i >= 0 {
		return stages[i].stage
	}
	return stage{rank: 55}
}

func isStage(status string) bool { return stageOf(status).known() }

// resolve returns the status that a lifecycle gives a name, or "".
func resolve(l *model.Lifecycle, sent string) string {
	if status := l.Resolve(sent); status != model.Unknown {
		return l.Name(status)
	}
	return ""
}

func endsIn(builtin string) bool {
	status, ok := vocabulary().builtin.Lookup(builtin)
	return ok && vocabulary().builtin.Terminal(status)
}

// shortener returns a function that removes the leading words that all names share, and a last word "event". For
// example, com.acme.DeliveredEvent and com.acme.PickedUpEvent become delivered and picked_up. The shared words stay if
// the last of them names a step.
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
	if len(names) < 2 || len(head) > 0 && isStage(head[len(head)-1]) { // as in pickup_requested, pickup_done
		head = nil
	}
	return func(name string) string {
		if w := split(name); len(head) < len(w) && (len(head) > 0 || strings.HasSuffix(words(name), "_event_")) {
			return strings.Join(w[len(head):], "_")
		}
		return name
	}
}

// follow collects the evidence of the statuses from their order and times within deliveries. It returns in how many
// deliveries one status precedes another.
func (s *Sample) follow(r *roles, bySent map[string]*status) map[[2]*status]int {
	deliveries, end := s.visits(r, bySent)
	withoutStrayScans(deliveries, end)
	var paths [][]*status // each status once
	var steps []int64     // how long each took
	precedes, follows, since := map[[2]*status]int{}, map[[2]*status]int{}, map[*status][]int64{}
	for _, visits := range deliveries {
		// A delivery that first appears in an update counts as unexplained only in the second half of the sample. In the
		// first half, the delivery's earlier statuses may simply precede the sample.
		if first := visits[0]; s.rows[first.row].afterGap {
			first.status.cut++
		} else if s.rows[first.row].blind && 2*first.row > len(s.rows) { // see unexplained
			first.status.unexplained++
		}
		for i, v := range visits {
			v.status.visits++
			if i > 0 {
				steps = append(steps, v.at-visits[i-1].at)
				follows[[2]*status{visits[i-1].status, v.status}]++
			}
		}
		last := visits[len(visits)-1]
		last.status.rest++
		paths, since[last.status] = append(paths, countOrder(visits, precedes)), append(since[last.status], last.at)
	}
	for _, path := range paths {
		for i, one := range path {
			one.reached++
			one.arrived += min(i, 1)
			one.positions += float64(i) / float64(max(1, len(path)-1))
			if slices.ContainsFunc(path[i+1:], func(later *status) bool { return precedes[[2]*status{later, one}] == 0 }) {
				one.passed++
			}
		}
	}
	for pair, n := range follows {
		if next := pair[1]; !next.stage.terminal && (next.stage.known() || next.rest < next.reached) {
			pair[0].resumed += n
		}
		if pair[0].stage.succeeds() {
			pair[1].afterSuccess += n
		}
		switch {
		case pair[0].stage.terminal:
			pair[1].afterEnd += n
		case !pair[0].stage.known():
			pair[1].afterUnknown += n
		}
		if !pair[1].isNamedLikeNoise() {
			pair[0].continued += n
		}
	}
	for pair, n := range precedes {
		if 10*min(n, precedes[[2]*status{pair[1], pair[0]}]) >= pair[0].reached {
			pair[0].crossed++
		}
	}
	slices.Sort(steps)
	for one, times := range since {
		for _, at := range times {
			if len(steps) > 0 && at > 0 && end-at > steps[len(steps)*9/10] {
				one.outlasted++
			}
		}
	}
	return precedes
}

// visits returns the visits of each delivery that has any, and the latest time of the sample.
func (s *Sample) visits(r *roles, bySent map[string]*status) (deliveries [][]visit, end int64) {
	times := make([]int64, len(s.rows))
	if r.time.field != nil {
		times, _ = s.read(r.time.field, r.times)
	}
	for _, rows := range r.groups {
		var visits []visit
		for _, i := range rows {
			one, at := bySent[s.rows[i].text(r.sent)], cmp.Or(times[i], s.rows[i].sent)
			end = max(end, at)
			switch {
			case one == nil:
			case len(visits) == 0 || one != visits[len(visits)-1].status:
				visits = append(visits, visit{status: one, at: at, row: i})
			case at == 0 || at != visits[len(visits)-1].at: // a duplicate has the same time
				one.repeats++
			}
		}
		if len(visits) > 0 {
			deliveries = append(deliveries, visits)
		}
	}
	return deliveries, end
}

// countOrder returns the statuses of a delivery in the order of their first visits, and counts each pair in precedes.
func countOrder(visits []visit, precedes map[[2]*status]int) (path []*status) {
	for _, v := range visits {
		if slices.Contains(path, v.status) {
			continue
		}
		for _, before := range path {
			precedes[[2]*status{before, v.status}]++
		}
		path = append(path, v.status)
	}
	return path
}

var accents = regexp.MustCompile(`\p{Mn}`)

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII })
}

// name sets the name under which each status is counted: the shortened value in upper case, such as PICKED_UP for
// pickedUp, or LIVRE for livré. A value in another script gets the name of its built-in status or of its stage instead.
// A name that is already in use gets a suffix such as _2.
func name(all []*status) {
	inUse := map[string]bool{model.UnknownName: true, model.AbandonedName: true, model.ReopenedName: true}
	// A value in ASCII comes first, because it may equal its name, which then cannot be an alias of another status.
	plain := slices.DeleteFunc(slices.Clone(all), func(one *status) bool { return !isASCII(one.sent) })
	others := slices.DeleteFunc(slices.Clone(all), func(one *status) bool { return isASCII(one.sent) })
	for _, one := range slices.Concat(plain, others) {
		upper := strings.ToUpper(accents.ReplaceAllString(norm.NFD.String(words(one.short)), ""))
		own := strings.Trim(upper, "_")
		if !isASCII(own) || own == "" {
			own = cmp.Or(one.builtin, one.stage.name, "STATUS")
		}
		if own[0] >= '0' && own[0] <= '9' {
			own = "STATUS_" + own
		}
		if strings.EqualFold(one.sent, model.UnknownName) {
			one.name = model.UnknownName
			continue
		}
		one.name = own
		for i := 2; inUse[one.name]; i++ {
			one.name = fmt.Sprintf("%s_%d", own, i)
		}
		inUse[one.name] = true
	}
}

// isWanted reports whether the name of a terminal status suggests a success, or at least no failure.
func isWanted(one *status) bool {
	name := one.name
	if model.IsReturnName(name) {
		return false
	}
	if one.stage.terminal {
		name = one.stage.name
	} else if !isASCII(one.sent) {
		return true // the words for a failure are English, and NO means "in the" in Portuguese
	}
	l, err := model.NewLifecycle([]model.StatusInfo{{Name: name, Terminal: true}})
	return err == nil && l.Successful(l.First())
}
