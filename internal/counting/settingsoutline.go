package counting

import (
	"errors"

	"deliverystat/codecs"
)

// ValueOf returns the value of a setting, or "" if there is none.
func ValueOf(settings []codecs.Setting, name string) string {
	for _, s := range settings {
		if s.Name == name {
			return s.Value
		}
	}
	return ""
}

// recorded returns the current settings of a checkpoint row, or nil if another release has written it.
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
	return l.ChangesSince(ValueOf(row.Settings, "lifecycle"), ValueOf(row.Described, "lifecycle"))
}

// ForRow is ForTable with an error that says what has changed in the profile.
func (s *Settings) ForRow(row *codecs.Progress) (*Settings, error) {
	table, err := s.ForTable(row.Settings)
	differ, ok := errors.AsType[*SettingsError](err)
	if !ok {
		return table, err
	}
	if former := recorded(row); former != nil {
		return nil, s.Under(former.Version()).ChangeFrom(former).SettingsError
	}
	differ.changes = map[string]string{}
	for _, d := range differ.Differences {
		switch version, _ := RulesOf(row.Settings); {
		case d.Name == "lifecycle":
			differ.changes[d.Name] = LifecycleChanges(s.Lifecycle, row)
		case d.Name == "mapping" && s.Decoder != nil:
			differ.changes[d.Name] = s.Decoder.Under(version).ChangesSince(d.Stored, ValueOf(row.Described, d.Name))
		}
	}
	return nil, differ
}
