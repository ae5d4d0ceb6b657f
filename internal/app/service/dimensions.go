package service

import (
	"strings"

	"deliverystat/api"
	"deliverystat/codecs"
	"deliverystat/internal/domain/warnings"
)

// dimensionWarnings returns a warning for each dimension with too many values.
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

// dimensionsCheck shows those warnings in /readyz, with any role, because every role holds the values. It
// never makes a replica unready.
func (s *Service) dimensionsCheck() api.Check {
	var details []string
	for _, w := range s.dimensionWarnings() {
		details = append(details, w.Detail)
	}
	return api.Check{Name: "dimensions_bounded", OK: len(details) == 0, Detail: strings.Join(details, "; "), Warning: true}
}
