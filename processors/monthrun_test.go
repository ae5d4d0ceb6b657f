package processors_test

import (
	"sort"
	"testing"
	"time"

	"deliverystat/codecs"
	"deliverystat/health/comparison"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

const (
	// The time between two rounds on a troubled day, on another day, and at night. With the two seconds of the service, the
	// test would take an hour.
	monthRound, monthCalmRound, monthNightRound = 5 * time.Minute, 20 * time.Minute, 30 * time.Minute
	// monthDelay is --notify-delay.
	monthDelay = 5 * time.Minute
)

// monthRun plays a world on a deployment, with an operator who does what the warnings say.
type monthRun struct {
	*monthWorld
	p *monthDeployment

	written []monthRecord
	warned  []monthWarning // of each round
}

type monthRecord struct {
	codecs.Notification
	writtenAt time.Time
}

type monthWarning struct {
	model.Warning
	at time.Time
}

func runMonth(t *testing.T, seed uint64) *monthRun {
	t.Helper()
	m := &monthRun{monthWorld: newMonthWorld(seed), p: newMonthDeployment(t)}
	for now := monthStart; monthDayOf(now) < monthDays; now = nextMonthRound(now) {
		m.p.now = now
		m.restartSometimes()
		m.operate()
		m.produce()
		m.p.process()
		written, active := m.p.round(t.Context())
		for _, n := range written {
			m.written = append(m.written, monthRecord{n, now})
		}
		for _, w := range active {
			m.warned = append(m.warned, monthWarning{w, now})
		}
	}
	return m
}

func nextMonthRound(now time.Time) time.Time {
	switch {
	case now.Hour() < 7 || now.Hour() >= 23: // the partner is awaited until after 22:00
		return now.Add(monthNightRound)
	case isTroubledDay(now):
		return now.Add(monthRound)
	default:
		return now.Add(monthCalmRound)
	}
}

// restartSometimes restarts more often on troubled days, because there is more to forget then.
func (m *monthRun) restartSometimes() {
	rounds := 500
	if isTroubledDay(m.p.now) {
		rounds = 50
	}
	if m.IntN(rounds) == 0 {
		m.p.restartWriter()
	}
	if m.IntN(2*rounds) == 0 {
		m.p.restartProcessors()
	}
}

// reaches reports whether this round is the first at or after a time of a troubled day.
func (m *monthRun) reaches(at time.Time) bool {
	return !m.p.now.Before(at) && m.p.now.Sub(at) < monthRound
}

func (m *monthRun) operate() {
	p := m.p
	switch {
	case m.reaches(m.reconciledAt):
		p.requireAdvice(warnings.SourceGap, "run deliverystat reconcile FILE --as-of=now --repair")
		p.reconcile(ownSource, m.database)
	case m.reaches(m.reconciledAt.Add(time.Hour)):
		p.comparison = comparison.Next(nil, &comparison.Run{Result: comparison.Result{ComparedAt: p.now}})
	case m.reaches(m.profileAt):
		p.requireAdvice(warnings.EventsRefused, "map them with --profile; restart; then run deliverystat reread")
		m.profileAt = p.now.Add(-monthRound) // it has not read the records since the last round yet
		p.setProfile(ownSource, p.profileOf(ownSource, "[state, status]"))
	case m.reaches(m.rereadAt):
		p.requireAdvice(warnings.ProfileChanged, "run deliverystat reread")
		p.publishReplacements(ownSource, func(r fakeRecord) bool {
			return r.timestamp.After(m.renamedAt) && !r.timestamp.After(m.profileAt)
		})
	case m.reaches(m.rereadAt.Add(monthRound)):
		p.publishReports(ownSource)
	case m.reaches(m.addedAt):
		p.addSource(addedSource, p.profileOf(addedSource, "status"))
		p.unread = addedSource
	case m.reaches(m.addedRead):
		p.unread = ""
	}
}

// produce appends the records that have arrived to their topics. The new source is read at an even rate.
func (m *monthRun) produce() {
	for _, src := range m.p.sources {
		name := src.cfg.Source
		records := m.records[name]
		n := sort.Search(len(records), func(i int) bool { return records[i].timestamp.After(m.p.now) })
		if name == m.p.unread {
			n = int(float64(n) * float64(m.p.now.Sub(m.addedAt)) / float64(m.addedRead.Sub(m.addedAt)))
		}
		src.input.records = records[:n]
	}
}
