package service

import (
	"context"
	"slices"
	"time"

	"deliverystat/api"
	"deliverystat/codecs"
	"deliverystat/internal/base/backoff"
	"deliverystat/processors/audit"
	"deliverystat/processors/exactlyonce"
	"deliverystat/processors/kafka"
	"deliverystat/views"
)

const (
	rolloutPollInterval = 100 * time.Millisecond
	firstRowTimeout     = 10 * time.Second
)

// followRollout restarts latest-delivery whenever one of its partitions can change its settings, until ctx ends.
// See processors.Rollout.
func (s *Service) followRollout(ctx context.Context) error {
	runtime := s.groups()[s.topics.DeliveryGroup]
	// Each restart restores the rows, so one that changes nothing must not be repeated at once.
	retry := backoff.Exponential{Min: rolloutPollInterval, Max: 30 * time.Second}
	for pause := rolloutPollInterval; kafka.Pause(ctx, pause) == nil; {
		all := s.countsView().Partitions()
		restart, err := s.rollout.Plan(all, s.running(), func() (*codecs.Progress, error) { return s.firstRow(ctx) })
		if err != nil && ctx.Err() == nil {
			s.log.Warn("failed to read the new settings of the table; retrying", "err", err)
		}
		if restart {
			runtime.Restart()
		}
		if pause = rolloutPollInterval; restart || err != nil {
			pause = retry.Next()
		} else if !slices.ContainsFunc(all, func(p codecs.PartitionCounts) bool { return p.Settings.Proposed != 0 }) {
			retry.Reset()
		}
	}
	return nil
}

// countsView returns the counts of a replica with any roles, once its components have started.
func (s *Service) countsView() *views.Counts {
	if s.views != nil {
		return s.views.Counts
	}
	return s.alone.Load().Counts
}

// running returns the partitions of latest-delivery that this replica has recovered.
func (s *Service) running() (partitions []int32) {
	for _, p := range s.groups()[s.topics.DeliveryGroup].Status() {
		if p.State == "running" {
			partitions = append(partitions, p.Partition)
		}
	}
	return partitions
}

// firstRow reads the checkpoint row of partition 0.
func (s *Service) firstRow(ctx context.Context) (*codecs.Progress, error) {
	ctx, cancel := context.WithTimeout(ctx, firstRowTimeout)
	defer cancel()
	cluster, err := kafka.NewCluster(s.o.Client.Until(ctx), s.topics.DeliveryTable)
	if err != nil {
		return nil, err
	}
	defer func() { _ = cluster.Close() }() // it only reads
	rows, err := audit.Progress(ctx, cluster, s.topics.DeliveryTable, 1)
	return rows[0], err
}

// rolloutCheck keeps the last processor of a rollout unready until its settings are in effect. So they are when
// helm upgrade --wait returns.
func (s *Service) rolloutCheck() api.Check {
	if s.started.Load() && s.completing.Load() && s.working.Load() && s.rolloutSettled() {
		s.completing.Store(false)
	}
	return api.Check{Name: "settings_applied", OK: !s.completing.Load(), Detail: "the table is changing to the settings of this replica"}
}

// rolloutSettled reports whether the table has the settings of this replica, or waits for another replica.
func (s *Service) rolloutSettled() bool {
	all, own := s.countsView().Partitions(), s.table.Hash()
	status := s.groups()[s.topics.DeliveryGroup].Status()
	waiting := false
	for i := range all {
		p := &all[i]
		owned := slices.ContainsFunc(status, func(o exactlyonce.PartitionStatus) bool { return o.Partition == p.Partition })
		if p.SettingsHash == own {
			continue
		}
		if waiting = true; !owned && p.Settings.Proposed != own {
			return true
		}
	}
	return len(all) > 0 && !waiting
}
