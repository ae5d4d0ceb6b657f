package service

import (
	"errors"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/base/brokers"
	"deliverystat/processors/access"
	"deliverystat/processors/topics"
)

// unusableEndings says why the processors cannot use the endings topic, and how to repair that.
type unusableEndings struct{ finding, repair string }

// checkEndings sets s.noEndings, and returns the findings without those that it explains. Whether that is
// an error depends on the semantics version of the table, so checkSemantics reports it.
func (s *Service) checkEndings(cluster *brokers.Cluster, findings []topics.Finding) (others []topics.Finding, err error) {
	var problems []string
	repair := "run the commands printed by: " + s.createTopics + " --dry-run"
	for _, f := range findings {
		accepted := f.Weight == topics.Warning && !f.Missing || f.Weight == topics.Unsafe && s.o.AllowUnsafe
		switch {
		case f.Topic != s.topics.Endings || accepted:
			others = append(others, f)
			continue
		case f.Missing:
			f.Text, repair = "topic "+f.Topic+" does not exist", "run: "+s.createTopics
		case f.Setting == "": // its partitions or replicas
			repair = "delete the topic, and run: " + s.createTopics
		}
		problems = append(problems, f.Text)
	}
	// Any other error must be retried, or it would decide the semantics version of a new table.
	err = access.Check(cluster.Client, slices.DeleteFunc(access.Optional(s.o.Deployment()), func(p access.Permission) bool { return !s.isOnEndings(p) }))
	switch missing, forbidden := errors.AsType[*access.MissingError](err); {
	case forbidden: // Kafka does not reveal whether the topic exists
		s.noEndings = &unusableEndings{missing.Error(), "grant the ACLs printed by " + s.o.PrintACLs + ", and run: " + s.createTopics}
	case err != nil:
		return nil, err
	case len(problems) > 0:
		s.noEndings = &unusableEndings{strings.Join(problems, "; "), repair}
	default:
		s.noEndings = nil
	}
	return others, nil
}

func (s *Service) isOnEndings(p access.Permission) bool {
	return p.Resource == access.Resource{Kind: sarama.AclResourceTopic, Name: s.topics.Endings}
}
