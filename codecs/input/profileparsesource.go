package input

import (
	"slices"

	"deliverystat/model"
)

// ParseSourceProfile is [ParseProfile] for the profile of a source, which may also name the statuses of the deployment.
func ParseSourceProfile(text []byte, deployment *model.Lifecycle) (*Profile, error) {
	return (&profileReader{deployment: deployment}).parse(text)
}

// deployed returns the status of this name that the deployment defines, if the profile is that of a source.
func (r *profileReader) deployed(name string) (model.StatusInfo, bool) {
	if r.deployment == nil {
		return model.StatusInfo{}, false
	}
	defined := r.deployment.Defined()
	i := slices.IndexFunc(defined, hasName(name))
	if i < 0 {
		return model.StatusInfo{}, false
	}
	return model.StatusInfo{Name: name, Terminal: defined[i].Terminal}, true
}

// withAliasTargets adds the statuses of the deployment to which aliases map. It adds no others, because the lifecycle is part of how
// a source is read: a new status of the deployment must not make the source look changed.
func (r *profileReader) withAliasTargets(statuses []model.StatusInfo, aliases []yamlMember) []model.StatusInfo {
	for _, m := range aliases {
		if target, ok := r.deployed(m.value.Value); ok && !slices.ContainsFunc(statuses, hasName(target.Name)) {
			statuses = append(statuses, target)
		}
	}
	return statuses
}

// withoutAliased removes the inherited statuses that the deployment lacks and that aliases redefine. A carrier may send
// DELIVERED, the name of a built-in status, for the status COMPLETED of the deployment.
func (r *profileReader) withoutAliased(inherited []model.StatusInfo, aliases []yamlMember) []model.StatusInfo {
	if r.deployment == nil {
		return inherited
	}
	for _, m := range aliases {
		if _, ok := r.deployed(m.key); !ok {
			inherited = slices.DeleteFunc(inherited, hasName(m.key))
		}
	}
	return inherited
}

func withoutAliasesThatAreStatuses(statuses []model.StatusInfo) {
	for i := range statuses {
		statuses[i].Aliases = slices.DeleteFunc(slices.Clone(statuses[i].Aliases), func(alias string) bool {
			return slices.ContainsFunc(statuses, hasName(alias))
		})
	}
}

func hasName(name string) func(model.StatusInfo) bool {
	return func(s model.StatusInfo) bool { return s.Name == name }
}
