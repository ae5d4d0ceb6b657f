package topics

// risk describes what may happen while a setting is not in force.
func risk(kind Kind, setting string) string {
	switch setting {
	case cleanupPolicy:
		return "rows may be deleted, or never removed"
	case retention:
		if kind == Input {
			return "tables may not be rebuilt from it exactly"
		}
		return "records may be deleted before they are read"
	case segmentBytes:
		return "old rows are removed later, so recoveries read more"
	case minCompactionLag:
		return "a replica that reads the table may miss the end of an epoch and have to start over"
	case deleteRetention:
		return "a replica that was offline may miss tombstones and show evicted deliveries"
	case minInsync:
		return "a write may be acknowledged by a single broker and lost with it"
	case uncleanElection:
		return "an unclean leader election may lose acknowledged records"
	case timestampType:
		return "history timestamps depend on the clock of a replica"
	case timestampAfter:
		return "a producer whose clock is ahead may close deliveries too early"
	case maxMessageBytes:
		return "large records may be rejected permanently"
	}
	return "the effect is unknown"
}
