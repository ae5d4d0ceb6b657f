package input

import "slices"

// The definition of a built-in profile is stored data: a checkpoint row has only its name. So a change of its statuses or
// paths gets a new name, and the earlier name remains for the tables that have it.

// Outdated describes a built-in profile that a later one has replaced.
type Outdated struct {
	Name, Current string
	Fault         string // what the current profile corrects
}

func outdatedProfiles() []Outdated {
	const (
		reportedClosings = "dates a closing by its report, which lowers the on-time rate"
		liveReturns      = "leaves returned and lost parcels live"
		returnsAsSuccess = "counts a parcel that has reached its sender as delivered"
	)
	return []Outdated{
		{"aftership", "aftership-v4", liveReturns + ", and " + reportedClosings},
		{"aftership-v2", "aftership-v4", liveReturns},
		{"aftership-v3", "aftership-v4", returnsAsSuccess},
		{"easypost", "easypost-v2", reportedClosings},
	}
}

func outdatedProfile(name string) (Outdated, bool) {
	all := outdatedProfiles()
	if i := slices.IndexFunc(all, func(o Outdated) bool { return o.Name == name }); i >= 0 {
		return all[i], true
	}
	return Outdated{}, false
}

// Outdated returns the outdated built-in profile that p is or extends, if there is one.
func (p *Profile) Outdated() (Outdated, bool) { return outdatedProfile(p.builtin) }

// BuiltinProfiles returns the names of the built-in profiles that a new table can have.
func BuiltinProfiles() []string {
	return slices.DeleteFunc(ReleasedProfiles(), func(name string) bool {
		_, outdated := outdatedProfile(name)
		return outdated
	})
}
