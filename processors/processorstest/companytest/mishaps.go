package companytest

import (
	"math/rand/v2"
	"time"
)

// Period is the time from From until just before To.
type Period struct{ From, To time.Time }

// Periods do not overlap.
type Periods []Period

// At returns the period that contains a time, or false.
func (all Periods) At(at time.Time) (Period, bool) {
	for _, p := range all {
		if !at.Before(p.From) && at.Before(p.To) {
			return p, true
		}
	}
	return Period{}, false
}

// Mishaps are the ordinary faults of a feed and its database.
type Mishaps struct {
	// Bursts last 1 to 20 minutes, in which the producer drops all records. Each day has one.
	Bursts Periods
	// Stalls last 1 to 2 hours, in which the replica of the database stands still. Every fifth day has one.
	Stalls Periods
}

// Mishaps returns faults at random opening hours, from the second day on. The caller applies them.
func (w *World) Mishaps() (m Mishaps) {
	random := rand.New(rand.NewPCG(w.Options.Seed, 1))
	period := func(day time.Time, least, most time.Duration) Period {
		from := w.timeOn(day, Between(random, w.Opens, w.closesOn(day)))
		return Period{from, from.Add(Between(random, least, most))}
	}
	for n := 1; n < w.Options.Days; n++ {
		day := w.Start().AddDate(0, 0, n)
		m.Bursts = append(m.Bursts, period(day, time.Minute, 20*time.Minute))
		if n%5 == 1 {
			m.Stalls = append(m.Stalls, period(day, time.Hour, 2*time.Hour))
		}
	}
	return m
}
