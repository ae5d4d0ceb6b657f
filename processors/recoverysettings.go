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
	former   *Settings // nil unless the recovery has changed them
	changed  bool      // also if the former ones are unknown
	proposed *Settings // those of the process, if it may change to them; else nil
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
		return tableSettings{settingsLog: newSettingsLog(cfg.target(version), cfg.Decoder), changed: true}, nil
	}
	t = tableSettings{settingsLog: current, proposed: cfg.proposal(&current)}
	if cfg.Rollout == nil && t.proposed == nil { // no other process can have changed them
		if _, err := cfg.Settings.forRow(row); err != nil {
			return t, exactlyonce.Permanent(err)
		}
	}
	number, next, decoder, err := d.nextSettings(&t, row)
	if next == nil || err != nil {
		return t, err
	}
	d.log.Info("changed the settings of the partition", "number", number, "offset", row.Next, "changes", next.changeFrom(current.settings).list())
	t = tableSettings{settingsLog: current.change(number, next, decoder, StreamTimeOf(row)), former: current.settings, changed: true}
	t.proposed = cfg.proposal(&t.settingsLog)
	return t, nil
}

// nextSettings returns the settings to which a partition changes in this recovery, or nil.
func (d *deliveryState) nextSettings(t *tableSettings, row *codecs.Progress) (number int64, _ *Settings, _ *codecs.Decoder, _ error) {
	cfg, r, state := d.cfg, d.cfg.Rollout, t.state(false)
	if r == nil {
		return state.Number + 1, t.proposed, cfg.Decoder, nil
	}
	if number, err := cfg.soleChange(d.assignment.AllTables); number > 0 || err != nil {
		return number, cfg.target(t.settings.semanticsVersion()), cfg.Decoder, err
	}
	if row.Deferred { // whether a row is evicted or abandoned is derived, so that must be written first
		return 0, nil, nil, nil
	}
	agreed, first := r.planned()
	if d.assignment.Partition == 0 {
		if agreed.hash == 0 || agreed.hash != state.Proposed || agreed.over != state.Number {
			return 0, nil, nil, nil
		}
		return agreed.number, t.proposed, cfg.Decoder, nil
	}
	if first == nil {
		return 0, nil, nil, nil
	}
	s, decoder, err := cfg.settingsOf(first)
	if err != nil {
		return 0, nil, nil, exactlyonce.Permanent(err)
	}
	if !follows(state, first.Number, s.Hash()) {
		return 0, nil, nil, nil
	}
	if version := t.settings.semanticsVersion(); version > s.semanticsVersion() {
		s = s.Under(version)
	}
	return max(first.Number, state.Number+1), s, decoder, nil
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
	deferred := slices.ContainsFunc(rows, func(row *codecs.Progress) bool { return row != nil && row.Deferred })
	if target := c.proposal(&current); target == nil || deferred && target.sameInput(current.settings) {
		return 0, nil
	}
	return current.last().Number + 1, nil
}

// state returns what a tally says about t.
func (t *tableSettings) state(deferred bool) codecs.PartitionSettings {
	state := codecs.PartitionSettings{Number: t.last().Number, Dimensions: t.settings.dimensionNames(), Deferred: deferred}
	if t.proposed != nil {
		state.Proposed = t.proposed.Hash()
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

// proposal returns the settings to which the process would change a partition, or nil.
func (c *LatestDeliveryConfig) proposal(current *settingsLog) *Settings {
	target := c.target(current.settings.semanticsVersion())
	if target.Hash() == current.settings.Hash() {
		return nil
	}
	earlier := numberOf(current.entries, target)
	switch {
	case c.Rollout != nil && earlier >= max(1, c.Rollout.started) && earlier < current.last().Number:
		return nil // they were replaced while this process ran
	case c.AcceptNewMeaning, c.Rollout != nil && earlier == 0 && target.changeFrom(current.settings).Addition:
		return target
	}
	return nil
}
