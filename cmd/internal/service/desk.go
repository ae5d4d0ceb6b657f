package service

import (
	"errors"

	"github.com/IBM/sarama"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/api"
	"deliverystat/model"
	"deliverystat/operations/inspect/acl"
)

// deskCheck reports whether this replica follows the desk topic. It makes the replica unready only
// until the topic was read once, or found to be missing or forbidden.
func (s *Service) deskCheck() api.Check {
	settled, detail := s.desk.Read()
	return api.Check{Name: "desk_read", OK: detail == "", Detail: detail, Warning: settled}
}

// settledThresholds returns the thresholds, or nil until the desk's topic is read. The defaults of a
// restarting replica would make deliveries look stuck, and Prometheus scrapes it before it is ready.
func (s *Service) settledThresholds() *model.Limits {
	if settled, _ := s.desk.Read(); !settled {
		return nil
	}
	return s.desk.Limits()
}

// mayWriteDesk returns an error if the cluster reports that the Write ACL of the desk topic is missing.
func (s *Service) mayWriteDesk(client sarama.Client) error {
	topic := acl.Resource{Kind: sarama.AclResourceTopic, Name: s.topics.Desk}
	err := acl.Check(client, []acl.Permission{{Resource: topic, Operation: sarama.AclOperationWrite}})
	if missing, ok := errors.AsType[*acl.MissingError](err); ok {
		return missing
	}
	return nil // allowed, or unknown: then the first write reveals it
}

// deskMetrics registers the gauge that shows whether all replicas have the same thresholds.
func (s *Service) deskMetrics() {
	promauto.With(s.registry).NewGaugeFunc(prometheus.GaugeOpts{
		Name: "deliverystat_limits_version",
		Help: "Version of the thresholds and working days on this replica; 0 while only the flag defaults apply. Replicas agree within a second.",
	}, func() float64 { return float64(s.desk.InForce().State.Version()) })
}
