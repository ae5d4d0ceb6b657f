package warnings

import (
	"slices"

	"deliverystat/model"
)

// CauseRolledBack is the cause of the incident that Kafka lacks records of the table which a replica had already read.
const CauseRolledBack model.Cause = "rolled_back"

// RolledBackSince reports whether the incidents of a state have a rollback that those of an earlier state lack. That is
// the only case in which the later state may have the lower position.
func RolledBackSince(earlier, later []model.Incident) bool {
	return slices.ContainsFunc(later, func(in model.Incident) bool {
		return in.Cause == CauseRolledBack && !slices.Contains(earlier, in)
	})
}
