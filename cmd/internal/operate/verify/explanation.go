package verify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/inspect/audit"
)

// The states of an explained delivery.
const (
	stateLive       = "live"
	stateClosed     = "closed"
	stateEvicted    = "evicted"     // only its ending remains
	stateRemoved    = "removed"     // by a correction
	stateNotCounted = "not_counted" // it has records, but the table has nothing
	stateNotFound   = "not_found"
)

// explanation is the output of explain --output=json. Its state is that of the table, because that is what is counted.
type explanation struct {
	ID       string            `json:"delivery_id"`
	State    string            `json:"state"`
	Verdict  string            `json:"verdict"`
	Command  string            `json:"command,omitempty"`
	Delivery *delivery         `json:"delivery"`
	Ending   *ending           `json:"ending"`
	Removal  *model.Correction `json:"removal"`
	Steps    []step            `json:"steps"`

	Table       comparison      `json:"table"`
	Searched    searched        `json:"searched"`
	NotSearched []string        `json:"not_searched"` // sources
	Warnings    []model.Warning `json:"warnings"`
	Notes       []string        `json:"notes"`

	labels model.DimensionLabels // for the text
}

type delivery struct {
	Status     string            `json:"status"`
	Since      time.Time         `json:"since"`
	ClosedAt   time.Time         `json:"closed_at,omitzero"`
	Timeline   []statusTimes     `json:"timeline"`
	Stays      []stay            `json:"stays"`
	Partial    bool              `json:"partial,omitempty"` // some changes of the status were not kept
	Dimensions map[string]string `json:"dimensions"`        // with the order ID
	Attributes map[string]string `json:"attributes"`        // "" for one that was cleared

	PromisedBy      time.Time `json:"promised_by,omitzero"`
	FirstPromisedBy time.Time `json:"first_promised_by,omitzero"`
	ArrivedAt       time.Time `json:"arrived_at,omitzero"`
	InReturn        bool      `json:"in_return,omitempty"`
}

// stay is an uninterrupted time in a status. It ends when the next one begins.
type stay struct {
	Status string    `json:"status"`
	Since  time.Time `json:"since"`
}

// statusTimes has the first and the last event of a status, which may have several stays.
type statusTimes struct {
	Status      string    `json:"status"`
	First       time.Time `json:"first"`
	Last        time.Time `json:"last"`
	CorrectedBy string    `json:"corrected_by,omitempty"`
}

type ending struct {
	Status   string    `json:"status"`
	ClosedAt time.Time `json:"closed_at"`
	Until    time.Time `json:"remembered_until"`
}

// step is a record of the delivery, or a change of its state.
type step struct {
	Record     *audit.Location `json:"record"`       // nil for a change
	Offset     *int64          `json:"input_offset"` // nil for a record that was rejected elsewhere
	RecordedAt time.Time       `json:"recorded_at,omitzero"`

	OccurredAt time.Time         `json:"occurred_at,omitzero"`
	Status     string            `json:"status,omitempty"`
	RawStatus  string            `json:"raw_status,omitempty"`
	EventID    string            `json:"event_id,omitempty"`
	Attributes map[string]string `json:"attributes,omitempty"` // "" clears one
	Correction *model.Correction `json:"correction,omitempty"`

	Result    audit.Result `json:"result"`
	Rejection model.Reason `json:"rejection,omitempty"`
	Reason    string       `json:"reason"`
	Usual     bool         `json:"usual"`
	Pending   bool         `json:"pending"` // the processors have not reached it

	changes attr.Values // those of Attributes that have changed the delivery
}

// comparison says whether the table has what the events give.
type comparison struct {
	Position    int64  `json:"position"`
	Agrees      *bool  `json:"agrees"` // nil if they were not compared
	Difference  string `json:"difference,omitempty"`
	NotCompared string `json:"not_compared,omitempty"`
	Lacks       int    `json:"rejected_elsewhere"` // records that the table does not reflect
}

// searched is the part of the input that was replayed.
type searched struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	From      int64  `json:"from_offset"`
	To        int64  `json:"to_position"`
	// WholeTable is false if the table was searched only in Partition.
	WholeTable bool `json:"whole_table"`
}

func utc(nanoseconds int64) time.Time { return time.Unix(0, nanoseconds).UTC() }

// newExplanation leaves the verdict, the command, the sources and the warnings to the caller.
func newExplanation(x *audit.DeliveryReport) *explanation {
	e := &explanation{
		ID: x.ID, Removal: x.TableRemoval, Steps: []step{},
		Table:    comparison{Position: x.Position, Difference: x.Difference, NotCompared: x.NotCompared},
		Searched: searched{Topic: x.Topic, Partition: x.Partition, From: x.Start, To: x.End},
		Warnings: []model.Warning{}, Notes: append([]string{}, x.Notes...),
	}
	if x.NotCompared == "" {
		e.Table.Agrees = new(x.Difference == "")
	}
	for i := range x.Steps {
		s := newStep(x.Lifecycle, &x.Steps[i])
		s.Offset, s.Pending = &x.Steps[i].Offset, x.Steps[i].Own && x.Steps[i].Offset >= x.Position
		e.Steps = append(e.Steps, s)
	}
	for _, r := range x.Rejections {
		if r.Applied {
			r.Why += "; it was resent and applied"
		} else {
			e.Table.Lacks++
		}
		e.Steps = append(e.Steps, newStep(x.Lifecycle, &r.Step))
	}
	switch d := x.TableDelivery; {
	case d != nil && d.Closed:
		e.State, e.Delivery = stateClosed, newDelivery(x.Lifecycle, d)
	case d != nil:
		e.State, e.Delivery = stateLive, newDelivery(x.Lifecycle, d)
	case e.Removal != nil:
		e.State = stateRemoved
	case x.TableEnding != nil:
		e.State = stateEvicted
		e.Ending = &ending{x.Lifecycle.Name(x.TableEnding.Status), utc(x.TableEnding.ClosedAt), utc(x.TableEnding.Until)}
	case len(e.Steps) > 0:
		e.State = stateNotCounted
	default:
		e.State = stateNotFound
	}
	return e
}

func newStep(lifecycle *model.Lifecycle, from *audit.Step) step {
	s := step{Result: from.What, Rejection: from.Reason, Reason: from.Why, Usual: from.Usual, changes: from.Changes}
	if from.Own {
		s.Record = new(from.Origin)
	}
	if from.Own && from.Recorded != model.None {
		s.RecordedAt = utc(from.Recorded)
	}
	if e := from.Event; e != nil {
		s.OccurredAt, s.Status, s.RawStatus = utc(e.OccurredAt), lifecycle.Name(e.Status), e.RawStatus
		s.EventID, s.Correction, s.Attributes = e.EventID, e.Correction, map[string]string{}
		for v := range attr.Stored(e.Attributes) {
			s.Attributes[v.Name] = v.Text
		}
	}
	return s
}

func newDelivery(lifecycle *model.Lifecycle, from *model.Delivery) *delivery {
	d := &delivery{Status: lifecycle.Name(from.Status), Since: utc(from.Since), Dimensions: map[string]string{}, Attributes: map[string]string{}}
	if from.Closed {
		d.ClosedAt = utc(from.ClosedAt)
	}
	for _, t := range from.Timeline {
		s := statusTimes{Status: lifecycle.Name(t.Status), First: utc(t.First), Last: utc(t.Last)}
		if c := from.Corrections.OfStatus(s.Status); c != nil {
			s.CorrectedBy = c.By
		}
		d.Timeline = append(d.Timeline, s)
	}
	if from.PromisedBy != 0 {
		d.PromisedBy, d.FirstPromisedBy = utc(from.PromisedBy), utc(from.FirstPromisedBy)
	}
	if from.Arrival.At != 0 {
		d.ArrivedAt = utc(from.Arrival.At)
	}
	d.Partial, d.InReturn = from.Partial, from.Arrival.Returning
	for _, s := range from.Stays {
		d.Stays = append(d.Stays, stay{lifecycle.Name(s.Status), utc(s.Since)})
	}
	for a, value := range from.Dimensions {
		if value != "" {
			d.Dimensions[model.Dimension(a).String()] = value
		}
	}
	for v := range attr.Stored(from.Attributes) {
		d.Attributes[v.Name] = v.Text
	}
	return d
}

// verdict answers how the delivery is counted, and why.
func (e *explanation) verdict() string {
	if e.Table.Difference != "" {
		return "The table differs from the events of " + e.ID + ": " + e.Table.Difference + "."
	}
	switch d := e.Delivery; e.State {
	case stateLive:
		return e.ID + " is counted as " + d.Status + " since " + format(d.Since) + e.cause() + "."
	case stateClosed:
		return e.ID + " is closed as " + d.Status + " since " + format(d.ClosedAt) + e.cause() + "."
	case stateEvicted:
		return e.ID + " closed as " + e.Ending.Status + " at " + format(e.Ending.ClosedAt) + ", which is before the window of the closed counts."
	case stateRemoved:
		return e.ID + " is in no count, because it was removed by " + e.Removal.By + " (" + e.Removal.Reason + ")."
	}
	if !e.Searched.WholeTable {
		return fmt.Sprintf("%s was not found in partition %d of the table. Without --partition, explain searches the whole table.",
			e.ID, e.Searched.Partition)
	}
	if e.State == stateNotFound {
		return e.ID + " was not found. Check the ID, including its case."
	}
	return e.ID + " is in no count, because " + e.whyNotCounted() + "."
}

// cause names the step that has given a delivery its status. It returns "" if the input no longer has that step.
func (e *explanation) cause() string {
	for _, s := range slices.Backward(e.Steps) {
		switch {
		case s.Pending:
		case s.Result == audit.Abandoned && e.State == stateClosed:
			return ", because it has had no event for --abandon-after"
		case s.Result == audit.Replaced:
			return ", because reread has replaced its events"
		case s.Result != audit.Applied:
		case s.Status != e.Delivery.Status:
			return ""
		case s.Correction != nil:
			return ", because of " + describeCorrection(s.Correction)
		case s.RawStatus != "" && s.Status == model.UnknownName:
			return ", because the profile does not list the status " + s.RawStatus + " of its latest event, " + s.Record.String()
		default:
			return ", because its latest event is " + s.Record.String()
		}
	}
	return ""
}

// rejectedSinceApplied counts the rejected records of the partition that follow the last step to set the status.
// An earlier one was superseded, or has been resent.
func (e *explanation) rejectedSinceApplied() (n int) {
	for _, s := range e.Steps {
		switch {
		case s.Offset == nil: // comparison.Lacks counts it
		case s.Rejection != "":
			n++
		case s.Result == audit.Applied, s.Result == audit.Replaced:
			n = 0
		}
	}
	return n
}

func (e *explanation) whyNotCounted() string {
	has := func(matches func(step) bool) bool { return slices.ContainsFunc(e.Steps, matches) }
	switch {
	case has(func(s step) bool { return s.Pending }):
		return "the processors have not reached its records yet"
	case has(func(s step) bool { return s.Result == audit.Forgotten }):
		return "the table has forgotten it since it ended"
	case has(func(s step) bool { return s.Rejection != "" }):
		return "its records were rejected"
	}
	return "none of its records has left a row"
}

func describeCorrection(c *model.Correction) string {
	return strings.TrimSuffix("a correction with "+c.Kind+" by "+cmp.Or(c.By, "an unknown author")+" ("+c.Reason+")", " ()")
}

func format(t time.Time) string { return t.Format(time.RFC3339Nano) }
