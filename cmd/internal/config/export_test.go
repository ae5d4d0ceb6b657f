package config

// Err returns all problems as a [UsageError], or nil if there is none.
func (p *Problems) Err() error {
	if len(p.lines) == 0 {
		return nil
	}
	return &UsageError{Problems: p.lines}
}
