package reread

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
)

// release is the counting rules of a release: the marks of its built-in profile, and the rules that it lacks.
type release struct {
	marks string
	lacks counting.AddedRules
}

// upgrade gives the table the rules of a release, which raises no warning.
func (w *world) upgrade(to release) {
	p, err := input.ParseProfile([]byte("name: p\n" + to.marks))
	require.NoError(w.t, err)
	w.decoder, err = p.NewDecoder(input.FormatAuto)
	require.NoError(w.t, err)
	w.settings = counting.DefaultSettings()
	w.settings.Lifecycle, w.settings.Lacks = p.Lifecycle(), to.lacks
	w.settings.SetDecoder(w.decoder)
	if w.table == nil {
		w.startTable()
	} else {
		w.switchTable()
	}
}

// sendEvent sends an event such as "a DELIVERED 1 Kim", with the hour and the courier. Its record has the given hour.
func (w *world) sendEvent(text string, arrives int) {
	var id, status, courier string
	var hour int
	_, _ = fmt.Sscan(text, &id, &status, &hour, &courier) // the courier is optional
	at := func(hour int) time.Time { return time.Date(2025, 11, 1, hour, 0, 0, 0, time.UTC) }
	value := fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q,"deliverystat_attr_courier":%q}`,
		id, status, at(hour).Format(time.RFC3339), courier)
	w.pending = append(w.pending, sourceRecord{Record: kafka.Record{Key: []byte(id), Value: value, Timestamp: at(max(hour, arrives))}})
	w.arrive(1)
}

func TestAfterAnUpgradeEvictedDeliveriesGetTheNewRulesOnce(t *testing.T) {
	const final, protected = "final: [DELIVERED]", "protect: {DELIVERED: 6h}"
	for name, c := range map[string]struct {
		former     release
		events     string
		expired    int // records that Kafka has deleted
		summarized bool
		stale      int64
	}{
		"an outcome is no longer final":         {former: release{marks: final}, events: "a DELIVERED 1, a RETURNED 2", summarized: true},
		"also without the first event":          {former: release{marks: final}, events: "a CREATED 0, a DELIVERED 1, a RETURNED 2", expired: 1, summarized: true},
		"a delivery that no rule concerns":      {former: release{final, counting.AllAddedRules}, events: "a CREATED 0 Kim, a DELIVERED 1"},
		"an overruled scan has set the courier": {former: release{protected, counting.ProtectedValues}, events: "a DELIVERED 1 Kim, a DELIVERING 2 Lee", summarized: true},
		"the scan has preceded the closing":     {former: release{marks: protected}, events: "a ASSIGNED 0 Kim, a DELIVERING 2 Lee, a DELIVERED 1", summarized: true},
		"an unlisted status has split the attempts": {
			former: release{protected, counting.ContinuedAttempts}, events: "a CREATED 0, a FAILED 1, a RESCHEDULED 30, a DELIVERED 31", summarized: true,
		},
		"a new summary would lack the first event": {
			former: release{protected, counting.ContinuedAttempts}, events: "a CREATED 0 Kim, a FAILED 1, a RESCHEDULED 30, a DELIVERED 31", expired: 1, stale: 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{Rand: rand.New(rand.NewPCG(1, 1)), t: t, rt: t, ids: map[string]bool{}, direct: true}
			w.upgrade(c.former)
			for event := range strings.SplitSeq(c.events, ", ") {
				w.sendEvent(event, 2)
			}
			w.sendEvent("b CREATED 100", 0)
			require.NotNil(t, w.table.Ending("a"))
			w.upgrade(release{marks: protected})
			w.inputStart = c.expired

			first := w.begin()

			var summarized bool
			for _, m := range first.batch.Pending {
				value, _ := m.Value.Encode()
				r, err := replacement.NewCodec(w.settings.Lifecycle).Decode(value)
				require.NoError(t, err)
				summarized = summarized || r.Summarize
			}
			require.Equal(t, c.summarized, summarized)
			require.Equal(t, c.stale, first.report.StaleSummaries)
			w.finish(first, completed)
			require.Empty(t, w.begin().batch.Pending, "a second run")
		})
	}
}

func TestAfterAChangeOfTheMarksClosedDeliveriesGetTheirArrivalOnce(t *testing.T) {
	for name, c := range map[string]struct {
		former release
		now    int // the hour of stream time
	}{
		"a row":                    {release{marks: "extends: built-in"}, 3},
		"an ending":                {release{marks: "extends: built-in"}, 100},
		"a row after an upgrade":   {release{"extends: built-in", counting.Arrivals}, 3},
		"an ending after the same": {release{"extends: built-in", counting.Arrivals}, 100},
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{Rand: rand.New(rand.NewPCG(1, 1)), t: t, rt: t, ids: map[string]bool{}, direct: true}
			w.upgrade(c.former)
			for _, event := range []string{"locker CREATED 0", "locker DELIVERING 1", "locker DELIVERED 2", "door CREATED 0", "door DELIVERED 2"} {
				w.sendEvent(event, 2)
			}
			w.sendEvent(fmt.Sprint("other CREATED ", c.now), 0)
			w.upgrade(release{marks: "successful: [DELIVERING]"})

			first := w.begin()

			require.Len(t, first.batch.Pending, 1)
			value, _ := first.batch.Pending[0].Value.Encode()
			r, err := replacement.NewCodec(w.settings.Lifecycle).Decode(value)
			require.NoError(t, err)
			require.True(t, r.Summarize)
			require.Equal(t, []string{"locker: arrived_at 2025-11-01T02:00:00Z -> 2025-11-01T01:00:00Z"}, first.report.Examples)
			w.finish(first, completed)
			require.Empty(t, w.begin().batch.Pending, "a second run")
		})
	}
}
