package service

import (
	"cmp"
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

// checkSemantics compares this replica's settings with those stored in the table. It runs before the
// replica joins the group, because a member cannot decline a partition, and a view with other settings
// would interpret rows differently. Other settings are rejected; with --accept-new-meaning a processor
// waits until it is the only one.
//
// A table keeps its original semantics version. Only a sole processor upgrades it, because other
// members may run a release that does not know the latest version.
func (s *Service) checkSemantics(ctx context.Context, cluster *brokers.Cluster, partitions int32) error {
	rows, err := audit.Progress(ctx, cluster.Client, s.topics.DeliveryTable, partitions)
	if err != nil {
		return err
	}
	table, err := s.settings.ForRows(rows)
	differ, _ := errors.AsType[*processors.SettingsError](err)
	if differ != nil && !s.o.AcceptNewMeaning {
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
	table = cmp.Or(table, s.settings) // a view serves nothing until the table has its settings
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
