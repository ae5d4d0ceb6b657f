package counting

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"deliverystat/codecs"
)

// Order is the first criterion by which the events of a delivery are ordered.
type Order string

// The values of the flag --order-by.
const (
	ByEventTime Order = "event-time"
	BySequence  Order = "sequence"
)

// Settings are the settings that affect rows and counts. A table records its own, and a rollout
// changes them. A Settings must not be modified while it is in use.
type Settings struct {
	Lifecycle    *codecs.Lifecycle
	OrderBy      Order
	Lateness     time.Duration // --allowed-lateness
	AbandonAfter time.Duration // --abandon-after; 0 = never
	MaxFuture    time.Duration // --max-future
	TerminalSkew time.Duration // --terminal-skew
	Dimensions   []codecs.Attribute
	Mapping      string // Decoder.Mapping of the input in the semantics version, "" for native events

	// RememberEndings is --remember-endings: for how much stream time the ending of an evicted delivery
	// is kept. It applies from semantics version 4.
	RememberEndings time.Duration

	EventsFormat string // Decoder.Format of the input

	// Rules is the semantics version, which decides how events are decoded and ordered; 0 is version 1.
	// It is not configured: a table keeps its original version, see ForTable.
	Rules    codecs.Rules
	Mappings map[codecs.Rules]string // Mapping in each semantics version, see SetDecoder
	Decoder  *codecs.Decoder         // to describe a changed mapping; may be nil

	// EventsTopic is the name of the input. A table must not mix the events of two inputs.
	EventsTopic string

	// KeyPartitioner is the kafka.Hasher of the producers of the input; "" is Murmur2.
	// Records in another partition are rejected.
	KeyPartitioner string
}

// DefaultPartitioner is the default of --key-partitioner: that of the Java producer.
const DefaultPartitioner = "murmur2"

// DefaultSettings returns the default settings.
func DefaultSettings() *Settings {
	return &Settings{
		Lifecycle:      codecs.BuiltinLifecycle(),
		OrderBy:        ByEventTime,
		Lateness:       24 * time.Hour,
		AbandonAfter:   168 * time.Hour,
		MaxFuture:      10 * time.Minute,
		KeyPartitioner: DefaultPartitioner,
		Rules:          codecs.LatestRules,

		RememberEndings: 720 * time.Hour,
	}
}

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
		check(s.Lateness > 0 && s.Lateness <= s.MaxFuture+FutureMargin,
			"allowed-lateness: %s does not exceed max-future %s + %s (set allow-unsafe to override)", s.Lateness, s.MaxFuture, FutureMargin)
	}
	seen := map[codecs.Attribute]bool{}
	for _, d := range s.Dimensions {
		check(d >= codecs.NumAttributes, "dimensions: no attribute number %d", d)
		check(seen[d], "dimensions: %s is listed twice", d)
		seen[d] = true
	}
	return errors.Join(errs...)
}

// SetDecoder sets the format and the mapping to those of d, which decodes the input. It knows
// the mapping in all semantics versions, so that Under can choose.
func (s *Settings) SetDecoder(d *codecs.Decoder) {
	s.EventsFormat, s.Decoder = d.Format(), d
	s.Mappings = map[codecs.Rules]string{}
	for version := codecs.Rules1; version <= codecs.LatestRules; version++ {
		s.Mappings[version] = d.Under(version).Mapping()
	}
	s.Mapping = s.Mappings[s.Version()]
}

// Under returns settings like s for a table of the given semantics version.
func (s *Settings) Under(version codecs.Rules) *Settings {
	other := *s
	other.Rules = version
	if mapping, ok := s.Mappings[version]; ok {
		other.Mapping = mapping
	}
	return &other
}

// At returns s in the semantics version of the partition that has written a checkpoint row.
func (s *Settings) At(checkpointRow *codecs.Progress) *Settings {
	if version, known := RulesOf(checkpointRow.Settings); known && len(checkpointRow.Settings) > 0 && version != s.Version() {
		return s.Under(version)
	}
	return s
}

// Version returns the semantics version, for which Rules may have 0.
func (s *Settings) Version() codecs.Rules { return max(s.Rules, codecs.Rules1) }

// FutureMargin is how far the timestamp of a record may be ahead of the true time. The check
// of topics demands a setting of the brokers that ensures it.
const FutureMargin = time.Hour

// ParseDimensions returns the attributes with the given names. Its error contains all unknown
// names.
func ParseDimensions(names []string) ([]codecs.Attribute, error) {
	var dimensions []codecs.Attribute
	var errs []error
	for _, name := range names {
		d, ok := codecs.ParseAttribute(name)
		if !ok {
			errs = append(errs, fmt.Errorf("dimensions: %q is not an attribute of the native event", name))
			continue
		}
		dimensions = append(dimensions, d)
	}
	return dimensions, errors.Join(errs...)
}

// Values returns the names and values of all settings, as checkpoint rows store them. It
// includes the mapping only if there is one, and the semantics version only if it is above
// 1. So it returns the same for an old table as the release that began it.
func (s *Settings) Values() []codecs.Setting {
	values := []codecs.Setting{
		{Name: "abandon-after", Value: s.AbandonAfter.String()},
		{Name: "allowed-lateness", Value: s.Lateness.String()},
		{Name: "dimensions", Value: s.DimensionNames()},
		{Name: "events-format", Value: s.EventsFormat},
		{Name: "events-topic", Value: s.EventsTopic},
		{Name: "key-partitioner", Value: s.KeyPartitioner},
		{Name: "lifecycle", Value: s.Lifecycle.Version()},
		{Name: "max-future", Value: s.MaxFuture.String()},
		{Name: "order-by", Value: string(s.OrderBy)},
		{Name: "terminal-skew", Value: s.TerminalSkew.String()},
	}
	if s.Mapping != "" {
		values = append(values, codecs.Setting{Name: "mapping", Value: s.Mapping})
	}
	if s.HasEndings() {
		values = append(values, codecs.Setting{Name: "remember-endings", Value: s.RememberEndings.String()})
	}
	if s.Version() > codecs.Rules1 {
		values = append(values, codecs.Setting{Name: versionSetting, Value: strconv.Itoa(int(s.Rules))})
	}
	return values
}

// DimensionNames returns the value of the setting "dimensions".
func (s *Settings) DimensionNames() string {
	names := make([]string, len(s.Dimensions))
	for i, d := range s.Dimensions {
		names[i] = d.String()
	}
	slices.Sort(names) // their order does not matter
	return strings.Join(names, ",")
}

// HasEndings reports whether a table with these settings remembers the endings of evicted deliveries.
func (s *Settings) HasEndings() bool { return s.Rules >= codecs.Rules4 }

// versionSetting is the name under which checkpoint rows store the semantics version.
const versionSetting = "rules"

// Hash returns a hash of Values.
func (s *Settings) Hash() uint64 {
	var b []byte
	for _, v := range s.Values() {
		b = binary.AppendUvarint(b, uint64(len(v.Name)))
		b = append(b, v.Name...)
		b = binary.AppendUvarint(b, uint64(len(v.Value)))
		b = append(b, v.Value...)
	}
	return xxhash.Sum64(b)
}

// SettingDifference is a setting that has another value in the table than in the
// configuration. A value is "" if the setting is unknown there.
type SettingDifference struct{ Name, Stored, Configured string }

// SettingsError is returned for a table that was written with other settings.
type SettingsError struct {
	Differences []SettingDifference

	changes map[string]string // in words, for the settings whose values are hashes
}

// Error returns all differences with both values.
func (e *SettingsError) Error() string {
	return "settings differ from those the table was written with: " + e.List()
}

// List returns the differences in words.
func (e *SettingsError) List() string {
	parts := make([]string, len(e.Differences))
	for i, d := range e.Differences {
		parts[i] = fmt.Sprintf("%s is %q in the table but %q in the configuration", d.Name, d.Stored, d.Configured)
		if changes := e.changes[d.Name]; changes != "" {
			parts[i] = fmt.Sprintf("the %s of the profile has changed (%s)", d.Name, changes)
		}
	}
	return strings.Join(parts, "; ")
}

// CheckSettings compares s with the settings in a checkpoint row. Its error is a
// *SettingsError. A different semantics version is no error.
func (s *Settings) CheckSettings(stored []codecs.Setting) error {
	_, err := s.ForTable(stored)
	return err
}

// ForTable returns s with the semantics version of a table, given the settings in one of its checkpoint
// rows. It returns a *SettingsError if another setting differs, or if the version is that of a
// newer release.
func (s *Settings) ForTable(stored []codecs.Setting) (*Settings, error) {
	version, known := RulesOf(stored)
	if !known {
		version = s.Version()
	}
	table := s.Under(version)
	if differences := table.differences(stored); len(differences) > 0 {
		return nil, &SettingsError{Differences: differences}
	}
	return table, nil
}

// RulesOf returns the semantics version in the settings of a checkpoint row, or version 1 if there is
// none. known is false if the version is that of a newer release.
func RulesOf(stored []codecs.Setting) (version codecs.Rules, known bool) {
	for _, v := range stored {
		if v.Name == versionSetting {
			n, err := strconv.Atoi(v.Value)
			return codecs.Rules(n), err == nil && n > int(codecs.Rules1) && n <= int(codecs.LatestRules)
		}
	}
	return codecs.Rules1, true
}

// differences returns the settings whose stored value differs from that in s.
func (s *Settings) differences(stored []codecs.Setting) []SettingDifference {
	var differences []SettingDifference
	left := map[string]string{}
	for _, v := range stored {
		left[v.Name] = v.Value
	}
	for _, v := range s.Values() {
		if left[v.Name] != v.Value {
			differences = append(differences, SettingDifference{v.Name, left[v.Name], v.Value})
		}
		delete(left, v.Name)
	}
	for _, v := range stored {
		if value, unknown := left[v.Name]; unknown {
			differences = append(differences, SettingDifference{v.Name, value, ""})
		}
	}
	return differences
}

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

// ForRows is ForTable for the checkpoint rows of all partitions, nil where there is none. If
// the semantics versions of the partitions differ, it returns the oldest. A new table has that of s.
func (s *Settings) ForRows(rows []*codecs.Progress) (*Settings, error) {
	table := s
	for _, row := range rows {
		if row == nil {
			continue
		}
		settings, err := s.ForRow(row)
		if err != nil {
			return nil, err
		}
		if settings.Rules < table.Rules {
			table = settings
		}
	}
	return table, nil
}
