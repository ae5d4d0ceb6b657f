package notify

import "time"

// Clock returns the time at which the deliveries are judged that depend on all sources, or the zero time if there is none yet.
func (s *State) Clock() time.Time { return s.checkpoint.At }
