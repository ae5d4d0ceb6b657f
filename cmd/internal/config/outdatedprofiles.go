package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// outdatedUse is a setting that names an outdated built-in profile, or a file that extends one.
type outdatedUse struct {
	input.Outdated
	given  string // the name or the file
	source string // the topic; "" for --profile
}

// outdatedUses skips a profile that cannot be read, because Check reports it.
func (s *Serve) outdatedUses() (all []outdatedUse) {
	for _, source := range append([]Source{{Profile: s.Profile}}, s.SourceList()...) {
		if source.Profile == "" {
			continue
		}
		if p, err := s.ProfileNamed(source.Profile); err == nil {
			if outdated, is := p.Outdated(); is {
				all = append(all, outdatedUse{outdated, source.Profile, source.Topic})
			}
		}
	}
	return all
}

// advice says what is wrong, and what to set.
func (u *outdatedUse) advice() string {
	setting := "--profile=" + u.Current
	switch {
	case u.given != u.Name:
		setting = fmt.Sprintf(`"extends: %s" in %s`, u.Current, u.given)
	case u.source != "":
		setting = fmt.Sprintf("%s=%s in --sources", u.source, u.Current)
	}
	return fmt.Sprintf("the profile %s is outdated, because it %s: set %s", u.Name, u.Fault, setting)
}

// IsNewTable reports whether no processor has written a table with these checkpoint rows.
func IsNewTable(rows []*model.CheckpointRow) bool {
	return !slices.ContainsFunc(rows, func(row *model.CheckpointRow) bool { return row != nil })
}

// CheckProfilesOfNewTable returns an error if a profile is outdated. Only the tables that exist may have such a profile.
func (s *Serve) CheckProfilesOfNewTable() error {
	var advice []string
	for _, u := range s.outdatedUses() {
		advice = append(advice, u.advice())
	}
	if len(advice) == 0 {
		return nil
	}
	return errors.New("a new table needs current profiles, but " + strings.Join(advice, "; and "))
}

// OutdatedProfileSteps returns for each outdated profile how an existing table changes to the current one.
func (s *Serve) OutdatedProfileSteps() (steps []string) {
	for _, u := range s.outdatedUses() {
		restart := "restart every replica with --accept-new-meaning"
		if u.source != "" {
			restart = fmt.Sprintf("give --profile its statuses and marks (deliverystat profile check %s lists them), restart every replica", u.Current)
		}
		steps = append(steps, fmt.Sprintf("%s, %s, one at a time, and run deliverystat reread", u.advice(), restart))
	}
	return steps
}
