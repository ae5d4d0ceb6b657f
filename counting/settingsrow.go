package counting

import (
	"deliverystat/codecs/input"
	"deliverystat/model"
)

// ValueOf returns the value of a setting, or "" if there is none.
func ValueOf(settings []model.Setting, name string) string {
	for _, s := range settings {
		if s.Name == name {
			return s.Value
		}
	}
	return ""
}

// recorded returns the current settings of a checkpoint row, or nil if this release cannot use them.
func recorded(row *model.CheckpointRow) *Settings {
	entries, _ := row.NumberedSettings()
	if len(entries) == 0 {
		return nil
	}
	s, _, _ := SettingsOf(&entries[len(entries)-1])
	return s
}

// RecordedDecoder returns the decoder of the input under the current settings of a checkpoint row. It needs no profile
// of the caller. It returns nil if the row is nil, or if this release cannot use its settings.
func RecordedDecoder(row *model.CheckpointRow) *input.Decoder {
	if row == nil {
		return nil
	}
	if s := recorded(row); s != nil {
		return s.Decoder
	}
	return nil
}

// LifecycleChanges describes how l differs from the lifecycle of a checkpoint row.
func LifecycleChanges(l *model.Lifecycle, row *model.CheckpointRow) string {
	if former := recorded(row); former != nil {
		return l.ChangesFrom(former.Lifecycle)
	}
	return "unknown"
}

// CheckRow is [Settings.CheckSettings] with an error that says what has changed in the profile.
func (s *Settings) CheckRow(row *model.CheckpointRow) error {
	err := s.CheckSettings(row.Settings)
	if err == nil {
		return nil
	}
	if former := recorded(row); former != nil {
		return s.ChangeFrom(former).SettingsError
	}
	return err
}
