package service

import "deliverystat/model"

// Copy describes the original of a source that is only a copy, as in the demo. Responses describe the original.
type Copy interface {
	// Age returns the age of a response relative to the original.
	Age(ofCopy model.SourceFreshness) model.Age
	// Warnings say what the copy lacks.
	Warnings() []model.Warning
}

// Reading is what a response of the API would say now.
type Reading struct {
	Counts   *model.Counts
	Age      model.Age
	Warnings []model.Warning
}

// Read returns the newest counts. Call it once the service is ready.
func (s *Service) Read() Reading {
	counts := s.views.Counts.Snapshot()
	return Reading{Counts: counts, Age: s.views.Sources.Of(counts.Position).Age, Warnings: s.warningsOf(counts)}
}
