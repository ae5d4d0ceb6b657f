package service

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/cmd/internal/base/brokers"
	"deliverystat/cmd/internal/base/config"
	"deliverystat/cmd/internal/base/exit"
	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/internal/formats/replacement"
	"deliverystat/processors"
	"deliverystat/processors/audit"
	"deliverystat/processors/kafka"
)

// checkSemantics compares this replica's settings with those stored in the table. It runs before the replica
// joins the group, so one that is refused does not disturb the others.
//
// A table keeps its semantics version without --accept-new-meaning. Without the endings topic, no table gets
// a version that needs it.
func (s *Service) checkSemantics(ctx context.Context, cluster *brokers.Cluster, partitions int32) error {
	rows, err := audit.Progress(ctx, cluster.Client, s.topics.DeliveryTable, partitions)
	if err != nil {
		return err
	}
	newest, versions := s.settings, config.KnownVersions(rows)
	if why := s.noEndings; why != nil {
		if slices.Contains(versions, codecs.Rules4) {
			return exit.With(exit.Usage, fmt.Errorf("the table %s keeps its endings in topic %s, which cannot be used: %s; %s",
				s.topics.DeliveryTable, s.topics.Endings, why.finding, why.repair))
		}
		newest = s.settings.Under(codecs.Rules3)
	}
	version := slices.Min(append(versions, newest.Rules)) // a new table gets the newest
	if s.table = newest.Under(version); s.o.AcceptNewMeaning && version < newest.Rules {
		s.table = newest
	}
	if s.sourceDecoders, err = s.o.SourceDecoders(); err == nil {
		for topic, decoder := range s.sourceDecoders {
			s.sourceDecoders[topic] = decoder.Under(s.table.SourceRules())
		}
		err = s.checkProfiles()
	}
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	change, err := config.ChangeOf(newest, rows, s.o.AcceptNewMeaning)
	if _, unknownVersion := errors.AsType[*counting.SettingsError](err); unknownVersion {
		return exit.With(exit.Usage, err)
	} else if change != nil {
		err = s.checkChange(cluster, change)
	}
	if err != nil {
		return err
	}
	s.unusedTable = change != nil && change.Unused
	if s.rollout, err = processors.NewRollout(rows); err != nil {
		return err
	}
	readings := replacement.ReadingsOf(s.decoder.Under(s.table.Rules), s.sourceDecoders)
	otherProfile := slices.ContainsFunc(rows, func(row *codecs.Progress) bool { return len(readings.Changed(replacement.RecordedIn(row))) > 0 })
	s.completing.Store(s.o.Has(config.RoleProcessors) && (change != nil || s.table.Rules > version || otherProfile))
	s.logOlderSemantics(len(versions) == 0)
	return nil
}

// checkProfiles refuses a processor whose profiles need a newer semantics version than the table will have.
func (s *Service) checkProfiles() error {
	if !s.o.Has(config.RoleProcessors) {
		return nil
	}
	var needs []string
	add := func(topic string, d *codecs.Decoder) {
		if settings := d.Under(s.table.Rules).Unsupported(); len(settings) > 0 {
			needs = append(needs, fmt.Sprintf("the profile of topic %s uses %s", topic, strings.Join(settings, " and ")))
		}
	}
	add(s.topics.Events, s.decoder)
	for _, topic := range s.o.Names() {
		add(topic, s.sourceDecoders[topic])
	}
	if len(needs) == 0 {
		return nil
	}
	repair := "restart every replica with --accept-new-meaning"
	if why := s.noEndings; why != nil {
		repair = fmt.Sprintf("repair their topic, then %s: %s; %s", repair, why.finding, why.repair)
	}
	return fmt.Errorf("%s, which needs semantics version %d, but table %s has version %d. To enable endings (docs/reference/upgrade-notes.md#enable-endings), %s",
		strings.Join(needs, ", and "), codecs.Rules4, s.topics.DeliveryTable, s.table.Rules, repair)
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

// checkChange returns the refusal of a change, if there is one. If the change cannot be made by a
// rolling restart, it returns an error that is retried until the other processors have left the group.
func (s *Service) checkChange(cluster *brokers.Cluster, change *config.Change) error {
	if err := s.refusal(change); err != nil {
		return err
	}
	description := strings.Join(config.DescribeChange(change), ". ")
	if change.Stop != "" && s.o.Has(config.RoleProcessors) {
		others, err := kafka.Members(cluster.Admin, s.topics.DeliveryGroup)
		if err != nil {
			return err
		}
		if delete(others, s.o.Name()); len(others) > 0 {
			return fmt.Errorf("this change requires all processors to be stopped, but group %s still has %s (a stopped one leaves after its session timeout); %s",
				s.topics.DeliveryGroup, strings.Join(slices.Sorted(maps.Keys(others)), ", "), description)
		}
	}
	s.log.Info("the table will change to the settings of this replica once all processors have them", "change", description)
	return nil
}

// logOlderSemantics says how to upgrade a table that does not have the latest semantics version. That is
// a warning only if the operator expects the latest: for a new table, or with --accept-new-meaning.
func (s *Service) logOlderSemantics(isNew bool) {
	const upgrade = "restart every replica with --accept-new-meaning"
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
