package service

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/cmd/internal/config"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors"
)

// checkSettings compares this replica's settings with those stored in the table. It runs before the replica
// joins the group, so one that is refused does not disturb the others.
func (s *Service) checkSettings(ctx context.Context, cluster *brokers.Cluster, partitions int32) error {
	rows, err := table.CheckpointRows(ctx, cluster.Client, s.topics.DeliveryTable, partitions)
	if err != nil {
		return err
	}
	if s.sourceDecoders, err = s.o.SourceDecoders(); err != nil {
		return exit.With(exit.Usage, err)
	}
	if err := s.o.CheckProfilesOfNewTable(); err != nil && config.IsNewTable(rows) {
		return exit.With(exit.Usage, err)
	}
	unmigrated := counting.Unmigrated(rows)
	if err := s.checkMigration(unmigrated); err != nil {
		return err
	}
	change, err := config.ChangeOf(s.settings, rows, s.o.AcceptNewMeaning)
	if _, laterRules := errors.AsType[*counting.SettingsError](err); laterRules {
		return exit.With(exit.Usage, err)
	} else if err != nil {
		return err
	}
	if err := s.refusal(change); err != nil { // first, so that nobody stops the others for a replica that cannot start
		return err
	}
	if err := s.checkFullStop(cluster, rows); err != nil {
		return err
	}
	if change != nil {
		if err := s.checkChange(cluster, change); err != nil {
			return err
		}
	}
	s.unusedTable = change != nil && change.Unused
	if s.rollout, err = processors.NewRollout(rows); err != nil {
		return err
	}
	readings := replacement.ReadingsOf(s.decoder, s.sourceDecoders)
	otherProfile := slices.ContainsFunc(rows, func(row *model.CheckpointRow) bool { return len(readings.Changed(replacement.RecordedIn(row))) > 0 })
	s.completing.Store(s.o.Has(config.RoleProcessors) && (change != nil || len(unmigrated) > 0 || otherProfile))
	return nil
}

// checkMigration returns an error if this replica must not start on partitions with these checkpoint rows, which
// need the migration. The processors migrate them when they recover. Unless the error has an exit code, it is retried.
func (s *Service) checkMigration(rows []*model.CheckpointRow) error {
	if len(rows) == 0 {
		return nil
	}
	if !s.o.Has(config.RoleProcessors) {
		return counting.ErrNotMigrated
	}
	return exit.With(exit.Usage, s.settings.CheckMigration(rows...))
}

// checkFullStop returns an error while processors of release 0.11.0 or older may be running. The error is retried.
//
// The group does not show the release of a member, so a replica also waits for those of this release. They end the
// wait: once they own all partitions, they write the current rules to each checkpoint row, even without input.
func (s *Service) checkFullStop(cluster *brokers.Cluster, rows []*model.CheckpointRow) error {
	if !s.o.Has(config.RoleProcessors) || !slices.ContainsFunc(rows, counting.NeedsFullStop) {
		return nil
	}
	if err := s.requireAlone(cluster, "the table has the rules of a release before 0.12.0, so its upgrade"); err != nil {
		return fmt.Errorf("%w: stop all replicas of the earlier release, and this one continues by itself", err)
	}
	return nil
}

// requireAlone returns an error while the group has other processors. what is the step that they hold up.
func (s *Service) requireAlone(cluster *brokers.Cluster, what string) error {
	others, err := kafka.Members(cluster.Admin, s.topics.DeliveryGroup)
	if err != nil {
		return err
	}
	if delete(others, s.o.Name()); len(others) > 0 {
		return fmt.Errorf("%s requires all processors to be stopped, but group %s still has %s (a stopped one leaves after its session timeout)",
			what, s.topics.DeliveryGroup, strings.Join(slices.Sorted(maps.Keys(others)), ", "))
	}
	return nil
}

// refusal returns an error if a change needs --accept-new-meaning, and the flag is not set.
func (s *Service) refusal(change *config.Change) error {
	if change == nil || change.Addition || change.Unused || s.o.AcceptNewMeaning {
		return nil
	}
	description := strings.Join(config.DescribeChange(change), ". ")
	if s.otherDeploymentNote != "" { // first, because accepting the change would damage the counts of that deployment
		description = s.otherDeploymentNote + ". Otherwise, " + description
	}
	return exit.With(exit.Usage, fmt.Errorf("%s. To keep the table as it is, start with its settings", description))
}

// checkChange returns an error if a change cannot be made by a rolling restart. The error is retried until the other
// processors have left the group.
func (s *Service) checkChange(cluster *brokers.Cluster, change *config.Change) error {
	description := strings.Join(config.DescribeChange(change), ". ")
	if change.Stop != "" && s.o.Has(config.RoleProcessors) {
		if err := s.requireAlone(cluster, "this change"); err != nil {
			s.log.Warn("the settings cannot change yet", "change", description) // not in the error, which /readyz shows to anybody
			return err
		}
	}
	s.log.Info("the table will change to the settings of this replica once all processors have them", "change", description)
	return nil
}
