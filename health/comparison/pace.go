package comparison

import (
	"math"
	"slices"
	"time"
)

// This file tells lost events from a batch of updated rows. Lost steps have happened at the pace of the business. One
// statement stamps any number of rows at once, and a script is far faster than the couriers.

const (
	slotLength  = 5 * time.Minute
	slotsPerDay = int64(24 * time.Hour / slotLength)
	// batchSlots of the busiest slots set no pace, because a batch of real events must not excuse a mistaken one.
	batchSlots = 2

	// scriptLength is how long a script runs at most. Steps that last longer may be a rush of which the feed has lost all
	// events, so that the time around the steps says nothing about their pace.
	scriptLength = 10 * time.Minute
	// rushPerMinute is the share of a day's steps that one minute of such a rush can have.
	rushPerMinute = 0.005

	// shortestWindow allows for a service that writes its rows every few seconds.
	shortestWindow = 15 * time.Second
	// statementFactor times the average steps at one time are more than such a service, or chance, puts at one time.
	statementFactor = 5
)

// Pace counts the steps that events have reported. The zero value has none.
type Pace struct {
	byStatus           map[string]series
	openings, closings series
}

// series counts steps by slot.
type series map[int64]int

func slotOf(at time.Time) int64 { return at.UnixNano() / int64(slotLength) }

func (s series) with(at time.Time) series {
	if s == nil {
		s = series{}
	}
	s[slotOf(at)]++
	return s
}

// AddOpening counts the first step of a delivery.
func (p *Pace) AddOpening(at time.Time) { p.openings = p.openings.with(at) }

// AddStep counts the latest step of a delivery. closes means that the status is terminal.
func (p *Pace) AddStep(status string, closes bool, at time.Time) {
	if p.byStatus == nil {
		p.byStatus = map[string]series{}
	}
	p.byStatus[status] = p.byStatus[status].with(at)
	if closes {
		p.closings = p.closings.with(at)
	}
}

// around returns the steps per minute in the busy slots near a period.
func (s series) around(from, to time.Time) float64 {
	var counts []int
	for slot := slotOf(from.Add(-burstLength)); slot <= slotOf(to.Add(burstLength)); slot++ {
		counts = append(counts, s[slot])
	}
	slices.Sort(counts)
	return float64(counts[len(counts)-1-batchSlots]) / slotLength.Minutes()
}

// inRush returns the steps per minute in a rush of the busiest day. Days are counted back from end.
func (s series) inRush(end time.Time) float64 {
	var most int
	byAge := map[int64]int{}
	for slot, n := range s {
		days := (slotOf(end) - slot) / slotsPerDay
		byAge[days] += n
		most = max(most, byAge[days])
	}
	return rushPerMinute * float64(most)
}

// perMinute returns the pace at which the business can have taken some sorted steps.
func (p *Pace) perMinute(steps []*Change) (sum float64) {
	from, to := steps[0].RowAt(), steps[len(steps)-1].RowAt()
	// A few unrelated losses must not make a script look long.
	mayBeRush := 5*len(densest(steps, scriptLength)) < 4*len(steps)
	paceOf := func(s series) float64 {
		if mayBeRush {
			return max(s.around(from, to), s.inRush(to))
		}
		return s.around(from, to)
	}
	for status, group := range byStatus(steps) {
		pace := paceOf(p.byStatus[status])
		if !group[0].Closes { // most deliveries have left that status since, and each has passed it about once
			pace = max(pace, paceOf(p.openings), paceOf(p.closings))
		}
		sum += pace
	}
	return sum
}

func byStatus(steps []*Change) map[string][]*Change {
	groups := map[string][]*Change{}
	for _, c := range steps {
		groups[c.To] = append(groups[c.To], c)
	}
	return groups
}

// findBatches judges the largest burst of some sorted steps, and then the steps on either side of that burst. all has
// the sorted steps to all statuses.
func (l *Limit) findBatches(steps, all []*Change) (found []*Batch) {
	burst := densest(steps, burstLength)
	if len(burst) < minLargeShare {
		return nil
	}
	pace := l.Pace.perMinute(burst)
	if l.hasStatement(burst, pace) || l.isTooFast(burst, pace) {
		b := newBatch(burst, l.isTooFast(onePerTime(burst), pace))
		b.extend(all)
		found = append(found, b)
		burst = slices.DeleteFunc(slices.Clone(steps), func(c *Change) bool { return !b.overlaps(c.RowAt(), c.RowAt()) })
	}
	first := slices.Index(steps, burst[0])
	return slices.Concat(found, l.findBatches(steps[:first], all), l.findBatches(steps[first+len(burst):], all))
}

// isTooFast reports whether some sorted steps are faster than the business in any period.
func (l *Limit) isTooFast(steps []*Change, pace float64) bool {
	for window := shortestWindow; window <= burstLength; window += window / 2 {
		if len(densest(steps, window)) > mostByChance(pace*(window+l.Precision).Minutes()) {
			return true
		}
	}
	return false
}

func onePerTime(sorted []*Change) []*Change {
	return slices.CompactFunc(slices.Clone(sorted), func(a, b *Change) bool { return a.RowAt().Equal(b.RowAt()) })
}

// hasStatement reports whether one time of some sorted steps has far more of them than chance and the other times explain.
// In a rush, a small statement would otherwise pass as the steps of shortestWindow.
func (l *Limit) hasStatement(steps []*Change, pace float64) bool {
	atOnce := len(densest(steps, 0))
	otherTimes := len(onePerTime(steps)) - 1
	// A service that writes its rows every few seconds has many steps at each time.
	isUsual := otherTimes > 0 && atOnce*otherTimes <= statementFactor*(len(steps)-atOnce)
	return !isUsual && atOnce > mostByChance(pace*l.Precision.Minutes())
}

// mostByChance returns how many steps a period can have in place of the expected number: a quarter more, because the pace
// drifts, and four standard deviations of independent steps. A courier may always finish a few deliveries at one stop.
func mostByChance(expected float64) int {
	return max(minLargeShare-1, int(1.25*expected+4*math.Sqrt(expected))+2)
}

func sortByTime(steps []*Change) {
	slices.SortFunc(steps, func(a, b *Change) int { return a.RowAt().Compare(b.RowAt()) })
}

// densest returns the most of some sorted steps that lie within a window.
func densest(steps []*Change, window time.Duration) (most []*Change) {
	first := 0
	for last, c := range steps {
		for c.RowAt().Sub(steps[first].RowAt()) > window {
			first++
		}
		if within := steps[first : last+1]; len(within) > len(most) {
			most = within
		}
	}
	return most
}
