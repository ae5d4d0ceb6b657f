package table

import (
	"errors"
	"fmt"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
)

// UnusableError means that the given flags or topics do not allow reading the table. It is not a finding about the counts.
type UnusableError struct{ Err error }

// Error implements error.
func (e *UnusableError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *UnusableError) Unwrap() error { return e.Err }

// ErrProfile is returned for a table that was written with an unknown profile.
var ErrProfile = &UnusableError{errors.New("the table was written with a different profile: pass the same --profile as to serve")}

// Profiles are the profiles with which a table may have been written. Its checkpoint rows have
// only hashes of the lifecycle and of the mapping.
type Profiles []*input.Profile

// ParseSettings is the reverse of Settings.Values: it returns the settings with which a table
// was written. Its error is ErrProfile if no profile has the lifecycle of the table.
func (all Profiles) ParseSettings(stored []model.Setting) (*counting.Settings, error) {
	if counting.NeedsMigration(stored) {
		return nil, &UnusableError{counting.ErrNotMigrated}
	}
	i := slices.IndexFunc(all, func(p *input.Profile) bool { return p.Lifecycle().HasVersion(counting.ValueOf(stored, "lifecycle")) })
	if i < 0 {
		return nil, ErrProfile
	}
	return counting.ParseSettings(stored, all[i].Lifecycle())
}

// NewDecoder returns a decoder that reads the input like the processors of a table with
// settings s. Its error is ErrProfile if no profile has the mapping of the table.
func (all Profiles) NewDecoder(s *counting.Settings) (*input.Decoder, error) {
	if s.Mapping == "" { // events are native ones, also if they are republished from sources
		d, err := input.NewDecoder(s.EventsFormat, s.Lifecycle)
		if err != nil {
			return nil, fmt.Errorf("reading events: %w", err)
		}
		return s.DecoderFor(d), nil
	}
	for _, p := range all {
		if !p.Lifecycle().HasVersion(s.Lifecycle.Version()) {
			continue
		}
		d, err := p.NewDecoder(s.EventsFormat)
		if err != nil {
			return nil, fmt.Errorf("reading events: %w", err)
		}
		if d.Mapping() == s.Mapping {
			return s.DecoderFor(d), nil
		}
	}
	return nil, ErrProfile
}
