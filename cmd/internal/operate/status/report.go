package status

import (
	"time"

	"deliverystat/internal/terminal"
	"deliverystat/model"
)

// report is the output of --output=json. A member is null while it cannot be known.
type report struct {
	OK            bool               `json:"ok"`
	Topics        topicsState        `json:"topics"`
	Processors    []string           `json:"processors"`
	Sources       []topicProgress    `json:"sources"`
	Input         *topicProgress     `json:"input"`
	Live          *int64             `json:"live"`
	Rejected      []rejected         `json:"rejected_events"`
	Warnings      []model.Warning    `json:"warnings"`
	Notifications notifications      `json:"notifications"`
	Comparison    *lastComparison    `json:"comparison"`
	Problems      []problem          `json:"problems"`
	Notes         []terminal.Message `json:"notes"`

	UnknownStatuses   []string          `json:"unknown_statuses"`   // the most frequent names of the live deliveries in UNKNOWN
	OverruledStatuses []overruledStatus `json:"overruled_statuses"` // the most frequent first

	unknown int64 // live deliveries in the status UNKNOWN
}

func newReport() *report {
	return &report{
		Sources: []topicProgress{}, Rejected: []rejected{}, Warnings: []model.Warning{}, Problems: []problem{}, Notes: []terminal.Message{},
		Notifications:   notifications{Pauses: []string{}, Awaited: []awaitedSource{}, Doubts: []string{}},
		UnknownStatuses: []string{}, OverruledStatuses: []overruledStatus{},
	}
}

type topicsState struct {
	Prefix   string `json:"prefix"`
	Existing int    `json:"existing"`
	Missing  int    `json:"missing"`
}

type topicProgress struct {
	Topic       string     `json:"topic"`
	Lag         *int64     `json:"lag_records"`
	NewestEvent *time.Time `json:"event_time"`
}

type rejected struct {
	Topic  string       `json:"topic"`
	Reason model.Reason `json:"reason"`
	Count  int64        `json:"count"`
}

// overruledStatus is an unlisted status that has followed outcomes.
type overruledStatus struct {
	Name   string `json:"name"`
	Events int64  `json:"events"`
}

// The numbers of overruled statuses in the JSON and in the text.
const maxOverruled, maxPrintedOverruled = 20, 5

type notifications struct {
	Enabled     bool            `json:"enabled"`
	Pauses      []string        `json:"pauses"`
	Awaited     []awaitedSource `json:"awaited_sources"`
	Doubts      []string        `json:"doubts"`
	InDoubt     *int            `json:"in_doubt"`
	Stalled     bool            `json:"stalled"`
	LastWritten *time.Time      `json:"last_written_at"`
}

// awaitedSource is a topic for which the notifications of some deliveries wait.
type awaitedSource struct {
	Topic         string    `json:"topic"`
	CompleteUntil time.Time `json:"complete_until"`
	Outage        bool      `json:"outage"`
}

type lastComparison struct {
	ComparedAt  *time.Time `json:"compared_at"`
	Differences int64      `json:"differences"`
	Repaired    int64      `json:"repaired,omitempty"`
	LeftOut     int64      `json:"left_out,omitempty"`
	Forgotten   int64      `json:"forgotten,omitempty"`
	Protected   int64      `json:"protected,omitempty"`
	NotProved   []string   `json:"not_proved,omitempty"`
	Overdue     bool       `json:"overdue"`
	Stalled     bool       `json:"stalled,omitempty"`

	Attributes *comparedAttributes `json:"attributes,omitempty"`

	refusal string // why a guard has refused the latest run; the other fields are then those of an earlier run
}

// comparedAttributes counts live deliveries. No count depends on an attribute, so a difference is no problem.
type comparedAttributes struct {
	Differences int64 `json:"differences"`
	Repaired    int64 `json:"repaired,omitempty"`
}

// problem is something that needs attention. The type is one of those below, or that of a warning.
type problem struct {
	Type    string `json:"type"`
	Detail  string `json:"detail"`
	Command string `json:"command"`

	finding, page string // as in terminal.Message
}

// The types of problems that are no warnings.
const (
	topicsMissing        = "topics_missing"
	topicMisconfigured   = "topic_misconfigured"
	noProcessor          = "no_processor"
	nothingCounted       = "nothing_counted"
	behind               = "behind"
	hangingTransaction   = "hanging_transaction"
	openTransaction      = "open_transaction"
	sourceInterrupted    = "source_interrupted"
	countDrift           = "count_drift"
	notificationsPaused  = "notifications_paused"
	notificationsUnsafe  = "notifications_unsafe"
	notificationsStalled = "notifications_stalled"
	comparisonOverdue    = "comparison_overdue"
)
