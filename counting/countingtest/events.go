// Package countingtest has what the tests of the counting rules share with the tests of the processors: events,
// random settings, and the limits of a comparison with the reference model. Only tests may import it.
package countingtest

import (
	"sync"
	"time"

	"deliverystat/model"
)

// Start returns second 0 of the tests.
func Start() time.Time { return time.Date(2026, time.November, 30, 10, 0, 0, 0, time.UTC) }

// Sec converts seconds since [Start] to Unix nanoseconds.
func Sec(n float64) int64 { return Start().UnixNano() + int64(n*float64(time.Second)) }

var builtin = sync.OnceValue(model.BuiltinLifecycle) //nolint:gochecknoglobals // a constant that is slow to build

// Status returns a status of the built-in lifecycle. It panics for an unknown name.
func Status(name string) model.Status {
	s, ok := builtin().Lookup(name)
	if !ok {
		panic("no status " + name)
	}
	return s
}

// Change alters an event of a test.
type Change func(*model.Event)

// Region sets the dimension region.
func Region(v string) Change { return func(e *model.Event) { e.Dimensions[model.Region] = v } }

// Event returns an event of delivery D with a status, at a second since [Start].
func Event(status string, at float64, changes ...Change) *model.Event {
	e := &model.Event{DeliveryID: "D", Status: Status(status), OccurredAt: Sec(at)}
	for _, c := range changes {
		c(e)
	}
	return e
}
