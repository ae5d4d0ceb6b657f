package processorstest

import (
	"sync"
	"time"

	"deliverystat/model"
)

// Example is a minimal input to which an [Exemption] applies. It has either Events or Records.
type Example struct {
	// Events are in their order of arrival, and have no hashes yet. All other settings have their defaults.
	Events       []model.Event
	BySequence   bool
	TerminalSkew time.Duration
	Profile      string // as for [LifecycleOf]

	// Records are the names of some records in a family of TestEveryOrderOfArrival, for what the reference model leaves out.
	Records string
	Family  string
	Final   bool // the family runs with its final statuses
}

var builtinLifecycle = sync.OnceValue(model.BuiltinLifecycle) // the properties list the exemptions for each ID

func events(all ...model.Event) Example { return Example{Events: all} }

// event returns an event at an hour after [Start].
func event(status string, hour int, details ...func(*model.Event)) model.Event {
	e := model.Event{DeliveryID: "a", OccurredAt: Start.Add(time.Duration(hour) * time.Hour).UnixNano()}
	e.Status, _ = builtinLifecycle().Parse(status)
	for _, add := range details {
		add(&e)
	}
	return e
}

// tick returns an event of another delivery, which advances stream time.
func tick(hour int) model.Event {
	return event("CREATED", hour, func(e *model.Event) { e.DeliveryID = "tick" })
}

func in(region string) func(*model.Event) {
	return func(e *model.Event) { e.Dimensions[model.Region] = region }
}

func sequence(n int64) func(*model.Event) {
	return func(e *model.Event) { e.Sequence, e.Sequenced = n, true }
}

func promisedBy(hour int) func(*model.Event) {
	return func(e *model.Event) { e.PromisedBy = Start.Add(time.Duration(hour) * time.Hour).UnixNano() }
}

func withID(id string) func(*model.Event) { return func(e *model.Event) { e.EventID = id } }

func deleted(e *model.Event) {
	e.Correction = &model.Correction{Kind: model.CorrectionDelete, By: "Debezium", Reason: "the row was deleted", AsOf: Start, DeletedRow: model.DeletedKey}
}
