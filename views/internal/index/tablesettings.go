package index

import (
	"slices"

	"deliverystat/counting"
	"deliverystat/model"
)

// tableSettings is the result of [Index.SettingsAt] for the settings that a table has stored.
type tableSettings struct {
	stored   []model.Setting
	settings *counting.Settings
}

// SettingsAt returns the settings with which the rows that precede a checkpoint row are read: those of the index, with
// the table's successful statuses and returns. Otherwise notifications would flap while the replicas' profiles differ.
func (x *Index) SettingsAt(checkpoint *model.CheckpointRow) *counting.Settings {
	last := x.lastSettings.Load()
	if last == nil || !slices.Equal(last.stored, checkpoint.Settings) {
		last = &tableSettings{checkpoint.Settings, x.settings.WithArrivalRulesOf(checkpoint.Settings)}
		x.lastSettings.Store(last)
	}
	return last.settings
}

// adoptArrivalRules gives a partition the settings of its table, and reports whether that has discarded its index. The index has
// the arrivals, but not the events from which they follow. It requires p.mu.
func (p *partitionIndex) adoptArrivalRules(settings *counting.Settings) (discarded bool) {
	if p.settings.SameArrivalRules(settings) {
		return false
	}
	p.closeFile()
	discarded = p.rows != nil
	p.settings, p.rows, p.newer = settings, nil, nil
	return discarded
}
