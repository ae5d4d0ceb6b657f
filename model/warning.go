package model

import "time"

// Warning is a reason why a response may disagree with the user's topics, as the API shows it.
type Warning struct {
	Type      string           `json:"type"`
	Source    string           `json:"source,omitempty"` // the topic, "" for the input
	Reason    string           `json:"reason,omitempty"`
	Field     string           `json:"field,omitempty"`     // that is missing
	EventTime time.Time        `json:"event_time,omitzero"` // of the newest event of a silent topic, or before a gap
	Share     float64          `json:"share,omitempty"`
	Count     int64            `json:"count,omitempty"`
	Statuses  []string         `json:"statuses,omitempty"` // unknown ones, as producers sent them
	Causes    map[string]int64 `json:"causes,omitempty"`   // the differences from the database, by cause
	Detail    string           `json:"detail"`             // the cause and the fix, for people
	Finding   string           `json:"-"`                  // the beginning of Detail, without the fix; "" if that is unknown
}

// Interruption says that a topic which was busy has stopped, although that is no warning yet.
type Interruption struct {
	Source    string    `json:"source,omitempty"` // the topic, "" for the input
	EventTime time.Time `json:"event_time"`       // of its newest event
}
