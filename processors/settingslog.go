package processors

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
)

// ParseSettings is the reverse of [Settings.Values], given the lifecycle whose version is among the values.
func ParseSettings(stored []codecs.Setting, l *codecs.Lifecycle) (*Settings, error) {
	s := &Settings{Lifecycle: l}
	if version, known := RulesOf(stored); known {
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
			s.OrderBy = Order(v.Value)
		case "dimensions":
			if v.Value != "" {
				s.Dimensions, err = ParseDimensions(strings.Split(v.Value, ","))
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

// SettingsOf returns the settings that a checkpoint row has recorded, and the decoder of the input under them.
// It fails for settings of a newer release.
func SettingsOf(recorded *codecs.NumberedSettings) (*Settings, *codecs.Decoder, error) {
	d, err := codecs.ParseDefinition(recorded.Profile)
	if err != nil {
		return nil, nil, fmt.Errorf("reading settings %d of the table: %w", recorded.Number, err)
	}
	s, err := ParseSettings(recorded.Values, d.Lifecycle())
	if err != nil {
		return nil, nil, err
	}
	if s.Mapping != "" {
		mapping := s.Mapping
		if s.SetDecoder(d); s.Mapping != mapping {
			return nil, nil, fmt.Errorf("reading settings %d of the table: this release reads their profile differently", recorded.Number)
		}
	}
	s.decoder = d
	return s, d.Under(s.semanticsVersion()), nil
}

// settingsLog is the current settings of a partition, with the ones before.
type settingsLog struct {
	settings *Settings
	decoder  *codecs.Decoder
	entries  []codecs.NumberedSettings // never empty
}

func (l *settingsLog) last() *codecs.NumberedSettings { return &l.entries[len(l.entries)-1] }

// newSettingsLog returns the log of a partition of which no earlier settings are known.
func newSettingsLog(s *Settings, d *codecs.Decoder) settingsLog {
	return settingsLog{s, d.Under(s.semanticsVersion()), []codecs.NumberedSettings{{Number: 1, Values: s.Values(), Profile: d.Definition()}}}
}

// change returns l with further settings, which apply from the given stream time on.
func (l *settingsLog) change(number int64, s *Settings, d *codecs.Decoder, at StreamTime) settingsLog {
	next := newSettingsLog(s, d)
	next.last().Number, next.last().ClosedFrom = number, l.last().ClosedFrom
	// The eviction watermark covers terminal events only: an abandoned delivery closes long after its last event.
	if kept := l.settings.keepsAbandoned(); l.settings.AbandonAfter > 0 && kept < s.Lateness && at.Horizon != codecs.None {
		next.last().ClosedFrom = max(next.last().ClosedFrom, addDuration(at.Clock, -kept))
	}
	next.entries = append(slices.Clip(l.entries), next.entries...)
	return next
}

// begin records the offset at which the last settings begin. After a rewind, they replace earlier ones from there on.
func (l *settingsLog) begin(offset int64) {
	l.last().From = offset
	for i := range l.entries {
		l.entries[i].From = min(l.entries[i].From, offset)
	}
}

// numberOf returns the number under which a log last had the settings s in any semantics version, or 0.
func numberOf(entries []codecs.NumberedSettings, s *Settings) int64 {
	for _, e := range slices.Backward(entries) {
		if s.CheckSettings(e.Values) == nil {
			return e.Number
		}
	}
	return 0
}

// newestRow returns the checkpoint row with the highest number of settings, or nil if all rows are nil.
func newestRow(rows []*codecs.Progress) (newest *codecs.Progress, entries []codecs.NumberedSettings, err error) {
	var number int64
	for _, row := range rows {
		if row == nil {
			continue
		}
		its, err := row.NumberedSettings()
		if err != nil {
			return nil, nil, err //nolint:wrapcheck // names the checkpoint row
		}
		if newest = cmp.Or(newest, row); len(its) > 0 && its[len(its)-1].Number > number {
			newest, entries, number = row, its, its[len(its)-1].Number
		}
	}
	return newest, entries, nil
}

// inherit returns the stream time of a partition whose settings change from former to s.
func (s *Settings) inherit(former *Settings, at StreamTime) StreamTime {
	if at.Reach = former.reach(at); at.EndingsUntil != codecs.None { // endings now affect later events
		at.EndingsUntil = addDuration(at.EndingsUntil, max(0, s.Lateness-former.Lateness)+max(0, s.TerminalSkew-former.TerminalSkew))
	}
	if former.HasEndings() && (s.TerminalSkew > former.TerminalSkew || s.Lifecycle.Version() != former.Lifecycle.Version()) {
		at.Reach = addDuration(at.Reach, s.TerminalSkew) // order times grow, and an expired ending may be deleted already
	}
	return at
}

// ReadRow decodes a row into buffer, as [codecs.RowBuffer.Read] does. If the lifecycle has gained the status of
// an UNKNOWN delivery since the row was written, in any spelling, the row gets that status.
func (s *Settings) ReadRow(buffer *codecs.RowBuffer, value []byte) (*codecs.Row, error) {
	row, err := buffer.Read(s.Lifecycle, value)
	if err == nil {
		s.Lifecycle.ResolveUnknown(row, s.semanticsVersion())
	}
	return row, err //nolint:wrapcheck // callers name the row
}

// WindowWatermark returns the order time up to which a partition may lack closed deliveries, as its tallies report it.
func (s *Settings) WindowWatermark(checkpointRow *codecs.Progress) int64 {
	entries, _ := checkpointRow.NumberedSettings() // an older release has written none
	if len(entries) == 0 {
		return checkpointRow.Horizon
	}
	return s.windowWatermark(checkpointRow.Horizon, &entries[len(entries)-1])
}

func (s *Settings) windowWatermark(evictionWatermark int64, current *codecs.NumberedSettings) int64 {
	if current.ClosedFrom == 0 {
		return evictionWatermark
	}
	return max(evictionWatermark, addDuration(current.ClosedFrom-1, s.TerminalSkew))
}
