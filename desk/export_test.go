package desk

// WithClaimBounds returns an empty state that holds at most this many claim records, and bytes of them.
func WithClaimBounds(records, bytes int) *State {
	return &State{claimBounds: claimBounds{records: records, bytes: bytes}}
}
