package service

import (
	"deliverystat/codecs"
	"deliverystat/internal/domain/warnings"
)

// dimensionWarnings returns a warning for each dimension with too many values. Every role holds the values.
func (s *Service) dimensionWarnings() (all []codecs.Warning) {
	counts := s.views.Counts.Snapshot()
	if counts == nil {
		return nil
	}
	for _, dimension := range s.o.Dimensions {
		if w := warnings.OfDimension(counts, dimension, s.o.Dimensions); w != nil {
			all = append(all, *w)
		}
	}
	return all
}
