package counting

import "deliverystat/codecs"

// ValueOf returns the value of a setting, or "" if there is none.
func ValueOf(settings []codecs.Setting, name string) string {
	for _, s := range settings {
		if s.Name == name {
			return s.Value
		}
	}
	return ""
}

// recorded returns the current settings of a checkpoint row, or nil if this release cannot use them.
func recorded(row *codecs.Progress) *Settings {
	entries, _ := row.NumberedSettings()
	if len(entries) == 0 {
		return nil
	}
	s, _, _ := SettingsOf(&entries[len(entries)-1])
	return s
}

// LifecycleChanges describes how l differs from the lifecycle of a checkpoint row.
func LifecycleChanges(l *codecs.Lifecycle, row *codecs.Progress) string {
	if former := recorded(row); former != nil {
		return l.ChangesFrom(former.Lifecycle)
	}
	return "unknown"
}

// CheckRow is [Settings.CheckSettings] with an error that says what has changed in the profile.
func (s *Settings) CheckRow(row *codecs.Progress) error {
	err := s.CheckSettings(row.Settings)
	if err == nil {
		return nil
	}
	if former := recorded(row); former != nil {
		return s.ChangeFrom(former).SettingsError
	}
	return err
}
