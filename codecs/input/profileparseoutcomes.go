package input

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// failedAttempts marks the statuses that the setting n lists. If n is nil, their names decide.
func (r *profileReader) failedAttempts(n *yaml.Node, statuses []model.StatusInfo) {
	if n == nil {
		model.MarkFailedAttempts(statuses)
		return
	}
	for i := range statuses {
		statuses[i].FailedAttempt = false
	}
	if n.Kind == yaml.SequenceNode && len(n.Content) == 0 {
		return
	}
	for _, i := range r.terminalStatuses(n, "failed_attempts", statuses) {
		if statuses[i].FailedAttempt = true; statuses[i].Final {
			r.errorf(n.Line, "failed_attempts lists %s, which is final, so no attempt can follow it", statuses[i].Name)
		}
	}
}

// protections sets the periods of the setting n, which may be nil. They replace the inherited ones.
func (r *profileReader) protections(n *yaml.Node, statuses []model.StatusInfo) {
	for i := range statuses {
		if s := &statuses[i]; n != nil || s.Final || s.FailedAttempt {
			s.Protection, s.WasFinal = 0, false
		}
	}
	if n == nil {
		return
	}
	for _, m := range r.members(n, "protect") {
		text, ok := r.text(m.value, "the period of "+m.key)
		if !ok {
			continue
		}
		period, err := humanize.ParseDuration(text)
		switch i := slices.IndexFunc(statuses, func(s model.StatusInfo) bool { return s.Name == m.key && s.Terminal }); {
		case i < 0:
			r.errorf(m.line, "protect names %s, which is not a terminal status of the lifecycle", m.key)
		case err != nil || period <= 0:
			r.errorf(m.line, "protect gives %s the period %q, which is not a duration such as 6h", m.key, text)
		case statuses[i].Final:
			r.errorf(m.line, "protect names %s, which is final: remove it from one of the two", m.key)
		case statuses[i].FailedAttempt:
			r.errorf(m.line, "protect names %s, which is a failed attempt, so it would hide the next attempt: set failed_attempts without it", m.key)
		default:
			statuses[i].Protection, statuses[i].WasFinal = period, r.builtin
		}
	}
}
