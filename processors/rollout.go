package processors

import (
	"slices"
	"sync"

	"deliverystat/counting"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// Rollout changes the settings of a table while its processors restart one by one.
//
// A partition is always processed with the settings in its checkpoint row, whatever its owner was started with.
// The owner only proposes its own, in its tallies. Once the owners of all partitions propose the same, partition 0
// changes to them under the next number, and the others copy them from its checkpoint row. So a rollout that
// is abandoned changes nothing, and the transactions of one partition put all changes in one order.
//
// Settings change only in a recovery, which derives the counts from the rows anyway.
type Rollout struct {
	started int64 // the number of the table's settings when the process started

	mu     sync.Mutex
	owned  map[int32]ownedSettings // as of the last recovery of each partition in this process
	agreed agreement
	first  *model.NumberedSettings // of partition 0, while it differs from a partition of this process

	firstHash uint64 // of the settings in first; used only by Plan
}

type ownedSettings struct {
	settings *counting.Settings
	state    model.PartitionSettings
	changed  int64 // the position at which the recovery has found another profile; -1 if it has not
}

// warns reports whether the counts of a partition have the warning about a changed profile, if they need it. A later
// position has it too, unless reread has ended it since.
func (o *ownedSettings) warns(counted *model.PartitionCounts) bool {
	return o.changed < 0 || counted.Position > o.changed ||
		slices.ContainsFunc(counted.Incidents, func(in model.Incident) bool { return in.Cause == warnings.CauseProfileChanged })
}

// agreement is a proposal that the owners of all partitions have made.
type agreement struct {
	hash         uint64
	over, number int64 // of partition 0, before and after the change
	placedByID   bool  // no partition has a row with a wrapped key
}

// NewRollout returns the rollout of a process that has found these checkpoint rows at its start.
func NewRollout(rows []*model.CheckpointRow) (*Rollout, error) {
	r := &Rollout{owned: map[int32]ownedSettings{}}
	_, entries, err := counting.NewestRow(rows)
	if len(entries) > 0 {
		r.started = entries[len(entries)-1].Number
	}
	return r, err
}

// Plan reports whether a partition that this process runs can change its settings now. The caller then restarts
// the runtime. all is from the table count-per-status, and firstRow reads the checkpoint row of partition 0.
func (r *Rollout) Plan(all []model.PartitionCounts, running []int32, firstRow func() (*model.CheckpointRow, error)) (restart bool, err error) {
	if len(running) == 0 || len(all) == 0 {
		return false, nil // a restart is in progress, and needs the last plan
	}
	var agreed agreement
	var first *model.NumberedSettings
	for p, own := range r.reflected(all, running) {
		// A backlog can make more tombstones and summaries due than one commit writes. A change of settings waits until
		// they are written, because the settings in force decide which rows are evicted or abandoned.
		if all[p].Settings.Deferred {
			continue
		}
		if p == 0 {
			if !slices.ContainsFunc(all, func(p model.PartitionCounts) bool { return p.Settings.Deferred }) {
				agreed = agreementOf(all)
			}
			continue
		}
		hasSameSettings := all[p].SettingsHash == all[0].SettingsHash && all[p].Settings.PlainKeys == all[0].Settings.PlainKeys
		if all[p].Settings.Number >= all[0].Settings.Number && hasSameSettings {
			continue
		}
		if first == nil {
			if first, err = r.firstSettings(&all[0], firstRow); first == nil {
				break
			}
		}
		restart = restart || follows(own.settings, own.state.Number, first)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.agreed, r.first = agreed, first
	return restart || agreed.hash != 0, err
}

// Settled reports whether no change is under way: there is none to make, or it waits for another process.
func (r *Rollout) Settled(all []model.PartitionCounts, running []int32) bool {
	return len(all) > 0 && len(r.reflected(all, running)) == len(running) && !model.Switching(all) && agreementOf(all).hash == 0
}

// reflected returns the running partitions whose last recovery shows in all.
func (r *Rollout) reflected(all []model.PartitionCounts, running []int32) map[int32]ownedSettings {
	r.mu.Lock()
	defer r.mu.Unlock()
	found := map[int32]ownedSettings{}
	for _, p := range running {
		if own := r.owned[p]; int(p) < len(all) {
			if own.state.Deferred = all[p].Settings.Deferred; own.state == all[p].Settings && own.warns(&all[p]) {
				found[p] = own
			}
		}
	}
	return found
}

// firstSettings returns the settings of partition 0, or nil if its checkpoint row and its counts do not have the same yet.
func (r *Rollout) firstSettings(counted *model.PartitionCounts, read func() (*model.CheckpointRow, error)) (*model.NumberedSettings, error) {
	if counted.Settings.Number == 0 {
		return nil, nil // its stored tally has no number
	}
	if _, known := r.planned(); known != nil && known.Number == counted.Settings.Number && r.firstHash == counted.SettingsHash {
		return known, nil
	}
	row, err := read()
	if err != nil {
		return nil, err
	}
	_, entries, err := counting.NewestRow([]*model.CheckpointRow{row})
	if len(entries) == 0 || entries[len(entries)-1].Number != counted.Settings.Number {
		return nil, err
	}
	r.firstHash = counted.SettingsHash
	return &entries[len(entries)-1], nil
}

// agreementOf returns the proposal of all owners, if it is the same and would change a partition.
func agreementOf(all []model.PartitionCounts) agreement {
	a, pending := agreement{hash: all[0].Settings.Proposed, over: all[0].Settings.Number}, false
	for i := range all {
		p := &all[i].Settings
		if p.Proposed != a.hash || p.Number < a.over { // it has yet to follow the last change
			return agreement{}
		}
		a.number, pending = max(a.number, p.Number+1), pending || p.Pending
	}
	if !pending {
		return agreement{}
	}
	a.placedByID = !slices.ContainsFunc(all, func(p model.PartitionCounts) bool { return p.WrappedKeys })
	return a
}

// follows reports whether a partition with these settings must copy those of partition 0. They differ under one
// number if replicas with different settings have begun a new table together.
func follows(s *counting.Settings, number int64, first *model.NumberedSettings) bool {
	switch {
	case counting.NeedsMigration(first.Values):
		return false
	case number != first.Number:
		return number < first.Number
	}
	_, _, err := counting.SettingsOf(first)
	return err == nil && (s.CheckSettings(first.Values) != nil || s.PlainKeys != counting.HasPlainKeys(first.Values))
}

// recovered notes the settings with which a partition of this process runs.
func (r *Rollout) recovered(partition int32, own ownedSettings) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.owned[partition] = own
}

// planned returns what the last call of Plan has found.
func (r *Rollout) planned() (agreement, *model.NumberedSettings) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.agreed, r.first
}
