package companytest

import (
	"math/rand/v2"
	"time"
)

// Step is a status change, with its true time.
type Step struct {
	Status string // the name in the counts
	At     time.Time
}

// Journey has the steps of a delivery in the order of their times.
type Journey []Step

// At returns the latest step at a time, or false if the delivery did not exist yet.
func (j Journey) At(at time.Time) (latest Step, exists bool) {
	for _, step := range j {
		if !step.At.After(at) {
			latest, exists = step, true
		}
	}
	return latest, exists
}

// Between returns a random duration in whole seconds, so that the times survive every encoding.
func Between(r *rand.Rand, least, most time.Duration) time.Duration {
	return (least + time.Duration(r.Int64N(int64(most-least)))).Truncate(time.Second)
}
