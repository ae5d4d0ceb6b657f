package reread

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
)

// These tests run the examples in the comments of decide.go. Change an example and its test together.

func exampleSettings() *counting.Settings {
	return &counting.Settings{Lifecycle: model.BuiltinLifecycle(), Lateness: time.Hour}
}

func exampleTime(hour int) int64 { return time.Date(2026, 3, 2, hour, 0, 0, 0, time.UTC).UnixNano() }

// exampleEvent returns an event at a full hour, which was read at an offset of a source.
func exampleEvent(name string, hour int, kind entryKind, offset int64) tracedEvent {
	l := model.BuiltinLifecycle()
	e := model.Event{DeliveryID: "a", OccurredAt: exampleTime(hour)}
	e.Status, _ = l.Parse(name)
	e.Hash = l.HashEvent(&e)
	from := origin{topicPartition{"orders", 0}, place{offset, wholeRecord}}
	return tracedEvent{Event: e, entry: &entry{kind: kind, origin: from}, origin: from}
}

func describeAdded(r *replacement.Record) (all []string) {
	for _, e := range r.Add {
		all = append(all, fmt.Sprint(model.BuiltinLifecycle().Name(e.Status), " ", time.Unix(0, e.OccurredAt).UTC().Hour()))
	}
	return all
}

func TestAReplacementRetractsOnlyWhatWasReadDifferently(t *testing.T) {
	pickup := exampleEvent("PICKED_UP", 10, newEntry, 2)
	s := &scope{logs: map[topicPartition]*readLog{}}
	s.add(pickup.origin, true)
	record := func(createdAt int, all bool) *replacement.Record {
		old := []tracedEvent{exampleEvent("CREATED", createdAt, oldEntry, 1), exampleEvent("DELIVERED", 10, oldEntry, 2)}
		return (&delivery{old: old, fresh: []tracedEvent{pickup}}).record(s, all)
	}

	require.Equal(t, []int64{exampleTime(10)}, record(9, false).Retract)
	require.Equal(t, []string{"PICKED_UP 10"}, describeAdded(record(9, false)))
	require.Equal(t, []string{"CREATED 9", "PICKED_UP 10"}, describeAdded(record(9, true)))
	require.ElementsMatch(t, []string{"CREATED 10", "PICKED_UP 10"}, describeAdded(record(10, false)))

	d := &delivery{old: []tracedEvent{exampleEvent("DELIVERED", 10, oldEntry, 2)}}
	d.apply(&d.old, record(9, false), &entry{kind: oldEntry})
	require.Len(t, d.old, 1)
	require.Equal(t, pickup.Event, d.old[0].Event)
}

func TestAReplacementHasTheLastOfDuplicates(t *testing.T) {
	last := exampleEvent("PICKED_UP", 10, newEntry, 3)

	r := withEvents(&replacement.Record{}, []tracedEvent{
		exampleEvent("PICKED_UP", 10, newEntry, 1), exampleEvent("CREATED", 9, newEntry, 2), last,
	})

	require.Equal(t, []string{"CREATED 9", "PICKED_UP 10"}, describeAdded(r))
	require.Equal(t, last.origin.String(), r.Origins[1])
}

func TestOnlyEventsBeforeAReplacementAreOvertaken(t *testing.T) {
	r := &replacement.Record{Replacement: counting.Replacement{DeliveryID: "a", Retract: []int64{exampleTime(10)}}}
	value := replacement.NewCodec(model.BuiltinLifecycle()).Encode(r)[0]
	before, after := entry{value: []byte("PICKED_UP")}, entry{value: []byte("DELIVERED")}

	require.Equal(t, []entry{before}, overtaken([]entry{before, {value: value}, after}))
}

func TestACorrectionOutranksOnlyTheEventsBeforeItsAsOf(t *testing.T) {
	s := exampleSettings()
	closing := exampleEvent("CANCELLED", 8, oldEntry, 0).Event
	closing.OccurredAt++
	closing.Correction = &model.Correction{Kind: model.CorrectionClose, By: "ann", AsOf: time.Unix(0, exampleTime(12))}
	withPickupAt := func(hour int) *model.Row {
		row := s.Merge(nil, new(exampleEvent("PICKED_UP", hour, newEntry, 1).Event)).Row
		return s.Merge(row, &closing).Row
	}

	_, outranked := outrankedCorrection("a", withPickupAt(8), withPickupAt(10))
	require.True(t, outranked)
	_, outranked = outrankedCorrection("a", withPickupAt(8), withPickupAt(13))
	require.False(t, outranked)
}

func TestAClosedRowIsCountedForTheAllowedLateness(t *testing.T) {
	c, at := &collection{settings: exampleSettings()}, counting.NewStreamTime()
	row := c.settings.Merge(nil, new(exampleEvent("DELIVERED", 10, oldEntry, 0).Event)).Row

	at.Time = exampleTime(11)
	_, counted := c.counted(row, at)
	require.True(t, counted)
	at.Time++
	_, counted = c.counted(row, at)
	require.False(t, counted)
}
