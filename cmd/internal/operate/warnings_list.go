package operate

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/desk"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// list is the output of warnings list --output=json.
type list struct {
	Recorded    []recorded           `json:"recorded"`
	Conditions  []model.Warning      `json:"conditions"` // which end with their cause
	Interrupted []model.Interruption `json:"interrupted"`
	Pauses      []pause              `json:"pauses"`
	Doubts      []model.Warning      `json:"doubts"`
	Skipped     []skipped            `json:"first_skipped_offsets"` // of every partition, since a warning names only a few
	Notes       []string             `json:"notes"`

	input string
}

// recorded is a warning that can be acknowledged.
type recorded struct {
	model.Warning

	Acknowledged *acknowledgment `json:"acknowledged"`
}

type acknowledgment struct {
	By   string    `json:"by"`
	At   time.Time `json:"at"`
	Note string    `json:"note"`
}

type pause struct {
	Cause  string `json:"cause"`
	Detail string `json:"detail"`
}

type skipped struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

// newList returns the warnings, and why the counts or the notifications stand still. notifying means that the
// deployment has the topics of the notifications.
func newList(state *deployment.State, incidents []model.Incident, input string, notifying bool) *list {
	facts := state.Facts
	l := &list{
		Recorded: recordedOf(facts, incidents, state.Desk), Conditions: []model.Warning{},
		Interrupted: append([]model.Interruption{}, warnings.Interrupted(facts)...),
		Pauses:      []pause{}, Doubts: []model.Warning{}, Skipped: []skipped{}, Notes: append([]string{}, state.Notes...), input: input,
	}
	for _, w := range state.Warnings() {
		if !slices.Contains(warnings.IncidentTypes(), w.Type) {
			l.Conditions = append(l.Conditions, w)
		}
	}
	for _, in := range incidents {
		if in.Cause == model.CauseOffsetReset {
			l.Skipped = append(l.Skipped, skipped{cmp.Or(in.Source, input), in.Partition, in.From})
		}
	}
	slices.SortFunc(l.Skipped, func(a, b skipped) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	if !notifying {
		return l
	}
	for _, p := range deployment.WaitsOf(facts, input).Pauses {
		l.Pauses = append(l.Pauses, pause{string(p.Cause), p.String()})
	}
	for _, doubt := range warnings.Muting(facts) {
		l.Doubts = append(l.Doubts, doubt.Warning())
	}
	return l
}

// recordedOf returns the warnings about some of the incidents of facts, by type.
func recordedOf(facts *warnings.Facts, incidents []model.Incident, state *desk.State) []recorded {
	grouped := map[*desk.Acknowledgment][]model.Incident{}
	for _, in := range incidents {
		a := state.Acknowledgment(&in)
		grouped[a] = append(grouped[a], in)
	}
	all := []recorded{}
	for a, group := range grouped {
		var acknowledged *acknowledgment
		if a != nil {
			acknowledged = &acknowledgment{a.By, a.At, a.Note}
		}
		ofGroup := warnings.Recorded(facts, func(in *model.Incident) bool { return slices.Contains(group, *in) })
		for _, w := range warnings.WithoutRepeats(ofGroup) {
			all = append(all, recorded{w, acknowledged})
		}
	}
	slices.SortFunc(all, func(a, b recorded) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.state(), b.state()), cmp.Compare(a.Detail, b.Detail))
	})
	return all
}

func (r *recorded) state() string {
	a := r.Acknowledged
	if a == nil {
		return "active"
	}
	text := fmt.Sprintf("acknowledged by %s at %s", a.By, a.At.Format(time.RFC3339))
	if a.Note != "" {
		text += fmt.Sprintf(", %q", a.Note)
	}
	return text
}

func printRecorded(p *command.Process, all []recorded) {
	for i := range all {
		p.Out().Message("", command.WarningMessage("warning "+all[i].Type+" ("+all[i].state()+"): ", &all[i].Warning))
	}
}

func (l *list) print(p *command.Process) {
	out := p.Out()
	if len(l.Recorded) == 0 {
		out.Line("no recorded warnings")
	}
	printRecorded(p, l.Recorded)
	p.PrintWarnings("", l.Conditions)
	for _, in := range l.Interrupted {
		out.Line("interrupted: topic %s has had no event since %s: check its producer", cmp.Or(in.Source, l.input), in.EventTime.Format(time.RFC3339))
	}
	for _, pause := range l.Pauses {
		out.Line("pause %s: %s", pause.Cause, pause.Detail)
	}
	for i := range l.Doubts {
		out.Message("", command.DoubtMessage(&l.Doubts[i]))
	}
	out.Lines("note: ", l.Notes)
	if len(l.Skipped) > 0 {
		out.Gap()
		out.Line("First skipped offsets, for kafka-consumer-groups.sh --reset-offsets --from-file:")
	}
	for _, s := range l.Skipped {
		out.Raw(fmt.Sprintf("%s,%d,%d\n", s.Topic, s.Partition, s.Offset))
	}
}
