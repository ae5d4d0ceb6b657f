package desk

// WithBounds returns an empty state that holds at most this many claims, and bytes of notes.
func WithBounds(claims, noteBytes int) *State {
	return &State{bounds: bounds{claims: claims, noteBytes: noteBytes}}
}
