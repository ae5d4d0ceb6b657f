package input

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"deliverystat/model"
)

// successful marks the statuses that the setting n lists. n may be nil. A list with an outcome replaces the marks of an
// inherited lifecycle. A list of live statuses only adds to them, so that marking a locker does not undo DELIVERED.
func (r *profileReader) successful(n *yaml.Node, statuses []model.StatusInfo, inherited bool) {
	listed := r.listedStatuses(n, "successful", statuses)
	if inherited && slices.ContainsFunc(listed, func(i int) bool { return statuses[i].Terminal }) {
		for i := range statuses {
			statuses[i].Successful = false
		}
	}
	for _, i := range listed {
		statuses[i].Successful = true
	}
}

// returns marks the statuses that the setting n lists. If n is nil, their names decide.
func (r *profileReader) returns(n *yaml.Node, statuses []model.StatusInfo) {
	if n == nil {
		model.MarkReturns(statuses)
		return
	}
	for i := range statuses {
		statuses[i].Return = false
	}
	if n.Kind == yaml.SequenceNode && len(n.Content) == 0 {
		return
	}
	for _, i := range r.listedStatuses(n, "returns", statuses) {
		if statuses[i].Return = true; statuses[i].Successful {
			r.errorf(n.Line, "returns lists %s, which is successful: a status cannot be both", statuses[i].Name)
		}
	}
}

// listedStatuses returns the indexes of the statuses that the setting n lists. n may be nil.
func (r *profileReader) listedStatuses(n *yaml.Node, setting string, statuses []model.StatusInfo) (indexes []int) {
	if n == nil {
		return nil
	}
	for _, name := range r.texts(n, setting) {
		i := slices.IndexFunc(statuses, func(s model.StatusInfo) bool { return s.Name == name })
		if i < 0 {
			r.errorf(n.Line, "%s lists %s, which is not a status of the lifecycle", setting, name)
			continue
		}
		indexes = append(indexes, i)
	}
	return indexes
}
