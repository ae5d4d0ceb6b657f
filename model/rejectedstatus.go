package model

import "github.com/cespare/xxhash/v2"

// RejectedUpdate is the change of status that a rejected record would have made. It is zero if the record does not show that.
type RejectedUpdate struct {
	DeliveryID string
	Status     string // the canonical name of a listed status, or "" if the record removes the delivery
}

// RejectedStatus is a rejected record that gives a delivery another status than the table has. It decides nothing
// but whether a notification is safe.
type RejectedStatus struct {
	Delivery uint64 // the result of [HashID], because IDs can be long, and each commit writes the list
	Status   string // as in RejectedUpdate
	At       int64  // an event from then on is later than the record; Unix nanoseconds
}

// HashID returns the hash by which a [RejectedStatus] names a delivery.
func HashID(id string) uint64 { return xxhash.Sum64String(id) }

// Contradicts reports whether a live delivery with a status may be wrong. knownAt is the time of its last event.
func (r *RejectedStatus) Contradicts(status string, knownAt int64) bool {
	return status != r.Status && knownAt < r.At
}
