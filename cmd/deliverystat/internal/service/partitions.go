package service

import (
	"deliverystat/api"
	"deliverystat/processors"
)

// partitionsCheck names added input partitions as the cause of stale answers, also on a replica
// that runs no processors.
func (s *Service) partitionsCheck() api.Check {
	check := api.Check{Name: "input_partitions_unchanged", OK: true, Warning: true}
	if counts := s.views.Counts.Snapshot(); counts != nil {
		if was, is := len(counts.Position.Next), len(s.views.Freshness.Ends(counts.Position)); was > 0 && is > was {
			check.OK, check.Detail = false, (&processors.PartitionsError{Input: s.topics.Events, Was: was, Is: is}).Error()
		}
	}
	return check
}
