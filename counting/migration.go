package counting

import (
	"errors"
	"fmt"
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// This file migrates tables of the counting rules 1 to 3. Their rows have the current format, and their
// checkpoint rows have no endings, which the first recovery begins. So the migration of a partition only replaces the
// settings in its checkpoint row, in the transaction of an ordinary commit.

// ErrNotMigrated is returned to whatever would read or correct a table before its migration.
var ErrNotMigrated = errors.New("the table has the counting rules of an earlier release: " +
	"stop all replicas, and start the processors of this release, which migrates the table (docs/how-to/upgrade.md)")

// NeedsMigration reports whether stored settings are those of the counting rules 1 to 3. The first are not named.
func NeedsMigration(stored []model.Setting) bool {
	return len(stored) > 0 && slices.Contains([]string{"", "2", "3"}, ValueOf(stored, versionSetting))
}

// Unmigrated returns the checkpoint rows that need the migration. rows may have nil entries.
func Unmigrated(rows []*model.CheckpointRow) []*model.CheckpointRow {
	return slices.DeleteFunc(slices.Clone(rows), func(row *model.CheckpointRow) bool { return row == nil || !NeedsMigration(row.Settings) })
}

// MigrationError is returned for settings that would change a table and migrate it at once. The effect of a change
// follows from the former settings, which the checkpoint row of such a table may have only as hashes.
type MigrationError struct{ *SettingsError }

// Error implements error.
func (e *MigrationError) Error() string {
	return fmt.Sprintf("the table must be migrated with its own settings, but %s: "+
		"start with the settings and the profile of the table, and change them once all processors are ready", e.List())
}

// CheckMigration returns a *MigrationError unless s has the settings of checkpoint rows that need the migration.
func (s *Settings) CheckMigration(rows ...*model.CheckpointRow) error {
	for _, row := range rows {
		differences := slices.DeleteFunc(s.migrated().differences(row.Settings), func(d SettingDifference) bool {
			if d.Name == "mapping" && s.Decoder != nil {
				return slices.Contains(s.Decoder.FormerMappings(), d.Stored)
			}
			return d.Name == versionSetting || d.Name == "remember-endings"
		})
		if len(differences) > 0 {
			return &MigrationError{&SettingsError{Differences: differences}}
		}
	}
	return nil
}

// migrated returns s without the settings that no table has before its migration. The table gains those in an ordinary
// change of its settings, which records from which offset they apply, and chooses [Settings.PlainKeys].
func (s *Settings) migrated() *Settings {
	other := *s
	other.Lifecycle, _ = s.Lifecycle.AsStored(s.Lifecycle.FormerVersion(), model.OutcomeMarks{}) // no mark, so no error
	other.RemovesDeleted = false
	other.Lacks = AllAddedRules
	return &other
}

// Migrate returns the settings with which a partition continues after a checkpoint row that needs the migration.
//
// They keep the number of the former settings, so that the counts need not wait until all partitions are migrated.
func (s *Settings) Migrate(row *model.CheckpointRow, d *input.Decoder) (SettingsLog, error) {
	if err := s.CheckMigration(row); err != nil {
		return SettingsLog{}, err
	}
	entries, err := row.NumberedSettings()
	migrated := s.migrated()
	log := NewSettingsLog(migrated, migrated.DecoderFor(d))
	if len(entries) > 0 {
		former := entries[len(entries)-1]
		log.Last().Number, log.Last().ClosedFrom = former.Number, former.ClosedFrom
	}
	return log, err //nolint:wrapcheck // names the checkpoint row
}
