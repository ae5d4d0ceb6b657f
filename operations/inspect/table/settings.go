package table

import (
	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
)

// Phase is a range of an input partition that was processed with the same settings.
type Phase struct {
	Number   int64 // of the settings
	From     int64 // the first offset
	Settings *counting.Settings
	Decoder  *input.Decoder
}

// Phases are the phases of one partition, in the order of their offsets. The last one is the current phase.
type Phases []Phase

// PhasesOf returns the phases that a checkpoint row has recorded, at least one. settingsOf decodes the
// settings of a phase; current is true for the last phase.
//
// An earlier phase is omitted if it has no profile, or if it is from before the migration of the table. A checkpoint row
// without numbered settings has one phase from offset 0, for which settingsOf gets only the values.
func PhasesOf(
	checkpoint *model.CheckpointRow, settingsOf func(recorded *model.NumberedSettings, current bool) (*counting.Settings, *input.Decoder, error),
) (Phases, error) {
	entries, err := checkpoint.NumberedSettings()
	if err != nil {
		return nil, err
	}
	if len(entries) == 0 {
		entries = []model.NumberedSettings{{Number: 1, Values: checkpoint.Settings}}
	}
	var phases Phases
	for i := range entries {
		recorded, current := &entries[i], i == len(entries)-1
		if !current && (recorded.Profile == nil || counting.NeedsMigration(recorded.Values)) {
			continue
		}
		settings, decoder, err := settingsOf(recorded, current)
		if err != nil {
			return nil, err
		}
		phases = append(phases, Phase{Number: recorded.Number, From: recorded.From, Settings: settings, Decoder: decoder})
	}
	return phases, nil
}

// Current returns the last phase.
func (p Phases) Current() *Phase { return &p[len(p)-1] }

// Since returns the phase of an offset and all later phases. An offset before the oldest recorded
// phase counts as a part of that phase.
func (p Phases) Since(offset int64) Phases {
	for len(p) > 1 && p[1].From <= offset {
		p = p[1:]
	}
	return p
}

// Advance is [Phases.Since] for a replay. It passes each phase that begins to enter, including a phase without
// records, because a change of the settings can evict or abandon deliveries.
func (p Phases) Advance(offset int64, enter func(*Phase)) Phases {
	rest := p.Since(offset)
	for i := 1; i <= len(p)-len(rest); i++ {
		enter(&p[i])
	}
	return rest
}
