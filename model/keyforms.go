package model

import "slices"

// KeyForms has the stream time at which a partition has last counted an event with each form of key, or 0. Each form
// hashes to another partition, so a delivery whose events have two forms gets two rows.
type KeyForms struct {
	Plain   int64 // D-1, and any key of an event that was placed by its delivery ID
	Quoted  int64 // "D-1"
	Wrapped int64 // {"payload":"D-1"}
}

// MixedKeys returns the incident of an input that has keys of several forms, or nothing. Its time advances only while a
// second form is in use.
func MixedKeys(partitions []PartitionCounts) []Incident {
	var last [3]int64
	for i := range partitions {
		forms := &partitions[i].KeyForms
		last = [3]int64{max(last[0], forms.Plain), max(last[1], forms.Quoted), max(last[2], forms.Wrapped)}
	}
	slices.Sort(last[:])
	if last[1] == 0 {
		return nil
	}
	return []Incident{{Cause: CauseMixedKeys, At: last[1]}}
}
