package processors_test

import (
	"testing"

	"github.com/lovoo/goka"
	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/processors/records"
)

// marked is r as somebody sends it back who wants it applied though it is late.
func (r fakeRecord) marked() fakeRecord {
	r.headers = goka.Headers{records.HeaderAcceptLate: []byte("true")}
	return r
}

// Delivery a is closed and evicted; the eviction watermark is its last order time, second
// 2. Its event of second 1 comes again and again.
func TestALateEventIsAppliedOnDemand(t *testing.T) {
	late := wire("a", "PICKED_UP", 1, "region", "seoul").arriving(10)
	f := run(t, shortSettings(), wire("a", "CREATED", 0), wire("a", "DELIVERED", 2), wire("b", "CREATED", 10), late)
	require.Equal(t, sec(2), f.checkpointRow().Watermark)
	require.Len(t, f.letters(), 1)
	require.Equal(t, map[string]string{"b": "CREATED"}, f.statuses())

	f.produce(late.marked(), late.marked(), late)
	f.drain()

	require.Equal(t, map[string]string{"a": "PICKED_UP", "b": "CREATED"}, f.statuses(), "counted once")
	require.Len(t, f.letters(), 1, "the delivery has a row now, so none of its events is late")

	f.produce(wire("a", "CREATED", 0).arriving(10), wire("a", "DELIVERED", 11))
	f.drain()
	require.Len(t, f.letters(), 1)
	require.Equal(t, map[string]string{"a": "DELIVERED", "b": "CREATED"}, f.statuses(), "the delivery goes on")
}

// A mark that says anything else is none, and a mark changes nothing for an event
// that is not late.
func TestAcceptLateAffectsOnlyLateEvents(t *testing.T) {
	late := wire("a", "PICKED_UP", 1).arriving(10)
	late.headers = goka.Headers{records.HeaderAcceptLate: []byte("yes")}
	unreadable := fakeRecord{key: "a", value: []byte("{"), timestamp: late.timestamp}.marked()
	future := wire("a", "PICKED_UP", 9999).arriving(10).marked()
	f := run(t, shortSettings(), wire("a", "CREATED", 0), wire("a", "DELIVERED", 2), wire("b", "CREATED", 10).marked(),
		late, unreadable, future)

	require.Equal(t, map[string]string{"b": "CREATED"}, f.statuses())
	var reasons []string
	for _, l := range f.letters() {
		reasons = append(reasons, string(l.Headers[records.HeaderReason]))
	}
	require.Equal(t, []string{string(model.TooLate), string(model.Unreadable), string(model.Future)}, reasons)
}

// The event closes its delivery further back than closed deliveries are kept.
func TestAnAcceptedLateClosingIsEvictedAtOnce(t *testing.T) {
	f := run(t, shortSettings(), wire("a", "CREATED", 0), wire("a", "DELIVERED", 2), wire("b", "CREATED", 10),
		wire("a", "FAILED", 1).arriving(10).marked())

	require.Equal(t, map[string]string{"b": "CREATED"}, f.statuses())
	require.Equal(t, []string{"DELIVERED", "FAILED"}, f.outcomesOfA())
	require.Empty(t, f.letters())
	require.Equal(t, sec(2), f.checkpointRow().Watermark)
}

func TestAcceptedEventsBeyondTheEndingsMeetForTheAllowedLateness(t *testing.T) {
	created, delivered := wire("a", "CREATED", 0, "order_id", "O-1", courierMember, "Kim").marked(), wire("a", "DELIVERED", hour).marked()
	for name, late := range map[string][]fakeRecord{
		"a settlement follows": {created, delivered, wire("a", "DELIVERED", 3*hour).marked()},
		"out of order":         {delivered, created},
		"a duplicate follows":  {created, delivered, created},
	} {
		f := run(t, reportSettings(), wire("y", "DELIVERED", 10*day), wire("z", "CREATED", 33*day))

		f.produceWithRestarts(33*day, late...)

		require.Equal(t, []string{"DELIVERED 0-1 O-1 Kim"}, f.reportOfA(), name)
		f.produceWithRestarts(36*day, wire("y", "DELIVERED", 34*day), wire("z", "CREATED", 36*day))
		require.Nil(t, f.side["a"], name)
	}
}
