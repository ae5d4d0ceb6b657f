package audit

import (
	"cmp"
	"slices"

	"deliverystat/codecs"
	"deliverystat/processors"
)

// phase is a range of a partition that was processed with the same settings.
type phase struct {
	number, from int64
	settings     *processors.Settings
	decoder      *codecs.Decoder
}

// schedule has the phases of a partition that a replay has not left yet; never none.
type schedule []phase

// scheduleOf returns the phases that a checkpoint row has recorded. current are its own settings.
func (s *Source) scheduleOf(checkpoint *codecs.Progress, current *processors.Settings) (schedule, error) {
	decoder, err := s.Profiles.NewDecoder(current)
	if err != nil {
		return nil, err
	}
	entries, err := checkpoint.NumberedSettings()
	if err != nil || len(entries) == 0 {
		return schedule{{1, 0, current, decoder}}, err //nolint:wrapcheck // names the checkpoint row
	}
	var all schedule
	for i := range entries {
		if entries[i].Profile == nil {
			continue
		}
		p := phase{entries[i].Number, entries[i].From, current, decoder}
		if i < len(entries)-1 {
			if p.settings, p.decoder, err = processors.SettingsOf(&entries[i]); err != nil {
				return nil, err
			}
		}
		all = append(all, p)
	}
	return all, nil
}

// advance moves on to the phase of an offset, and passes each phase that begins to enter.
func (all *schedule) advance(offset int64, enter func(*phase)) {
	for len(*all) > 1 && (*all)[1].from <= offset {
		*all = (*all)[1:]
		enter(&(*all)[0])
	}
}

// unknownBefore returns the offset before which a replay need not agree with the table, and how the records were
// processed until then. how is "" if the replay is exact.
func (all *schedule) unknownBefore(checkpoint *codecs.Progress) (offset int64, how string) {
	first := slices.IndexFunc(*all, func(p phase) bool { return p.settings.HasEndings() })
	switch from := checkpoint.Endings.From; {
	case from > 0 && (first < 1 || (*all)[first].from != from):
		return from, "without the current endings"
	case (*all)[0].from > 0:
		return (*all)[0].from, "with settings that the table no longer records"
	}
	return 0, ""
}

// translate gives an event that was decoded in one lifecycle the status that it has in the timeline of a row
// under another one.
func translate(e *codecs.Event, from, to *codecs.Lifecycle) {
	sent := cmp.Or(e.RawStatus, from.Name(e.Status))
	if e.Status, _ = to.Parse(from.Name(e.Status)); sent != to.Name(e.Status) {
		e.RawStatus = sent
	}
}

// resolveAgain gives an event of an earlier phase its status under s. It returns false if an alias has moved, because
// a row then has one status for it as its latest event, and another in its timeline.
func resolveAgain(e *codecs.Event, former *codecs.Lifecycle, s *processors.Settings) bool {
	inTimeline, _ := s.Lifecycle.Parse(former.Name(e.Status))
	e.Status = s.Lifecycle.Resolve(cmp.Or(e.RawStatus, former.Name(e.Status)), s.Rules)
	return inTimeline == e.Status || inTimeline == codecs.Unknown
}
