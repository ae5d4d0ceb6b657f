package model

import (
	"regexp"
	"slices"
)

// unsuccessfulName matches the names of outcomes that no customer wants.
var unsuccessfulName = regexp.MustCompile(`FAIL|CANCEL|RETURN|ERROR|EXPIRE|LOST|VOID|REJECT|REFUS|DECLIN|ABORT|DAMAGE|DESTROY|DISPOS|DISCARD|DELETE|` +
	`EXCEPTION|MISS|STOLEN|REFUND|TIME(D_)?OUT|INCOMPLETE|UNDELIVER|UNSUCCESS|UNCLAIM|UNCOLLECT|UNFULFIL|(^|_)(NOT?|RTO|RTS)(_|$)`)

// WithDefaultSuccess returns statuses if one of them is marked as successful. Otherwise it marks the
// terminal ones by their names, except those in unsuccessful.
func WithDefaultSuccess(statuses []StatusInfo, unsuccessful []string) []StatusInfo {
	if slices.ContainsFunc(statuses, func(s StatusInfo) bool { return s.Successful }) {
		return statuses
	}
	statuses = slices.Clone(statuses)
	for i := range statuses {
		s := &statuses[i]
		s.Successful = s.Terminal && !unsuccessfulName.MatchString(s.Name) && !slices.Contains(unsuccessful, s.Name)
	}
	return statuses
}
