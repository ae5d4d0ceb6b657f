package processors

import (
	"cmp"
	"errors"
	"slices"
	"sync"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

// tableSettings are the settings with which a partition runs during one assignment.
type tableSettings struct {
	counting.SettingsLog
	former  *counting.Settings // nil unless the recovery has changed them
	changed bool               // also if the former ones are known only by their values
}

// settingsFor returns the settings for a partition with the given checkpoint row, which may be nil.
func (d *deliveryState) settingsFor(row *model.CheckpointRow) (t tableSettings, err error) {
	cfg := d.cfg
	switch {
	case row == nil:
		return tableSettings{SettingsLog: counting.NewSettingsLog(cfg.ownSettings(d.mayHavePlainKeys()))}, nil
	case counting.NeedsMigration(row.Settings):
		migrated, err := cfg.Settings.Migrate(row, cfg.Decoder)
		if err != nil {
			return t, exactlyonce.Permanent(err)
		}
		d.log.Info("migrating the partition to the current counting rules", "offset", row.Next)
		return tableSettings{SettingsLog: migrated, changed: true}, nil
	}
	current, err := cfg.recordedSettings(row)
	if err != nil {
		if _, differ := errors.AsType[*counting.SettingsError](err); !differ || counting.IsOfLaterRules(row.Settings) || !cfg.AcceptNewMeaning {
			return t, exactlyonce.Permanent(err)
		}
		d.log.Warn("accepted a table that was written with different settings", "err", err)
		plainKeys := counting.HasPlainKeys(row.Settings) && cfg.Topics.OwnsInput()
		t = tableSettings{SettingsLog: counting.NewSettingsLog(cfg.ownSettings(plainKeys)), changed: true}
		t.Last().Number = 2
		t.Entries = slices.Insert(t.Entries, 0, model.NumberedSettings{Number: 1, Values: row.Settings})
		return t, nil
	}
	number, next, decoder, err := d.nextSettings(&current, row)
	if next == nil || err != nil {
		return tableSettings{SettingsLog: current}, err
	}
	d.log.Info("changed the settings of the partition", "number", number, "offset", row.Next, "changes", next.ChangeFrom(current.Settings).List())
	return tableSettings{SettingsLog: current.Change(number, next, decoder, counting.StreamTimeOf(row)), former: current.Settings, changed: true}, nil
}

// nextSettings returns the settings to which a partition changes in this recovery, or nil.
func (d *deliveryState) nextSettings(current *counting.SettingsLog, row *model.CheckpointRow) (number int64, _ *counting.Settings, _ *input.Decoder, _ error) {
	cfg, r, state := d.cfg, d.cfg.Rollout, d.cfg.stateOf(current)
	own := cfg.Settings
	changeToOwn := func(number int64, placedByID bool) (int64, *counting.Settings, *input.Decoder, error) {
		s, decoder := cfg.ownSettings(d.plainKeysAfter(current.Settings, placedByID))
		return number, s, decoder, nil
	}
	switch {
	case state.Pending && (r == nil || !own.SameInput(current.Settings)): // all other processors were stopped
		return changeToOwn(state.Number+1, false)
	case r == nil:
		if err := own.CheckRow(row); err != nil {
			return 0, nil, nil, exactlyonce.Permanent(err)
		}
		return 0, nil, nil, nil
	}
	switch sole, err := cfg.sole.decide(d.assignment.AllTables, cfg.soleChange); {
	case err != nil:
		return 0, nil, nil, err
	case sole.number > 0:
		return changeToOwn(sole.number, sole.placedByID)
	}
	switch agreed, first := r.planned(); {
	case row.Deferred: // whether a row is evicted or abandoned is derived, so that must be written first
	case d.assignment.Partition == 0:
		if agreed.hash != 0 && agreed.hash == state.Proposed && agreed.over == state.Number {
			return changeToOwn(agreed.number, agreed.placedByID)
		}
	case first != nil && follows(current.Settings, state.Number, first):
		s, decoder, err := cfg.settingsOf(first)
		if err != nil {
			return 0, nil, nil, exactlyonce.Permanent(err)
		}
		return max(first.Number, state.Number+1), s, decoder, nil
	}
	return 0, nil, nil, nil
}

// soleDecision is the result of soleChange for the partitions that were last assigned together. That reads the
// checkpoint rows of all, so a call for each would make the recovery quadratic.
type soleDecision struct {
	mu     sync.Mutex
	first  *exactlyonce.Table // identifies the assignment
	change agreement
	err    error
}

// decide calls change once for each value of [exactlyonce.Assignment.AllTables].
func (s *soleDecision) decide(tables []exactlyonce.Table, change func([]exactlyonce.Table) (agreement, error)) (agreement, error) {
	if len(tables) == 0 {
		return agreement{}, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.first != &tables[0] {
		s.first = &tables[0]
		s.change, s.err = change(tables)
	}
	return s.change, s.err
}

// soleChange returns how a process that owns all partitions changes them at once. The number is 0 if it does not. It needs
// no other process, and its operator expects that no further record is read with the earlier settings.
func (c *LatestDeliveryConfig) soleChange(tables []exactlyonce.Table) (none agreement, err error) {
	rows := make([]*model.CheckpointRow, len(tables))
	for p, table := range tables {
		if rows[p], err = readCheckpointRow(table); err != nil {
			return none, err
		}
	}
	newest, _, err := counting.NewestRow(rows)
	if newest == nil {
		return none, err
	}
	current, err := c.recordedSettings(newest)
	if err != nil {
		return none, nil //nolint:nilerr // the recovery of that partition handles it
	}
	if !c.stateOf(&current).Pending || slices.ContainsFunc(rows, func(row *model.CheckpointRow) bool { return row != nil && row.Deferred }) {
		return none, nil
	}
	return agreement{number: current.Last().Number + 1, placedByID: !slices.ContainsFunc(rows, mayHaveWrappedKeys)}, nil
}

// stateOf returns what the tallies of a partition say about its settings and those of the process.
func (c *LatestDeliveryConfig) stateOf(current *counting.SettingsLog) model.PartitionSettings {
	state := model.PartitionSettings{Number: current.Last().Number, Dimensions: current.Settings.DimensionNames(), PlainKeys: current.Settings.PlainKeys}
	if differs := c.Settings.Hash() != current.Settings.Hash(); !differs || c.mayChange(current) {
		state.Proposed, state.Pending = c.Settings.Hash(), differs
	}
	return state
}

// recordedSettings returns the settings in a checkpoint row. It returns a *SettingsError if this release cannot use them.
func (c *LatestDeliveryConfig) recordedSettings(row *model.CheckpointRow) (counting.SettingsLog, error) {
	entries, err := row.NumberedSettings()
	if err != nil {
		return counting.SettingsLog{}, err //nolint:wrapcheck // names the checkpoint row
	}
	if len(entries) == 0 {
		return counting.NewSettingsLog(c.Settings, c.Decoder), c.Settings.CheckSettings(row.Settings)
	}
	s, decoder, err := c.settingsOf(&entries[len(entries)-1])
	if err != nil {
		return counting.SettingsLog{}, cmp.Or(c.Settings.CheckSettings(row.Settings), err)
	}
	return counting.SettingsLog{Settings: s, Decoder: decoder, Entries: entries}, nil
}

// settingsOf is [counting.SettingsOf], but prefers the profile of the process, which has labels and synonyms.
func (c *LatestDeliveryConfig) settingsOf(recorded *model.NumberedSettings) (*counting.Settings, *input.Decoder, error) {
	if c.Settings.CheckSettings(recorded.Values) == nil {
		s, decoder := c.ownSettings(counting.HasPlainKeys(recorded.Values))
		return s, decoder, nil
	}
	if s, decoder, ok := c.Settings.AsStored(recorded.Values, c.Decoder); ok {
		return s, decoder, nil
	}
	return counting.SettingsOf(recorded)
}

// mayChange reports whether the process may change a partition to its settings.
func (c *LatestDeliveryConfig) mayChange(current *counting.SettingsLog) bool {
	if c.Rollout == nil {
		return c.AcceptNewMeaning
	}
	earlier := counting.NumberOf(current.Entries, c.Settings)
	if earlier >= max(1, c.Rollout.started) && earlier < current.Last().Number {
		return false // they were replaced while this process ran
	}
	return c.AcceptNewMeaning || earlier == 0 && c.Settings.ChangeFrom(current.Settings).Addition
}
