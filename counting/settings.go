package counting

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"deliverystat/codecs/input"
	"deliverystat/model"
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
	Lifecycle    *model.Lifecycle
	OrderBy      Order
	Lateness     time.Duration // --allowed-lateness
	AbandonAfter time.Duration // --abandon-after; 0 = never
	MaxFuture    time.Duration // --max-future
	TerminalSkew time.Duration // --terminal-skew
	Dimensions   []model.Dimension
	Mapping      string // Decoder.Mapping of the input, "" for native events

	// RememberEndings is --remember-endings: for how much stream time the ending of an evicted delivery
	// is kept.
	RememberEndings time.Duration

	// KeepClosed is --keep-closed, or 0 for its default. See [Settings.KeepsClosed].
	KeepClosed time.Duration

	EventsFormat   string // Decoder.Format of the input
	RemovesDeleted bool   // Decoder.RemovesDeleted of the input

	Decoder *input.Decoder // to describe a changed mapping; may be nil

	// EventsTopic is the name of the input. A table must not mix the events of two inputs.
	EventsTopic string

	// KeyPartitioner is the kafka.Hasher of the producers of the input; "" is Murmur2.
	// Records in another partition are rejected.
	KeyPartitioner string

	// PlainKeys says that every event is counted in the partition of its plain delivery ID, so that an event with a quoted
	// or wrapped key has to be forwarded. The processors choose it for a table, and no configuration has it. So it is no
	// part of the hash, and never a difference.
	PlainKeys bool

	// Lacks are the rules that the table has yet to gain. It is empty in the settings of a process.
	Lacks AddedRules
}

// DefaultPartitioner is the default of --key-partitioner: that of the Java producer.
const DefaultPartitioner = "murmur2"

// DefaultSettings returns the default settings.
func DefaultSettings() *Settings {
	return &Settings{
		Lifecycle:      model.BuiltinLifecycle(),
		OrderBy:        ByEventTime,
		Lateness:       24 * time.Hour,
		AbandonAfter:   168 * time.Hour,
		MaxFuture:      10 * time.Minute,
		KeyPartitioner: DefaultPartitioner,
		RemovesDeleted: true,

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
	check(s.KeepClosed != 0 && s.KeepClosed < s.Lateness, "keep-closed: %s is shorter than allowed-lateness %s", s.KeepClosed, s.Lateness)
	check(s.KeepClosed > max(s.Lateness, s.RememberEndings), "keep-closed: %s exceeds remember-endings %s", s.KeepClosed, s.RememberEndings)
	check(s.MaxFuture < 0, "max-future: %s is negative", s.MaxFuture)
	check(s.TerminalSkew < 0, "terminal-skew: %s is negative", s.TerminalSkew)
	if !allowUnsafe {
		check(s.Lateness > 0 && s.Lateness <= s.TerminalSkew,
			"allowed-lateness: %s does not exceed terminal-skew %s (set allow-unsafe to override)", s.Lateness, s.TerminalSkew)
		check(s.Lateness > 0 && s.Lateness <= s.MaxFuture+FutureMargin,
			"allowed-lateness: %s does not exceed max-future %s + %s (set allow-unsafe to override)", s.Lateness, s.MaxFuture, FutureMargin)
	}
	seen := map[model.Dimension]bool{}
	for _, d := range s.Dimensions {
		check(d >= model.NumDimensions, "dimensions: no attribute number %d", d)
		check(seen[d], "dimensions: %s is listed twice", d)
		seen[d] = true
	}
	return errors.Join(errs...)
}

// SetDecoder sets the format and the mapping to those of d, which decodes the input.
func (s *Settings) SetDecoder(d *input.Decoder) {
	s.EventsFormat, s.Mapping, s.Decoder = d.Format(), d.Mapping(), d
	s.RemovesDeleted = d.RemovesDeleted()
}

// DecoderFor returns d as it reads the input of a table with the settings s. d must have their statuses and mapping.
func (s *Settings) DecoderFor(d *input.Decoder) *input.Decoder {
	lacks := input.Rules{DatedDeletes: !s.Has(DatedDeletes), ReplacedDocuments: !s.Has(ReplacedDocuments)}
	return d.ForTable(s.Lifecycle, s.RemovesDeleted, lacks).WithPlainKeys(s.PlainKeys)
}

// FutureMargin is how far the timestamp of a record may be ahead of the true time. The check
// of topics demands a setting of the brokers that ensures it.
const FutureMargin = time.Hour

// ParseDimensions returns the dimensions with the given names. Its error contains all unknown
// names.
func ParseDimensions(names []string) ([]model.Dimension, error) {
	var dimensions []model.Dimension
	var errs []error
	for _, name := range names {
		d, ok := model.ParseDimension(name)
		if !ok {
			errs = append(errs, fmt.Errorf("dimensions: %q is not an attribute of the native event", name))
			continue
		}
		dimensions = append(dimensions, d)
	}
	return dimensions, errors.Join(errs...)
}

// Values returns the names and values of all settings, as checkpoint rows store them. Their order is a part of
// the stored hash. The settings that a table may lack are omitted while they are empty, so that it keeps its hash.
func (s *Settings) Values() []model.Setting {
	if s.PlainKeys {
		return append(s.configuredValues(), model.Setting{Name: keysSetting, Value: "plain"})
	}
	return s.configuredValues()
}

// HasPlainKeys reports whether stored settings have [Settings.PlainKeys].
func HasPlainKeys(stored []model.Setting) bool { return ValueOf(stored, keysSetting) != "" }

const (
	keysSetting       = "keys"
	keepClosedSetting = "keep-closed"
)

// configuredValues returns the values in which the settings of a process can differ from those of a table.
func (s *Settings) configuredValues() []model.Setting {
	values := []model.Setting{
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
	marks, deletedRows := s.Lifecycle.OutcomeMarks(), ""
	if s.RemovesDeleted {
		deletedRows = "remove"
	}
	arrivalMarks, keepClosed := s.arrivalMarks(), ""
	if s.KeepsClosed() > s.Lateness {
		keepClosed = s.KeepClosed.String()
	}
	for _, v := range []model.Setting{
		{Name: "mapping", Value: s.Mapping},
		{Name: failedAttemptsSetting, Value: marks.FailedAttempts},
		{Name: protectSetting, Value: marks.Protections},
		{Name: deletedRowsSetting, Value: deletedRows},
		{Name: successfulSetting, Value: arrivalMarks.Successful},
		{Name: returnsSetting, Value: arrivalMarks.Returns},
		{Name: keepClosedSetting, Value: keepClosed},
	} {
		if v.Value != "" {
			values = append(values, v)
		}
	}
	values = append(values, s.addedRuleValues()...)
	return append(values,
		model.Setting{Name: "remember-endings", Value: s.RememberEndings.String()},
		model.Setting{Name: versionSetting, Value: version},
	)
}

// The names of the settings that follow from the profile, but are in neither of its hashes.
const (
	failedAttemptsSetting = "failed-attempts"
	protectSetting        = "protect"
	deletedRowsSetting    = "deleted-rows"
	successfulSetting     = "successful"
	returnsSetting        = "returns"
)

// Checkpoint rows store the version of the counting rules among the settings. A table of an earlier version is
// migrated; see migration.go. A table of any other version is never opened.
const (
	versionSetting = "rules"
	version        = "4"
)

// IsOfLaterRules reports whether stored settings name counting rules that this release does not know.
func IsOfLaterRules(stored []model.Setting) bool {
	named := ValueOf(stored, versionSetting)
	return named != "" && named != version && !NeedsMigration(stored)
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

// Hash returns a hash of Values, without PlainKeys.
func (s *Settings) Hash() uint64 {
	var b []byte
	for _, v := range s.configuredValues() {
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

// CheckSettings compares s with the settings in a checkpoint row. Its error is a *SettingsError.
func (s *Settings) CheckSettings(stored []model.Setting) error {
	if differences := s.differences(stored); len(differences) > 0 {
		return &SettingsError{Differences: differences}
	}
	return nil
}

// differences returns the settings whose stored value differs from that in s.
func (s *Settings) differences(stored []model.Setting) []SettingDifference {
	var differences []SettingDifference
	left := map[string]string{}
	for _, v := range stored {
		left[v.Name] = v.Value
	}
	delete(left, keysSetting)
	for _, v := range s.configuredValues() {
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
