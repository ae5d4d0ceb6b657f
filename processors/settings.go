package processors

import (
	"errors"
	"fmt"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/processors/kafka"
)

// This file and rules.go have the released names of what package counting implements. They are types of their own,
// because the check of the released API does not follow an alias.

// Order is the first criterion by which the events of a delivery are ordered.
type Order string

// The values of the flag --order-by.
const (
	ByEventTime = Order(counting.ByEventTime)
	BySequence  = Order(counting.BySequence)
)

// Settings are the settings that affect rows and counts. A table records its own, and [Rollout]
// changes them. A Settings must not be modified while it is in use.
type Settings struct {
	Lifecycle       *codecs.Lifecycle
	OrderBy         Order
	Lateness        time.Duration // --allowed-lateness
	AbandonAfter    time.Duration // --abandon-after; 0 = never
	MaxFuture       time.Duration // --max-future
	TerminalSkew    time.Duration // --terminal-skew
	Dimensions      []codecs.Attribute
	Mapping         string        // Decoder.Mapping of the input, "" for native events
	RememberEndings time.Duration // --remember-endings
	EventsFormat    string        // Decoder.Format of the input
	Rules           codecs.Rules  // the semantics version; 0 is version 1
	EventsTopic     string        // the name of the input
	KeyPartitioner  string        // the kafka.Hasher of the producers of the input; "" is Murmur2

	mappings map[codecs.Rules]string
	decoder  *codecs.Decoder
}

// rules returns a copy of s for package counting. It is inlined, so a call for each row allocates nothing.
func (s *Settings) rules() *counting.Settings {
	return &counting.Settings{
		Lifecycle: s.Lifecycle, OrderBy: counting.Order(s.OrderBy), Lateness: s.Lateness, AbandonAfter: s.AbandonAfter,
		MaxFuture: s.MaxFuture, TerminalSkew: s.TerminalSkew, Dimensions: s.Dimensions, Mapping: s.Mapping,
		RememberEndings: s.RememberEndings, EventsFormat: s.EventsFormat, Rules: s.Rules, EventsTopic: s.EventsTopic,
		KeyPartitioner: s.KeyPartitioner, Mappings: s.mappings, Decoder: s.decoder,
	}
}

// releasedSettings is the reverse of [Settings.rules], for the results of a function that may fail.
func releasedSettings(s *counting.Settings, err error) (*Settings, error) {
	if err != nil {
		return nil, releasedError(err)
	}
	return &Settings{
		Lifecycle: s.Lifecycle, OrderBy: Order(s.OrderBy), Lateness: s.Lateness, AbandonAfter: s.AbandonAfter,
		MaxFuture: s.MaxFuture, TerminalSkew: s.TerminalSkew, Dimensions: s.Dimensions, Mapping: s.Mapping,
		RememberEndings: s.RememberEndings, EventsFormat: s.EventsFormat, Rules: s.Rules, EventsTopic: s.EventsTopic,
		KeyPartitioner: s.KeyPartitioner, mappings: s.Mappings, decoder: s.Decoder,
	}, nil
}

// DefaultSettings returns the default settings.
func DefaultSettings() *Settings {
	return &Settings{
		Lifecycle:      codecs.BuiltinLifecycle(),
		OrderBy:        ByEventTime,
		Lateness:       24 * time.Hour,
		AbandonAfter:   168 * time.Hour,
		MaxFuture:      10 * time.Minute,
		KeyPartitioner: string(kafka.Murmur2),
		Rules:          codecs.LatestRules,

		RememberEndings: 720 * time.Hour,
	}
}

// Misplaced reports whether a record with this key belongs to another partition. It takes
// the raw key, because that is what the producer has hashed.
func (s *Settings) Misplaced(key []byte, partition, partitions int32) bool {
	return misplaced(s.KeyPartitioner, key, partition, partitions)
}

func misplaced(partitioner string, key []byte, partition, partitions int32) bool {
	return kafka.Hasher(partitioner).Partition(key, partitions) != partition
}

// SetDecoder sets the format and the mapping to those of d, which decodes the input.
func (s *Settings) SetDecoder(d *codecs.Decoder) {
	rules := s.rules()
	rules.SetDecoder(d)
	s.EventsFormat, s.Mapping, s.mappings, s.decoder = rules.EventsFormat, rules.Mapping, rules.Mappings, rules.Decoder
}

// Under returns settings like s for a table of the given semantics version.
func (s *Settings) Under(version codecs.Rules) *Settings {
	other, _ := releasedSettings(s.rules().Under(version), nil)
	return other
}

// At returns s in the semantics version of the partition that has written a checkpoint row.
func (s *Settings) At(checkpointRow *codecs.Progress) *Settings {
	if version := s.rules().At(checkpointRow).Rules; version != s.Rules {
		return s.Under(version)
	}
	return s
}

// HasEndings reports whether a table with these settings remembers the endings of evicted deliveries.
func (s *Settings) HasEndings() bool { return s.rules().HasEndings() }

// Validate returns all problems of s as one error. With allowUnsafe the lateness may be so short
// that valid events can be late. That is for tests and demonstrations.
func (s *Settings) Validate(allowUnsafe bool) error {
	var errs []error
	check := func(wrong bool, format string, args ...any) {
		if wrong {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	check(s.Lifecycle == nil, "lifecycle: missing")
	check(s.OrderBy != ByEventTime && s.OrderBy != BySequence, "order-by: %q is neither %q nor %q", s.OrderBy, ByEventTime, BySequence)
	check(s.Lateness <= 0, "allowed-lateness: %s is not positive", s.Lateness)
	check(s.AbandonAfter < 0, "abandon-after: %s is negative", s.AbandonAfter)
	check(s.RememberEndings < 0, "remember-endings: %s is negative", s.RememberEndings)
	check(s.MaxFuture < 0, "max-future: %s is negative", s.MaxFuture)
	check(s.TerminalSkew < 0, "terminal-skew: %s is negative", s.TerminalSkew)
	if !allowUnsafe {
		check(s.Lateness > 0 && s.Lateness <= s.TerminalSkew,
			"allowed-lateness: %s does not exceed terminal-skew %s (set allow-unsafe to override)", s.Lateness, s.TerminalSkew)
		check(s.Lateness > 0 && s.Lateness <= s.MaxFuture+counting.FutureMargin,
			"allowed-lateness: %s does not exceed max-future %s + %s (set allow-unsafe to override)", s.Lateness, s.MaxFuture, counting.FutureMargin)
	}
	seen := map[codecs.Attribute]bool{}
	for _, d := range s.Dimensions {
		check(d >= codecs.NumAttributes, "dimensions: no attribute number %d", d)
		check(seen[d], "dimensions: %s is listed twice", d)
		seen[d] = true
	}
	return errors.Join(errs...)
}

// ParseDimensions returns the attributes with the given names. Its error contains all unknown names.
func ParseDimensions(names []string) ([]codecs.Attribute, error) {
	return counting.ParseDimensions(names)
}

// Values returns the names and values of all settings, as checkpoint rows store them.
func (s *Settings) Values() []codecs.Setting { return s.rules().Values() }

// Hash returns a hash of Values.
func (s *Settings) Hash() uint64 { return s.rules().Hash() }

// Hashes returns the hashes of s in all semantics versions. A reader accepts each of them, and
// interprets rows with [Settings.At].
func (s *Settings) Hashes() []uint64 {
	var hashes []uint64
	for version := codecs.Rules1; version <= codecs.LatestRules; version++ {
		hashes = append(hashes, s.Under(version).Hash())
	}
	return hashes
}

// SourceRules returns the semantics version in which the sources of a table with these settings are read. Up to
// version 3, that does not depend on the table. Version 4 emits removals and relies on endings, which older tables lack.
func (s *Settings) SourceRules() codecs.Rules { return max(s.Rules, codecs.Rules3) }

// ParseSettings is the reverse of [Settings.Values], given the lifecycle whose version is among the values.
func ParseSettings(stored []codecs.Setting, l *codecs.Lifecycle) (*Settings, error) {
	return releasedSettings(counting.ParseSettings(stored, l))
}

// SettingsOf returns the settings that a checkpoint row has recorded, and the decoder of the input under them.
// It fails for settings of a newer release.
func SettingsOf(recorded *codecs.NumberedSettings) (*Settings, *codecs.Decoder, error) {
	rules, decoder, err := counting.SettingsOf(recorded)
	s, err := releasedSettings(rules, err)
	return s, decoder, err
}

// RulesOf returns the semantics version in the settings of a checkpoint row. known is false for that of a newer release.
func RulesOf(stored []codecs.Setting) (version codecs.Rules, known bool) {
	return counting.RulesOf(stored)
}

// CheckSettings returns a *SettingsError if s differs from the settings in a checkpoint row, other than in the semantics version.
func (s *Settings) CheckSettings(stored []codecs.Setting) error {
	return releasedError(s.rules().CheckSettings(stored))
}

// ForTable returns s with the semantics version of a table, given the settings in one of its checkpoint
// rows. It returns a *SettingsError if another setting differs, or if the version is that of a newer release.
func (s *Settings) ForTable(stored []codecs.Setting) (*Settings, error) {
	return releasedSettings(s.rules().ForTable(stored))
}

// ForRows is ForTable for the checkpoint rows of all partitions, nil where there is none. If
// the semantics versions of the partitions differ, it returns the oldest. A new table has that of s.
func (s *Settings) ForRows(rows []*codecs.Progress) (*Settings, error) {
	table := s
	for _, row := range rows {
		if row == nil {
			continue
		}
		settings, err := releasedSettings(s.rules().ForRow(row))
		if err != nil {
			return nil, err
		}
		if settings.Rules < table.Rules {
			table = settings
		}
	}
	return table, nil
}

// LifecycleChanges describes how l differs from the lifecycle of a checkpoint row.
func LifecycleChanges(l *codecs.Lifecycle, row *codecs.Progress) string {
	return counting.LifecycleChanges(l, row)
}

// SettingsChange is what configured settings would change in a table.
type SettingsChange struct {
	*SettingsError // the differences

	Addition bool     // it needs no --accept-new-meaning
	Earlier  int64    // the number under which the table has had the configured settings before, or 0
	Stop     string   // why all processors must be stopped for it; "" if a rolling restart works
	Effects  []string // on existing deliveries
	FollowUp []string // what must be done afterwards
}

// ChangeOf compares s with the newest settings in the checkpoint rows of a table, which are nil where a partition
// has none. It returns nil if they are equal. With accept, or if the change needs that flag, it includes the semantics version of s.
// The last argument has no effect.
func (s *Settings) ChangeOf(rows []*codecs.Progress, accept, _ bool) (*SettingsChange, error) {
	c, err := s.rules().ChangeOf(rows, accept)
	if c == nil {
		return nil, releasedError(err)
	}
	differ, _ := errors.AsType[*SettingsError](releasedError(c.SettingsError))
	change := &SettingsChange{differ, c.Addition, c.Earlier, c.Stop, c.Effects, nil}
	if c.Reread {
		change.FollowUp = []string{"run deliverystat reread, which ends the warning profile_changed"}
	}
	return change, nil
}

// SettingDifference is a setting with its Name, and the values that are Stored in the table and Configured.
type SettingDifference counting.SettingDifference

// SettingsError is returned for a table that was written with other settings.
type SettingsError struct {
	Differences []SettingDifference

	message string // "" unless this package has made the error
}

// Error returns all differences with both values.
func (e *SettingsError) Error() string {
	if e.message != "" {
		return e.message
	}
	var plain counting.SettingsError
	for _, d := range e.Differences {
		plain.Differences = append(plain.Differences, counting.SettingDifference(d))
	}
	return plain.Error()
}

// releasedError returns err, as a *SettingsError if it is about settings that differ.
func releasedError(err error) error {
	differ, ok := errors.AsType[*counting.SettingsError](err)
	if !ok {
		return err
	}
	released := &SettingsError{message: err.Error()}
	for _, d := range differ.Differences {
		released.Differences = append(released.Differences, SettingDifference(d))
	}
	return released
}
