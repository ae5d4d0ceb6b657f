package processors

import (
	"errors"
	"slices"

	"deliverystat/codecs"
)

// outlines returns what checkpoint rows keep to explain the hashes among their settings.
func outlines(l *codecs.Lifecycle, d *codecs.Decoder) []codecs.Setting {
	all := []codecs.Setting{{Name: "lifecycle", Value: l.Outline()}, {Name: "mapping", Value: d.Outline()}}
	return slices.DeleteFunc(all, func(s codecs.Setting) bool { return s.Value == "" })
}

// described returns an entry of Progress.Described, or "".
func described(row *codecs.Progress, name string) string {
	for _, s := range row.Described {
		if s.Name == name {
			return s.Value
		}
	}
	return ""
}

// forRow is ForTable with an error that says what has changed in the profile.
func (s *Settings) forRow(row *codecs.Progress) (*Settings, error) {
	table, err := s.ForTable(row.Settings)
	if differ, ok := errors.AsType[*SettingsError](err); ok {
		differ.changes = map[string]string{}
		for _, d := range differ.Differences {
			switch version, _ := RulesOf(row.Settings); {
			case d.Name == "lifecycle":
				differ.changes[d.Name] = s.Lifecycle.ChangesSince(d.Stored, described(row, d.Name))
			case d.Name == "mapping" && s.decoder != nil:
				differ.changes[d.Name] = s.decoder.Under(version).ChangesSince(d.Stored, described(row, d.Name))
			}
		}
	}
	return table, err
}
