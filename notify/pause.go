package notify

import (
	"fmt"
	"slices"
	"time"
)

// Cause says why notifications are late.
type Cause string

// The causes.
const (
	ProfileChanged Cause = "profile_changed" // reread is about to correct the rows
	NewSource      Cause = "new_source"      // the rows lack a part of its history
	SourceBehind   Cause = "source_behind"   // a source has an outage, or is sending a backlog; only its deliveries wait
	Backlog        Cause = "backlog"         // the processors or the views are behind
	Failure        Cause = "failure"         // the writer cannot run rounds
)

// Causes returns all causes.
func Causes() []Cause {
	return []Cause{ProfileChanged, NewSource, SourceBehind, Backlog, Failure}
}

// MaxCorrection is how long nothing is raised from rows that are about to be corrected. After that, notifications that are
// not safe are better than none.
const MaxCorrection = time.Hour

// Pause is a cause, and the topic that it concerns. The zero value is no pause.
type Pause struct {
	Cause Cause
	Topic string
}

// String returns the cause and its remedy.
func (p Pause) String() string {
	switch p.Cause {
	case ProfileChanged:
		return "notifications wait for up to an hour, because the profile or the settings have changed: run deliverystat reread"
	case NewSource:
		return fmt.Sprintf("notifications wait for up to an hour, because the new source %s has not been read to its end: "+
			"let the processors catch up, and check that they can read it", p.Topic)
	case SourceBehind:
		return fmt.Sprintf("notifications wait for topic %s, whose events are older than usual, if their deliveries depend on it: "+
			"check its producer; if the pause is expected, and the board is amber, raise the due deliveries as not safe with "+
			"deliverystat warnings acknowledge source_silent %[1]s", p.Topic)
	case Backlog, Failure:
	}
	if p.Topic == "" {
		return "notifications wait for events that have not been processed yet: check the lag of the processors"
	}
	return fmt.Sprintf("notifications wait for the unread records of topic %s, or for up to an hour if it is a new source: "+
		"check that deliverystat serve is running, and let it catch up", p.Topic)
}

// timedPause is a pause in the checkpoint, so that a failover does not renew its hour.
type timedPause struct {
	Cause Cause     `json:"cause"`
	Topic string    `json:"topic,omitempty"`
	Since time.Time `json:"since"`
}

// notePauses sets the pause of this round, and reports whether a source that has been read before is unread now.
func (s *State) notePauses(f *Facts) (behind bool) {
	c := &s.checkpoint
	var wanted []Pause
	if !f.ProfileChangedAt.IsZero() && f.Now.Sub(f.ProfileChangedAt) < MaxCorrection {
		wanted = append(wanted, Pause{Cause: ProfileChanged})
	}
	read := slices.Clone(f.ReadSources)
	for _, topic := range f.UnreadSources {
		if slices.Contains(c.Sources, topic) {
			read, behind = append(read, topic), true
		} else {
			wanted = append(wanted, Pause{NewSource, topic})
		}
	}
	var pauses []timedPause
	s.pause = Pause{}
	for _, p := range wanted {
		timed := timedPause{p.Cause, p.Topic, f.Now.UTC()}
		i := slices.IndexFunc(c.Pauses, func(known timedPause) bool { return known.Cause == p.Cause && known.Topic == p.Topic })
		if i >= 0 {
			timed = c.Pauses[i]
		}
		if s.pause.Cause == "" && f.Now.Sub(timed.Since) < MaxCorrection {
			s.pause = p
		}
		pauses = append(pauses, timed)
	}
	c.Sources, c.Pauses = read, pauses
	return behind
}

// Paused returns why the last round has raised nothing, or the zero value.
func (s *State) Paused() Pause { return s.pause }

// sighting is how a condition looked when it began to wait.
type sighting struct {
	at, dueAt time.Time
	backdated bool
}

// mayRaise reports whether a condition can be raised in this round.
//
// A row that is already due when it appears may be one step of a history that is being imported or read. So it waits until the
// table has all that Kafka had when the condition was first seen. That wait does not make the condition backdated.
func (s *State) mayRaise(key string, c *condition) bool {
	if s.pause.Cause != "" {
		return false
	}
	if !c.Backdated && !c.wasPassed {
		return true
	}
	seen, known := s.seenBefore[key]
	if !known {
		seen = sighting{s.now, c.DueAt, c.Backdated}
	}
	if s.readUntil.Before(seen.at) {
		s.seen[key] = seen
		return false
	}
	if seen.dueAt.Equal(c.DueAt) && !seen.backdated {
		c.Backdated = false
	}
	return true
}
