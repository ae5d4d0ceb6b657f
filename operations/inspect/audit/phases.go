package audit

import (
	"cmp"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// phasesOf returns the phases that a checkpoint row has recorded. own are the settings of that row.
func (s *Source) phasesOf(checkpoint *model.CheckpointRow, own *counting.Settings) (table.Phases, error) {
	decoder, err := s.Profiles.NewDecoder(own)
	if err != nil {
		return nil, err
	}
	return table.PhasesOf(checkpoint, func(recorded *model.NumberedSettings, current bool) (*counting.Settings, *input.Decoder, error) {
		if current { // the configured profile has the labels and synonyms
			return own, decoder, nil
		}
		return counting.SettingsOf(recorded)
	})
}

// unknownBefore returns the offset before which a replay need not agree with the table, and how the records were
// processed until then. how is "" if the replay is exact.
func unknownBefore(all table.Phases, checkpoint *model.CheckpointRow) (offset int64, how string) {
	upgradedAt := checkpoint.Position
	if from := checkpoint.Endings.CompleteFrom; from > 0 {
		upgradedAt = from - 1
	}
	switch from := checkpoint.Endings.From; {
	case upgradedAt > max(from, all[0].From):
		return upgradedAt, "by a release that evicted deliveries by other rules"
	case from > 0:
		return from, "without the current endings"
	case all[0].From > 0:
		return all[0].From, "with settings that the table no longer records"
	}
	return 0, ""
}

// translate gives an event that was decoded in one lifecycle the status that it has in the timeline of a row
// under another one.
func translate(e *model.Event, from, to *model.Lifecycle) {
	sent := cmp.Or(e.RawStatus, from.Name(e.Status))
	if e.Status, _ = to.Parse(from.Name(e.Status)); sent != to.Name(e.Status) {
		e.RawStatus = sent
	}
}

// resolveAgain gives an event of an earlier phase its status under s. It returns false if an alias has moved, because
// a row then has one status for it as its latest event, and another in its timeline.
func resolveAgain(e *model.Event, former *model.Lifecycle, s *counting.Settings) bool {
	inTimeline, _ := s.Lifecycle.Parse(former.Name(e.Status))
	e.Status = s.Lifecycle.Resolve(cmp.Or(e.RawStatus, former.Name(e.Status)))
	return inTimeline == e.Status || inTimeline == model.Unknown
}
