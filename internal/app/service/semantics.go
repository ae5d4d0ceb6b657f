package service

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/internal/commands/brokers"
	"deliverystat/internal/commands/config"
	"deliverystat/processors"
	"deliverystat/processors/audit"
	"deliverystat/processors/kafka"
)

// checkSemantics compares our settings with those that the table was written with, before this replica
// joins the group: a member can not decline a partition, and a reader with other
// settings would show rows in another standing. Other settings are refused; with
// --accept-new-meaning a processor waits until no other one is left.
//
// A table keeps the rules that it was begun with. Only a processor that is alone moves
// it to the latest ones, since others may be of a release that does not know them.
func (s *Service) checkSemantics(ctx context.Context, cluster *brokers.Cluster, partitions int32) error {
	rows, err := audit.Progress(ctx, cluster.Client, s.topics.DeliveryTable, partitions)
	if err != nil {
		return err
	}
	table, err := s.settings.ForRows(rows)
	var differ *processors.SettingsError
	if errors.As(err, &differ) && !s.o.AcceptNewMeaning {
		return s.explain(s.topics.DeliveryGroup, differ)
	}
	if s.o.AcceptNewMeaning && s.o.Has(config.RoleProcessors) && (differ != nil || table.Rules < s.settings.Rules) {
		others, err := otherMembers(cluster.Admin, s.topics.DeliveryGroup, s.o.Name())
		switch {
		case err != nil:
			return err
		case len(others) == 0:
			table = s.settings
		case differ != nil:
			return fmt.Errorf("--accept-new-meaning requires all processors to be stopped, but group %s still has %s (a stopped one leaves after its session timeout); %w",
				s.topics.DeliveryGroup, strings.Join(others, ", "), differ)
		}
	}
	if table == nil { // a reader shows nothing until its settings are those of the table
		table = s.settings
	}
	if table.Rules < codecs.LatestRules {
		s.log.Info("a newer semantics version is available for the table; to use it, "+
			"stop every processor and start one with --accept-new-meaning, or rebuild the table", "rules", table.Rules, "latest", codecs.LatestRules)
	}
	s.table = table
	return nil
}

// otherMembers names the members of a group except self.
func otherMembers(admin sarama.ClusterAdmin, group, self string) ([]string, error) {
	members, err := kafka.Members(admin, group)
	delete(members, self)
	return slices.Sorted(maps.Keys(members)), err
}
