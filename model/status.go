package model

import "time"

// Status is the rank of a status in a [Lifecycle], 0 for UNKNOWN. Stored messages have the name or
// its checksum instead, so that a changed lifecycle cannot reinterpret them.
type Status uint8

// Unknown is the live status of an event whose status name the lifecycle does
// not have. It has the lowest rank.
const Unknown Status = 0

// StatusInfo describes one status of a lifecycle.
type StatusInfo struct {
	Name     string            // canonical name, [A-Z][A-Z0-9_]*
	Terminal bool              // closes the delivery
	Aliases  []string          // other names that producers send
	Labels   map[string]string // display names by language ("ko", "en")
	Final    bool              // terminal, and ordered after all events whose status is not final
	// Successful marks a status in which the delivery has reached its customer; see [Lifecycle.Successful].
	Successful bool
	// Return marks a status of the way back to the sender; see [Lifecycle.Return].
	Return bool
	// FailedAttempt marks a terminal status after which the same delivery may be tried again.
	FailedAttempt bool
	// Protection is for how long after the report of a terminal status a live event changes nothing.
	Protection time.Duration

	// WasFinal says that a built-in profile protects it, and tables may have stored that profile with this status as final.
	WasFinal bool
}
