package index

import (
	"slices"

	"deliverystat/counting"
	"deliverystat/model"
)

// judging is the result of [Index.SettingsAt] for the settings that a table has stored.
type judging struct {
	stored   []model.Setting
	settings *counting.Settings
}

// SettingsAt returns the settings with which the rows that precede a checkpoint row are read: those of the index, with
// the table's successful statuses and returns. Otherwise notifications would flap while the replicas' profiles differ.
func (x *Index) SettingsAt(checkpoint *model.CheckpointRow) *counting.Settings {
	last := x.lastJudging.Load()
	if last == nil || !slices.Equal(last.stored, checkpoint.Settings) {
		last = &judging{checkpoint.Settings, x.settings.JudgingAs(checkpoint.Settings)}
		x.lastJudging.Store(last)
	}
	return last.settings
}

// judgeAs gives a partition the settings of its table, and reports whether that has discarded its index. The index has
// the arrivals, but not the events from which they follow. It requires p.mu.
func (p *partitionIndex) judgeAs(settings *counting.Settings) (discarded bool) {
	if p.settings.JudgesLike(settings) {
		return false
	}
	p.closeFile()
	discarded = p.rows != nil
	p.settings, p.rows, p.newer = settings, nil, nil
	return discarded
}
