package audit

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/processors"
)

// ErrProfile is returned for a table that was written with an unknown profile.
var ErrProfile = &UnusableError{errors.New("the table was written with a different profile: pass the same --profile as to serve")}

// Profiles are the profiles with which a table may have been written. Its checkpoint rows have
// only hashes of the lifecycle and of the mapping.
type Profiles []*codecs.Profile

// ParseSettings is the reverse of Settings.Values: it returns the settings with which a table
// was written. Its error is ErrProfile if no profile has the lifecycle of the table.
func (all Profiles) ParseSettings(stored []codecs.Setting) (*processors.Settings, error) {
	s := &processors.Settings{}
	for _, v := range stored {
		i := slices.IndexFunc(all, func(p *codecs.Profile) bool { return p.Lifecycle().Version() == v.Value })
		if v.Name == "lifecycle" && i >= 0 {
			s.Lifecycle = all[i].Lifecycle()
		}
	}
	if s.Lifecycle == nil {
		return nil, ErrProfile
	}
	if version, known := processors.RulesOf(stored); known {
		s.Rules = version
	}
	durations := map[string]*time.Duration{
		"abandon-after":    &s.AbandonAfter,
		"allowed-lateness": &s.Lateness,
		"max-future":       &s.MaxFuture,
		"remember-endings": &s.RememberEndings,
		"terminal-skew":    &s.TerminalSkew,
	}
	for _, v := range stored {
		var err error
		if d := durations[v.Name]; d != nil {
			*d, err = time.ParseDuration(v.Value)
		}
		switch v.Name {
		case "events-format":
			s.EventsFormat = v.Value
		case "events-topic":
			s.EventsTopic = v.Value
		case "key-partitioner":
			s.KeyPartitioner = v.Value
		case "mapping":
			s.Mapping = v.Value
		case "order-by":
			s.OrderBy = processors.Order(v.Value)
		case "dimensions":
			if v.Value != "" {
				s.Dimensions, err = processors.ParseDimensions(strings.Split(v.Value, ","))
			}
		}
		if err != nil {
			return nil, fmt.Errorf("reading setting %s of the table: %w", v.Name, err)
		}
	}
	// Settings that are unknown above differ now.
	if err := s.CheckSettings(stored); err != nil {
		return nil, fmt.Errorf("reading settings of the table: %w", err)
	}
	return s, nil
}

// NewDecoder returns a decoder that reads the input like the processors of a table with
// settings s. Its error is ErrProfile if no profile has the mapping of the table.
func (all Profiles) NewDecoder(s *processors.Settings) (*codecs.Decoder, error) {
	if s.Mapping == "" { // events are native ones, also if they are republished from sources
		d, err := codecs.NewDecoder(s.EventsFormat, s.Lifecycle)
		if err != nil {
			return nil, fmt.Errorf("reading events: %w", err)
		}
		return d.Under(s.Rules), nil
	}
	for _, p := range all {
		if p.Lifecycle().Version() != s.Lifecycle.Version() {
			continue
		}
		d, err := p.NewDecoder(s.EventsFormat)
		if err != nil {
			return nil, fmt.Errorf("reading events: %w", err)
		}
		if d = d.Under(s.Rules); d.Mapping() == s.Mapping {
			return d, nil
		}
	}
	return nil, ErrProfile
}
