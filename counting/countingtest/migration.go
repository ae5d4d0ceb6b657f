package countingtest

import (
	"slices"
	"strconv"

	"deliverystat/counting"
	"deliverystat/model"
)

// WithoutOutcomeSettings returns settings as a table stores them that has no failed attempts and no protections,
// and that keeps the delivery of a deleted row. Such a table has none of the added rules either.
func WithoutOutcomeSettings(values []model.Setting) []model.Setting {
	return without(values, append(counting.AddedRuleNames(), "failed-attempts", "protect", "deleted-rows", "successful", "returns")...)
}

func without(values []model.Setting, names ...string) []model.Setting {
	return slices.DeleteFunc(slices.Clone(values), func(s model.Setting) bool { return slices.Contains(names, s.Name) })
}

// FormerValues returns settings as a table of the semantics version 1, 2 or 3 stores them.
func FormerValues(values []model.Setting, version int) []model.Setting {
	values = without(WithoutOutcomeSettings(values), "rules", "remember-endings")
	if version > 1 {
		values = append(values, model.Setting{Name: "rules", Value: strconv.Itoa(version)})
	}
	return values
}

// Unmigrate makes a checkpoint row one of the semantics version 1, 2 or 3. Only the last has numbered settings.
func Unmigrate(row *model.CheckpointRow, version int) error {
	if row.Endings = (model.Endings{}); version < 3 {
		row.SettingsLog = ""
	}
	return editSettings(row, func(values []model.Setting) []model.Setting { return FormerValues(values, version) })
}

// DropSettings removes settings from a checkpoint row and from its numbered settings.
func DropSettings(row *model.CheckpointRow, names ...string) error {
	return editSettings(row, func(values []model.Setting) []model.Setting { return without(values, names...) })
}

// DropAddedRules gives a checkpoint row the settings of release 0.11.0.
func DropAddedRules(row *model.CheckpointRow) error {
	return DropSettings(row, append(counting.AddedRuleNames(), "successful", "returns", "keys")...)
}

func editSettings(row *model.CheckpointRow, edit func([]model.Setting) []model.Setting) error {
	entries, err := row.NumberedSettings()
	if err != nil {
		return err //nolint:wrapcheck // names the checkpoint row
	}
	row.Settings = edit(row.Settings)
	for i := range entries {
		entries[i].Values = edit(entries[i].Values)
	}
	if len(entries) > 0 {
		row.SettingsLog = model.NewSettingsLog(entries)
	}
	return nil
}
