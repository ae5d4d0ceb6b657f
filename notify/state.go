package notify

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/model"
)

// CheckpointKey and KIND/ID are the keys of the topic of open notifications. A reader ignores others.
const CheckpointKey = "checkpoint"

// Record is a record of the topic of open notifications.
type Record struct {
	Key   string
	Value any // to be encoded as JSON; nil for a tombstone
}

// checkpoint ends each transaction.
type checkpoint struct {
	clock // of the deliveries that depend on all sources

	SourceClocks map[string]*clock `json:"source_clocks,omitempty"` // by name, and youngSources
	CheckedUntil time.Time         `json:"checked_until,omitzero"`  // see [State.CheckedUntil]

	WrittenAt time.Time `json:"written_at"`
	InDoubt   int       `json:"in_doubt,omitempty"` // a copy of State.inDoubt, for readers of only this record

	Rules          uint64    `json:"rules"` // a hash
	RulesChangedAt time.Time `json:"rules_changed_at"`

	Sources []string     `json:"sources,omitempty"` // that have been read to their ends once
	Pauses  []timedPause `json:"pauses,omitempty"`  // including those whose hour is over
}

// InDoubt returns how many open notifications were not safe, and not backdated, when a checkpoint was written.
func InDoubt(value []byte) (int, error) {
	var c checkpoint
	err := json.Unmarshal(value, &c)
	return c.InDoubt, err
}

// State is what one writer knows. It must be discarded after a failed commit, whose outcome is unknown.
type State struct {
	lifecycle *model.Lifecycle
	delay     time.Duration

	checkpoint checkpoint
	open       map[string]*delivery // by ID
	counts     [numKinds]int
	inDoubt    int // open notifications that the end of their doubt would raise again

	round     int
	now       time.Time // of this round
	readUntil time.Time // as Facts.ReadUntil, unless a source is behind
	pause     Pause
	reviewAt  time.Time // when the rows of the notifications in doubt are read next
	// The timings of this round, and of the last complete one.
	timings, timingsBefore map[origin]timing
	// The conditions that wait in [State.mayRaise], as of this round and of the last one.
	seen, seenBefore map[string]sighting

	rules  rules
	former []rules // that were replaced after the time of the slowest clock
}

// delivery has the open notifications of one delivery.
type delivery struct {
	conditions [numKinds]*condition
	confirmed  int // the last round in which the index agreed with them
}

type rules struct {
	limits *model.Limits
	until  time.Time
}

// NewState returns the state of an empty topic.
func NewState(lifecycle *model.Lifecycle, delay time.Duration) *State {
	return &State{lifecycle: lifecycle, delay: delay, open: map[string]*delivery{}}
}

// Restore applies a committed record of the topic of open notifications.
func (s *State) Restore(key string, value []byte) (err error) {
	name, id, _ := strings.Cut(key, "/")
	kinds := Kinds()
	var c *condition
	switch k := slices.Index(kinds[:], name); {
	case key == CheckpointKey && value != nil:
		s.checkpoint = checkpoint{} // or an omitted field would keep the value of an earlier checkpoint
		err = json.Unmarshal(value, &s.checkpoint)
		maps.DeleteFunc(s.checkpoint.SourceClocks, func(_ string, c *clock) bool { return c == nil })
	case k >= 0 && value != nil:
		if err = json.Unmarshal(value, &c); err == nil {
			s.set(id, kind(k), c)
		}
	case k >= 0:
		s.set(id, kind(k), nil)
	}
	if err != nil {
		return fmt.Errorf("decoding the record: %w", err)
	}
	return nil
}

// set opens a notification, or closes it if c is nil.
func (s *State) set(id string, k kind, c *condition) {
	d := s.open[id]
	if d == nil {
		d = &delivery{}
		s.open[id] = d
	}
	if d.conditions[k].awaitsEvidence() {
		s.inDoubt--
	}
	if c.awaitsEvidence() {
		s.inDoubt++
	}
	if d.conditions[k] != nil {
		s.counts[k]--
	}
	if d.conditions[k] = c; c != nil {
		s.counts[k]++
	} else if d.conditions == [numKinds]*condition{} {
		delete(s.open, id)
	}
}

// Open returns the numbers of open notifications, in the order of [Kinds].
func (s *State) Open() [numKinds]int { return s.counts }
