package service

import (
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/api"
)

func (s *Service) throttlingMetrics(f promauto.Factory, groups []string) {
	for _, group := range groups {
		f.NewCounterFunc(prometheus.CounterOpts{
			Name:        "deliverystat_throttled_seconds_total",
			Help:        "Time for which the brokers paused this replica's writes because of a quota.",
			ConstLabels: prometheus.Labels{"group": group},
		}, func() float64 {
			runtime := s.allGroups()[group]
			if runtime == nil {
				return 0
			}
			total, _ := runtime.Throttled()
			return total.Seconds()
		})
	}
}

// throttlingCheck is a warning only: a throttled replica makes progress, and its responses state their age.
func (s *Service) throttlingCheck() api.Check {
	var groups []string
	for group, runtime := range s.allGroups() {
		if _, recently := runtime.Throttled(); recently {
			groups = append(groups, group)
		}
	}
	slices.Sort(groups)
	return api.Check{Name: "writes_not_throttled", OK: len(groups) == 0, Warning: true, Detail: fmt.Sprintf(
		"%s throttled by a Kafka quota within the last minute: raise producer_byte_rate or request_percentage of client %s or of its user",
		strings.Join(groups, ", "), s.o.Client.ClientID)}
}
