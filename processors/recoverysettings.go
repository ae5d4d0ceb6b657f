package processors

import (
	"errors"
	"slices"

	"deliverystat/codecs"
	"deliverystat/processors/exactlyonce"
)

// tableSettings are the settings with which a partition runs during one assignment.
type tableSettings struct {
	settingsLog
	former  *Settings // nil unless the recovery has changed them
	changed bool      // also if the former ones are known only by their values
}

// settingsFor returns the settings for a partition with the given checkpoint row, which may be nil.
func (d *deliveryState) settingsFor(row *codecs.Progress) (t tableSettings, err error) {
	cfg := d.cfg
	if row == nil {
		return tableSettings{settingsLog: newSettingsLog(cfg.Settings, cfg.Decoder)}, nil
	}
	current, err := cfg.recordedSettings(row)
	if err != nil {
		if _, differ := errors.AsType[*SettingsError](err); !differ || !cfg.AcceptNewMeaning {
			return t, exactlyonce.Permanent(err)
		}
		d.log.Warn("accepted a table that was written with different settings", "err", err)
		version, known := RulesOf(row.Settings)
		if !known {
			version = codecs.Rules1
		}
		t = tableSettings{settingsLog: newSettingsLog(cfg.target(version), cfg.Decoder), changed: true}
		t.last().Number = 2
		t.entries = slices.Insert(t.entries, 0, codecs.NumberedSettings{Number: 1, Values: row.Settings})
		return t, nil
	}
	number, next, decoder, err := d.nextSettings(&current, row)
	if next == nil || err != nil {
		return tableSettings{settingsLog: current}, err
	}
	d.log.Info("changed the settings of the partition", "number", number, "offset", row.Next, "changes", next.changeFrom(current.settings).list())
	return tableSettings{settingsLog: current.change(number, next, decoder, StreamTimeOf(row)), former: current.settings, changed: true}, nil
}

// nextSettings returns the settings to which a partition changes in this recovery, or nil.
func (d *deliveryState) nextSettings(current *settingsLog, row *codecs.Progress) (number int64, _ *Settings, _ *codecs.Decoder, _ error) {
	cfg, r, state := d.cfg, d.cfg.Rollout, d.cfg.stateOf(current)
	own := cfg.target(current.settings.semanticsVersion())
	switch {
	case state.Pending && (r == nil || !own.sameInput(current.settings)): // all other processors were stopped
		return state.Number + 1, own, cfg.Decoder, nil
	case r == nil:
		if _, err := cfg.Settings.forRow(row); err != nil {
			return 0, nil, nil, exactlyonce.Permanent(err)
		}
		return 0, nil, nil, nil
	}
	if number, err := cfg.soleChange(d.assignment.AllTables); number > 0 || err != nil {
		return number, own, cfg.Decoder, err
	}
	switch agreed, first := r.planned(); {
	case row.Deferred: // whether a row is evicted or abandoned is derived, so that must be written first
	case d.assignment.Partition == 0:
		if agreed.hash != 0 && agreed.hash == state.Proposed && agreed.over == state.Number {
			return agreed.number, own, cfg.Decoder, nil
		}
	case first != nil && follows(current.settings, state.Number, first):
		s, decoder, err := cfg.settingsOf(first)
		if err != nil {
			return 0, nil, nil, exactlyonce.Permanent(err)
		}
		return max(first.Number, state.Number+1), s.Under(max(s.semanticsVersion(), current.settings.semanticsVersion())), decoder, nil
	}
	return 0, nil, nil, nil
}

// soleChange returns the number under which a process that owns all partitions changes them at once, or 0. It needs
// no agreement, and its operator expects that no further record is read with the earlier settings.
func (c *LatestDeliveryConfig) soleChange(tables []exactlyonce.Table) (number int64, err error) {
	rows := make([]*codecs.Progress, len(tables))
	for p, table := range tables {
		if rows[p], err = readCheckpointRow(table); err != nil {
			return 0, err
		}
	}
	newest, _, err := newestRow(rows)
	if newest == nil {
		return 0, err
	}
	current, err := c.recordedSettings(newest)
	if err != nil {
		return 0, nil //nolint:nilerr // the recovery of that partition handles it
	}
	if !c.stateOf(&current).Pending || slices.ContainsFunc(rows, func(row *codecs.Progress) bool { return row != nil && row.Deferred }) {
		return 0, nil
	}
	return current.last().Number + 1, nil
}

// stateOf returns what the tallies of a partition say about its settings and those of the process.
func (c *LatestDeliveryConfig) stateOf(current *settingsLog) codecs.PartitionSettings {
	state := codecs.PartitionSettings{Number: current.last().Number, Dimensions: current.settings.dimensionNames()}
	target := c.target(current.settings.semanticsVersion())
	if differs := target.Hash() != current.settings.Hash(); !differs || c.mayChange(current, target) {
		state.Proposed, state.Pending = c.Settings.Hash(), differs
	}
	return state
}

// recordedSettings returns the settings in a checkpoint row. Older releases have recorded only hashes of the
// profile, so for their rows it returns a *SettingsError unless the process has the same settings.
func (c *LatestDeliveryConfig) recordedSettings(row *codecs.Progress) (settingsLog, error) {
	entries, err := row.NumberedSettings()
	if err != nil {
		return settingsLog{}, err //nolint:wrapcheck // names the checkpoint row
	}
	own, differ := c.Settings.forRow(row)
	if len(entries) == 0 {
		if differ != nil {
			return settingsLog{}, differ
		}
		return newSettingsLog(own, c.Decoder), nil
	}
	s, decoder, err := c.settingsOf(&entries[len(entries)-1])
	if err != nil {
		return settingsLog{}, differ // they are those of a newer release
	}
	return settingsLog{s, decoder, entries}, nil
}

// settingsOf is [SettingsOf], but prefers the equal settings of the process, which have its labels and synonyms.
func (c *LatestDeliveryConfig) settingsOf(recorded *codecs.NumberedSettings) (*Settings, *codecs.Decoder, error) {
	if own, err := c.Settings.ForTable(recorded.Values); err == nil {
		return own, c.Decoder.Under(own.semanticsVersion()), nil
	}
	return SettingsOf(recorded)
}

// target returns the settings of the process for a partition of the given semantics version, which never decreases.
func (c *LatestDeliveryConfig) target(version codecs.Rules) *Settings {
	if c.AcceptNewMeaning {
		version = max(version, c.Settings.semanticsVersion())
	}
	return c.Settings.Under(version)
}

// mayChange reports whether the process may change a partition to its settings, target.
func (c *LatestDeliveryConfig) mayChange(current *settingsLog, target *Settings) bool {
	if c.Rollout == nil {
		return c.AcceptNewMeaning
	}
	earlier := numberOf(current.entries, target)
	if earlier >= max(1, c.Rollout.started) && earlier < current.last().Number {
		return false // they were replaced while this process ran
	}
	return c.AcceptNewMeaning || earlier == 0 && target.changeFrom(current.settings).Addition
}
