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
	"deliverystat/internal/base/exit"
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
// members may run a release that does not know the latest version. Without the endings topic, no
// table gets a version that needs it.
func (s *Service) checkSemantics(ctx context.Context, cluster *brokers.Cluster, partitions int32) error {
	rows, err := audit.Progress(ctx, cluster.Client, s.topics.DeliveryTable, partitions)
	if err != nil {
		return err
	}
	newest := s.settings
	if why := s.noEndings; why != nil {
		if slices.ContainsFunc(rows, hasEndings) {
			return exit.With(exit.Usage, fmt.Errorf("the table %s keeps its endings in topic %s, which cannot be used: %s; %s",
				s.topics.DeliveryTable, s.topics.Endings, why.finding, why.repair))
		}
		newest = s.settings.Under(codecs.Rules3)
	}
	table, err := newest.ForRows(rows)
	differ, _ := errors.AsType[*processors.SettingsError](err)
	if differ != nil && !s.o.AcceptNewMeaning {
		return s.explain(s.topics.DeliveryGroup, differ)
	}
	if s.o.AcceptNewMeaning && s.o.Has(config.RoleProcessors) && (differ != nil || table.Rules < newest.Rules) {
		others, err := otherMembers(cluster.Admin, s.topics.DeliveryGroup, s.o.Name())
		switch {
		case err != nil:
			return err
		case len(others) == 0:
			table = newest
		case differ != nil:
			return fmt.Errorf("--accept-new-meaning requires all processors to be stopped, but group %s still has %s (a stopped one leaves after its session timeout); %w",
				s.topics.DeliveryGroup, strings.Join(others, ", "), differ)
		}
	}
	s.table = cmp.Or(table, newest) // a view serves nothing until the table has its settings
	s.logOlderSemantics(!slices.ContainsFunc(rows, func(row *codecs.Progress) bool { return row != nil }))
	return nil
}

// hasEndings reports whether the partition of a checkpoint row, which may be nil, remembers endings.
func hasEndings(row *codecs.Progress) bool {
	if row == nil {
		return false
	}
	version, _ := processors.RulesOf(row.Settings)
	return version >= codecs.Rules4
}

// logOlderSemantics says how to upgrade a table that does not have the latest semantics version. That is
// a warning only if the operator expects the latest: for a new table, or with --accept-new-meaning.
func (s *Service) logOlderSemantics(isNew bool) {
	const upgrade = "stop every processor and start one with --accept-new-meaning, or rebuild the table"
	if s.table.Rules >= codecs.LatestRules {
		return
	}
	log, why := s.log.With("rules", s.table.Rules, "latest", codecs.LatestRules), s.noEndings
	if why != nil {
		log = log.With("finding", why.finding, "repair", why.repair)
	}
	switch {
	case why == nil:
		log.Info("a newer semantics version is available for the table; to use it, " + upgrade)
	case isNew || s.o.AcceptNewMeaning:
		log.Warn("the table cannot get the latest semantics version without the endings topic; apply the repair, then " + upgrade)
	default:
		log.Info("a newer semantics version is available for the table, which keeps its own; to use it, apply the repair, then " + upgrade)
	}
}

// otherMembers names the members of a group except self.
func otherMembers(admin sarama.ClusterAdmin, group, self string) ([]string, error) {
	members, err := kafka.Members(admin, group)
	delete(members, self)
	return slices.Sorted(maps.Keys(members)), err
}
