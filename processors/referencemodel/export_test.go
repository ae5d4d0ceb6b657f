package referencemodel

// ClosedFrom returns the retained deliveries of a scope that have closed at or after since, by
// status name. The result has all terminal statuses.
func (m *Model) ClosedFrom(scope string, since int64) map[string]int {
	_, closed := m.Rules.count(m.Rows(), scope, since)
	return closed
}
