package counting

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// ParseSettings is the reverse of [Settings.Values], given a lifecycle that [model.Lifecycle.HasVersion] of the values.
// It returns [ErrNotMigrated] for the settings of a table that needs the migration.
func ParseSettings(stored []model.Setting, l *model.Lifecycle) (*Settings, error) {
	if NeedsMigration(stored) {
		return nil, ErrNotMigrated
	}
	marks := model.OutcomeMarks{FailedAttempts: ValueOf(stored, failedAttemptsSetting), Protections: ValueOf(stored, protectSetting)}
	l, err := l.AsStored(ValueOf(stored, "lifecycle"), marks)
	if err != nil {
		return nil, fmt.Errorf("reading settings of the table: %w", err)
	}
	s := &Settings{
		RemovesDeleted: ValueOf(stored, deletedRowsSetting) != "",
		Lacks:          lackedRules(stored),
		PlainKeys:      HasPlainKeys(stored),
		Lifecycle:      withStoredArrivalMarks(l, stored), OrderBy: Order(ValueOf(stored, "order-by")), Mapping: ValueOf(stored, "mapping"),
		EventsFormat: ValueOf(stored, "events-format"), EventsTopic: ValueOf(stored, "events-topic"), KeyPartitioner: ValueOf(stored, "key-partitioner"),
	}
	durations := map[string]*time.Duration{
		"abandon-after":    &s.AbandonAfter,
		"allowed-lateness": &s.Lateness,
		keepClosedSetting:  &s.KeepClosed,
		"max-future":       &s.MaxFuture,
		"remember-endings": &s.RememberEndings,
		"terminal-skew":    &s.TerminalSkew,
	}
	for _, v := range stored {
		if d := durations[v.Name]; d != nil {
			*d, err = time.ParseDuration(v.Value)
		} else if v.Name == "dimensions" && v.Value != "" {
			s.Dimensions, err = ParseDimensions(strings.Split(v.Value, ","))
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

// SettingsOf returns the settings that a checkpoint row has recorded, and the decoder of the input under them.
// It fails for settings of a newer release, and with [ErrNotMigrated].
func SettingsOf(recorded *model.NumberedSettings) (*Settings, *input.Decoder, error) {
	if NeedsMigration(recorded.Values) {
		return nil, nil, ErrNotMigrated
	}
	d, err := input.ParseDefinition(recorded.Profile)
	if err != nil {
		return nil, nil, fmt.Errorf("reading settings %d of the table: %w", recorded.Number, err)
	}
	s, err := ParseSettings(recorded.Values, d.Lifecycle())
	if err != nil {
		return nil, nil, err
	}
	d = s.DecoderFor(d)
	if s.Mapping != "" {
		mapping := s.Mapping
		s.SetDecoder(d)
		if s.Mapping != mapping {
			return nil, nil, fmt.Errorf("reading settings %d of the table: this release reads their profile differently", recorded.Number)
		}
	}
	s.Decoder = d
	return s, d, nil
}

// AsStored returns stored settings that have the statuses, the format and the mapping of s, and their decoder. d is that
// of s. Unlike the result of [SettingsOf], they have what the profile says and no table stores, such as the labels.
func (s *Settings) AsStored(stored []model.Setting, d *input.Decoder) (_ *Settings, _ *input.Decoder, ok bool) {
	other, err := ParseSettings(stored, s.Lifecycle)
	if err != nil || other.Mapping != s.Mapping || other.EventsFormat != s.EventsFormat {
		return nil, nil, false
	}
	other.Decoder = other.DecoderFor(d)
	return other, other.Decoder, true
}

// SettingsLog is the current settings of a partition, with the ones before.
type SettingsLog struct {
	Settings *Settings
	Decoder  *input.Decoder
	Entries  []model.NumberedSettings // never empty
}

// Last returns the entry of the current settings.
func (l *SettingsLog) Last() *model.NumberedSettings { return &l.Entries[len(l.Entries)-1] }

// NewSettingsLog returns the log of a partition of which no earlier settings are known.
func NewSettingsLog(s *Settings, d *input.Decoder) SettingsLog {
	return SettingsLog{s, d, []model.NumberedSettings{{Number: 1, Values: s.Values(), Profile: d.Definition()}}}
}

// Change returns l with further settings, which apply from the given stream time on.
func (l *SettingsLog) Change(number int64, s *Settings, d *input.Decoder, at StreamTime) SettingsLog {
	next := NewSettingsLog(s, d)
	next.Last().Number, next.Last().ClosedFrom = number, l.Last().ClosedFrom
	// The eviction watermark covers terminal events only: an abandoned delivery closes long after its last event.
	if kept := l.Settings.keepsAbandoned(); l.Settings.AbandonAfter > 0 && kept < s.KeepsClosed() && at.Watermark != model.None {
		next.Last().ClosedFrom = max(next.Last().ClosedFrom, AddDuration(at.Time, -kept))
	}
	next.Entries = append(slices.Clip(l.Entries), next.Entries...)
	return next
}

// Begin records the offset at which the last settings begin. After a rewind, they replace earlier ones from there on.
func (l *SettingsLog) Begin(offset int64) {
	l.Last().From = offset
	for i := range l.Entries {
		l.Entries[i].From = min(l.Entries[i].From, offset)
	}
}

// NumberOf returns the number under which a log last had the settings s, or 0.
func NumberOf(entries []model.NumberedSettings, s *Settings) int64 {
	for _, e := range slices.Backward(entries) {
		if s.CheckSettings(e.Values) == nil {
			return e.Number
		}
	}
	return 0
}

// NewestRow returns the checkpoint row with the highest number of settings, or nil if all rows are nil.
func NewestRow(rows []*model.CheckpointRow) (newest *model.CheckpointRow, entries []model.NumberedSettings, err error) {
	var number int64
	for _, row := range rows {
		if row == nil {
			continue
		}
		its, err := row.NumberedSettings()
		if err != nil {
			return nil, nil, err //nolint:wrapcheck // names the checkpoint row
		}
		newest = cmp.Or(newest, row)
		if len(its) > 0 && its[len(its)-1].Number > number {
			newest, entries, number = row, its, its[len(its)-1].Number
		}
	}
	return newest, entries, nil
}

// Inherit returns the stream time of a partition whose settings change from former to s.
func (s *Settings) Inherit(former *Settings, at StreamTime) StreamTime {
	at.Reach = former.Reach(at)
	if s.TerminalSkew > former.TerminalSkew || s.Lifecycle.Version() != former.Lifecycle.Version() {
		// Order times grow, and an expired ending may be deleted already.
		at.Reach = AddDuration(at.Reach, s.TerminalSkew)
	}
	return at
}

// ReadRow decodes a row into buffer, as [stored.RowBuffer.Read] does. If the lifecycle has gained the status of
// an UNKNOWN delivery since the row was written, in any spelling, the row gets that status.
func (s *Settings) ReadRow(buffer *stored.RowBuffer, value []byte) (*model.Row, error) {
	row, err := buffer.Read(s.Lifecycle, value)
	if err == nil {
		s.Lifecycle.ResolveUnknown(row)
	}
	return row, err //nolint:wrapcheck // callers name the row
}

// WindowWatermarkAt is [Settings.WindowWatermark] for the partition that has written a checkpoint row.
func (s *Settings) WindowWatermarkAt(checkpointRow *model.CheckpointRow) int64 {
	entries, _ := checkpointRow.NumberedSettings()
	if len(entries) == 0 {
		return checkpointRow.Watermark
	}
	return s.WindowWatermark(checkpointRow.Watermark, &entries[len(entries)-1])
}

// WindowWatermark returns the order time up to which a partition may lack closed deliveries.
func (s *Settings) WindowWatermark(evictionWatermark int64, current *model.NumberedSettings) int64 {
	if current.ClosedFrom == 0 {
		return evictionWatermark
	}
	return max(evictionWatermark, AddDuration(current.ClosedFrom-1, s.TerminalSkew))
}
