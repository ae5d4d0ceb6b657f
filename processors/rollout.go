package processors

import (
	"slices"
	"sync"

	"deliverystat/codecs"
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
	owned  map[int32]codecs.PartitionSettings // as of the last recovery of each partition in this process
	agreed agreement
	first  *codecs.NumberedSettings // of partition 0, while a partition of this process has to follow it
}

// agreement is a proposal that the owners of all partitions have made.
type agreement struct {
	hash         uint64
	over, number int64 // of partition 0, before and after the change
}

// NewRollout returns the rollout of a process that has found these checkpoint rows at its start.
func NewRollout(rows []*codecs.Progress) (*Rollout, error) {
	r := &Rollout{owned: map[int32]codecs.PartitionSettings{}}
	_, entries, err := newestRow(rows)
	if len(entries) > 0 {
		r.started = entries[len(entries)-1].Number
	}
	return r, err
}

// Plan reports whether a partition that this process runs can change its settings now. The caller then restarts
// the runtime. all is from the table count-per-status, and firstRow reads the checkpoint row of partition 0.
func (r *Rollout) Plan(all []codecs.PartitionCounts, running []int32, firstRow func() (*codecs.Progress, error)) (restart bool, err error) {
	if len(running) == 0 {
		return false, nil // a restart is in progress, and needs the last plan
	}
	var agreed agreement
	var first *codecs.NumberedSettings
	ready := r.ready(all, running)
	if slices.Contains(ready, 0) {
		agreed = agreementOf(all)
	}
	for _, p := range ready {
		if !follows(all[p].Settings, all[0].Settings.Number, all[0].SettingsHash) {
			continue
		}
		if first == nil {
			if first, err = lastSettings(firstRow); err != nil || first == nil {
				break
			}
		}
		restart = restart || first.Number == all[0].Settings.Number // else one of the two tables is behind
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.agreed, r.first = agreed, first
	return restart || agreed.hash != 0, err
}

// ready returns the running partitions that have no deferred writes, and whose last recovery shows in all.
func (r *Rollout) ready(all []codecs.PartitionCounts, running []int32) []int32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(running), func(p int32) bool { return int(p) >= len(all) || all[p].Settings != r.owned[p] })
}

func lastSettings(read func() (*codecs.Progress, error)) (*codecs.NumberedSettings, error) {
	row, err := read()
	if err != nil {
		return nil, err
	}
	_, entries, err := newestRow([]*codecs.Progress{row})
	if len(entries) == 0 {
		return nil, err
	}
	return &entries[len(entries)-1], nil
}

// agreementOf returns the proposal of partition 0 if every other partition has made it too, or has those settings.
func agreementOf(all []codecs.PartitionCounts) agreement {
	a := agreement{hash: all[0].Settings.Proposed, over: all[0].Settings.Number}
	for i := range all {
		p := &all[i]
		if a.hash == 0 || p.Settings.Deferred || p.Settings.Proposed != a.hash && p.SettingsHash != a.hash {
			return agreement{}
		}
		a.number = max(a.number, p.Settings.Number+1)
	}
	return a
}

// follows reports whether a partition must copy the settings of partition 0. It can propose those that partition 0
// has had all along if replicas with different settings have begun a new table together.
func follows(p codecs.PartitionSettings, firstNumber int64, firstHash uint64) bool {
	return p.Number < firstNumber || p.Proposed != 0 && p.Proposed == firstHash
}

// recovered notes the settings with which a partition of this process runs.
func (r *Rollout) recovered(partition int32, settings codecs.PartitionSettings) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.owned[partition] = settings
}

// planned returns what the last call of Plan has found.
func (r *Rollout) planned() (agreement, *codecs.NumberedSettings) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.agreed, r.first
}
