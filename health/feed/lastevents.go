package feed

import (
	"slices"
	"time"

	"deliverystat/model"
)

// A row does not name all its sources, and a partition cannot know that a whole topic has paused. So each partition reports a
// sample of when its live deliveries had their last events, and a reader counts those that have had none since a gap.

// Each commit of the counts writes the samples, so all partitions together have about samplePoints.
const samplePoints, minPoints = 48, 4

// Sample returns the sample of a partition that has so many live deliveries. times has the last events of all of them,
// or of some that were chosen at random, in Unix nanoseconds. Sample sorts it.
func Sample(times []int64, live int64, partition, partitions int32) model.LastEvents {
	slices.Sort(times)
	total := int64(max(1, partitions))
	points := min(int64(len(times)), max(minPoints, samplePoints/total))
	sample := model.LastEvents{Sampled: true, Live: live}
	for i := range points {
		// Each partition takes other ranks, so that together they also show a small share of the oldest deliveries.
		rank := (2*(i*total+int64(partition)%total) + 1) * int64(len(times)) / (2 * points * total)
		sample.Minutes = append(sample.Minutes, millis(times[rank])/minute)
	}
	return sample
}

// Live returns the live deliveries of all samples.
func Live(samples []model.LastEvents) (live int64) {
	for i := range samples {
		live += samples[i].Live
	}
	return live
}

// LiveBefore estimates how many live deliveries have had no event since a time.
func LiveBefore(samples []model.LastEvents, at time.Time) (live int64) {
	for i := range samples {
		s := &samples[i]
		earlier, _ := slices.BinarySearch(s.Minutes, (at.UnixMilli()+minute-1)/minute)
		live += s.Live * int64(earlier) / int64(max(1, len(s.Minutes)))
	}
	return live
}

// A clear share is a tenth, and at least MinEvents deliveries.
const clearShareOf = 10

// Waiting estimates how many live deliveries have had no event since the gap began, and reports whether that is a clear
// share of those that were live then. It leaves out deliveries that had been without an event for a day before, because
// most platforms have some that are never closed.
func (g *Gap) Waiting(samples []model.LastEvents) (waiting int64, clearShare bool) {
	var estimate, uncertainty float64
	for i := range samples {
		s := &samples[i]
		for _, minutes := range s.Minutes {
			at := time.UnixMilli(minutes * minute)
			if at.After(g.From) || g.From.Sub(at) > time.Duration(nanos(day)) {
				continue
			}
			weight := float64(s.Live) / float64(len(s.Minutes))
			estimate, uncertainty = estimate+weight, max(uncertainty, weight-1)
		}
	}
	then := g.Live
	if then == 0 {
		then = Live(samples)
	}
	least := int64(estimate - uncertainty)
	return int64(estimate + 0.5), least >= MinEvents && clearShareOf*least >= then
}
