package service

import (
	"errors"
	"slices"
	"strings"

	"deliverystat/internal/commands/brokers"
	"deliverystat/processors/access"
	"deliverystat/processors/topics"
)

// logDisabledFeatures logs which topics and ACLs of optional features are missing, and which command
// adds them. A deployment that an older release set up keeps running without them.
func (s *Service) logDisabledFeatures(cluster *brokers.Cluster, findings []topics.Finding) {
	var forbidden []string                                                                                   // Kafka does not reveal whether these exist
	err := access.Check(cluster.Client, slices.DeleteFunc(access.Optional(s.o.Deployment()), s.isOnEndings)) // see checkEndings
	if missing, ok := errors.AsType[*access.MissingError](err); ok {
		for _, p := range missing.Permissions {
			forbidden = append(forbidden, p.Resource.Name)
		}
		command := "deliverystat topics acls"
		if s.o.Notify {
			command += " --notify"
		}
		s.log.Warn("ACLs for optional features are missing; continuing without these features",
			"finding", missing.Error(), "granted_by", "the output of: "+command)
	} else if err != nil {
		s.log.Info("failed to check the ACLs for optional features", "err", err)
	}
	var absent []string
	for _, f := range findings {
		if f.Missing && f.Without != "" && !slices.Contains(forbidden, f.Topic) {
			absent = append(absent, f.Text)
		}
	}
	if len(absent) > 0 {
		s.log.Warn("topics for optional features are missing; continuing without these features",
			"finding", strings.Join(absent, "; "), "created_by", s.createTopics)
	}
}
